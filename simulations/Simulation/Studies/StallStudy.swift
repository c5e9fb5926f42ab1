import GossipCore

/// The Lifeguard experiment (Dadgar, Phillips, Currey 2018, section 5): some members stall again and again. It counts
/// how often healthy members are called dead, with and without Lifeguard.
package struct StallStudy: Sendable {
    /// The way in which a member stalls for 0.2 to 6 s. Between two stalls it is well for up to 2 s.
    package enum Stall: String, Sendable, CaseIterable {
        /// The whole process is suspended.
        case still = "stand still"
        /// The process sends, and its timers run, but it receives nothing. In the paper its receiving thread is
        /// stuck.
        case deaf = "are deaf"
    }

    package var hosts: Int
    package var stalled: Int
    package var stall: Stall
    /// Whether Lifeguard is on: local health scales periods and timeouts, and confirmations shorten a suspicion.
    /// Without it `Timing.localHealthMax` is 0 and every suspicion lasts `suspicionMin`, as in SWIM.
    package var hasLifeguard: Bool
    package var nodeHours = 0.0
    /// Deaths of members that never stalled, as seen by such members, and as seen by all.
    package var falseDeaths = 0
    package var allFalseDeaths = 0
    package var falseSuspicions: UInt64 = 0

    package init(hosts: Int, stalled: Int, stall: Stall, hasLifeguard: Bool) {
        self.hosts = hosts
        self.stalled = stalled
        self.stall = stall
        self.hasLifeguard = hasLifeguard
    }

    package mutating func perform(seed: UInt64, seconds: Int) {
        var options = Options(seed: seed, hosts: hosts)
        options.keepsDisks = false
        if !hasLifeguard {
            options.timing.localHealthMax = 0
            options.timing.suspicionMax = options.timing.suspicionMin
        }
        var world = World(options: options)
        world.schedule(Scenario.starts(0..<hosts))
        var random = SeededGenerator(seed: seed)
        for host in hosts - stalled..<hosts {
            var at = 10_000
            while at < seconds * 1_000 {
                let span = 200 + random.below(5_800)
                world.schedule(steps(host, at: .milliseconds(at), for: .milliseconds(span)))
                at += span + 1 + random.below(2_000)
            }
        }
        world.run(until: .seconds(seconds))
        nodeHours += Double(hosts * seconds) / 3_600
        falseDeaths += world.falseDeathsSeenByHealthyHosts
        allFalseDeaths += world.falseDeathsSeenByAll
        falseSuspicions += world.facts.falseSuspicions
    }

    private func steps(_ host: Int, at start: Instant.Span, for span: Instant.Span) -> [Step] {
        switch stall {
        case .still: [Step(start, .pause(host, for: span))]
        case .deaf:
            [Step(start, .lose(host, out: 0, into: 1)), Step(start + span, .lose(host, out: 0, into: 0))]
        }
    }

    package static let heading = """
        | hosts | stalling | they | Lifeguard | node-hours | deaths of healthy members, seen by healthy ones | seen by \
        all | false suspicions seen |
        | --- | --- | --- | --- | --- | --- | --- | --- |
        """

    package var row: String {
        "| \(hosts) | \(stalled) | \(stall.rawValue) | \(hasLifeguard ? "on" : "off") | \(Int(nodeHours)) "
            + "| \(falseDeaths) | \(allFalseDeaths) | \(falseSuspicions) |"
    }
}
