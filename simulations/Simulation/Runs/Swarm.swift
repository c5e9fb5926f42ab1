import GossipCore
import Membership

/// Draws runs from seeds: faults and their strength, size, and load. Each run leaves most kinds of fault out, so that
/// they do not hide each other's effects (swarm testing, Groce et al. 2012).
package enum Swarm {
    /// The length of the phase with faults, in true seconds.
    static let faultSeconds = 90

    package static func run(seed: UInt64) -> Run {
        var generator = PlanGenerator(seed: seed)
        var options = Options(seed: seed, hosts: generator.size())
        options.conditions = generator.conditions()
        options.driftPartsPerMillionMax = generator.chance(3) ? 200 : 50
        options.timing = generator.chance(4) ? .local : .lan
        options.timing.messageBytesPerSecond = Options.messageBytesPerSecond
        options.settings.heartbeatInterval = .seconds(5)
        options.signsForReal = seed % 10 == 0
        let bots = generator.bots(options.hosts)
        var steps = generator.starts(options.hosts) + bots
        steps += generator.faults(options.hosts).filter { $0.at < .seconds(faultSeconds) }
        if generator.chance(3) {
            options.settings.rollbackWindow = .seconds(5)
            steps = generator.releases(options.hosts) + steps
        }
        steps += Swarm.endFaults(options, bots: bots.count)
        let end = Instant.Span.seconds(faultSeconds + 1)
        var run = Run(
            title: "seed \(seed)", options: options, steps: steps, faultsEnd: end, bound: .seconds(10))
        run.checksMetrics = true
        return run
    }

    /// Ends all faults and starts all hosts. Bots send a last heartbeat and stop.
    private static func endFaults(_ options: Options, bots: Int) -> [Step] {
        let end = Instant.Span.seconds(faultSeconds)
        var clean = options.conditions
        (clean.loss, clean.corruption, clean.truncation) = (0, 0, 0)
        (clean.reordering, clean.duplication, clean.replay) = (0, 0, 0)
        var steps = [Step(end, .heal), Step(end, .conditions(clean))]
        steps += (0..<bots).map { Step(end + .seconds(7), .stopBot($0)) }
        for host in 0..<options.hosts {
            steps.append(Step(end, .lose(host, out: 0, into: 0)))
            steps.append(Step(end, .slow(host, by: .zero)))
            // All pauses are over by then: they begin before 75 s and take up to 15.2 s.
            steps.append(Step(end + .seconds(1), .start(host)))
        }
        return steps
    }
}
