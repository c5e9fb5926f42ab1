import GossipCore
import Membership

/// Measures the speed and the traffic of a mesh of one size without loss: joins, crashes, changes, and idle traffic.
package struct ScaleStudy: Sendable {
    package var hosts: Int
    /// Seconds until each host lists all, if all start at once.
    package var massJoin = Figures()
    /// Seconds until all hosts list a new one that joins them.
    package var join = Figures()
    package var crashes: CrashStudy
    /// Seconds after a bot registers until half of the hosts know it, and until all do.
    package var changeHalf = Figures()
    package var changeAll = Figures()
    /// Traffic of a host in one second while nothing happens, with IP and UDP headers.
    package var idleBytes = Figures()
    package var idleDatagrams = Figures()

    package init(hosts: Int) {
        self.hosts = hosts
        crashes = CrashStudy(hosts: hosts)
    }

    /// - Parameter rounds: the number of crashes, joins and changes to measure.
    package mutating func perform(seed: UInt64, rounds: Int) {
        var options = Options(seed: seed, hosts: hosts)
        options.keepsDisks = hosts <= 200
        options.checks = hosts <= 200
        options.watchesClusters = true
        var world = World(options: options)
        join(&world)
        idle(&world)
        for round in 0..<rounds { crash(&world, round: round) }
        for round in 0..<rounds { change(&world, round: round) }
    }

    private mutating func join(_ world: inout World) {
        world.schedule(Scenario.starts(0..<hosts, within: .milliseconds(100)))
        let isComplete = world.run(until: .seconds(120), every: .milliseconds(20)) { !$0.tally.isComplete }
        if isComplete { massJoin.add(Double(world.time) / 1e9) }
        world.run(until: Instant.Span(nanoseconds: Int64(world.time)) + .seconds(15))
    }

    private mutating func idle(_ world: inout World) {
        let (bytes, datagrams) = (world.facts.sentBytes, world.facts.sent)
        let span = 30
        world.run(until: Instant.Span(nanoseconds: Int64(world.time)) + .seconds(span))
        let each = Double(hosts * span)
        idleBytes.add(Double(world.facts.sentBytes - bytes) / each)
        idleDatagrams.add(Double(world.facts.sent - datagrams) / each)
    }

    private mutating func crash(_ world: inout World, round: Int) {
        let victim = (3 + round * 7) % hosts
        let start = Instant.Span(nanoseconds: Int64(world.time)) + .milliseconds(17 * (round + 1))
        crashes.crash(victim, at: start, in: &world)
        let back = Instant.Span(nanoseconds: Int64(world.time)) + .seconds(5)
        world.schedule([Step(back, .start(victim))])
        world.run(until: back)
        world.tally.watch(victim)
        _ = world.run(until: back + .seconds(30), every: .milliseconds(50)) {
            $0.tally.subjects[victim].allAlive == nil
        }
        if let time = world.tally.subjects[victim].allAlive { join.add(Double(time) / 1e9 - back.seconds) }
        world.run(until: Instant.Span(nanoseconds: Int64(world.time)) + .seconds(10))
    }

    private mutating func change(_ world: inout World, round: Int) {
        let identity = "bot-\(round)"
        world.addBot(identity: identity, fleet: "asia", home: (5 + round * 11) % hosts)
        let hosts = hosts
        _ = world.run(
            until: Instant.Span(nanoseconds: Int64(world.time)) + .seconds(20), every: .milliseconds(20)
        ) { $0.clusterNews[identity]?.count ?? 0 < hosts }
        let times = (world.clusterNews[identity] ?? []).map { Double($0) / 1e9 }
        guard times.count == hosts, let first = times.first else { return }
        changeHalf.add(times[hosts / 2] - first)
        changeAll.add(times[hosts - 1] - first)
        world.run(until: Instant.Span(nanoseconds: Int64(world.time)) + .seconds(3))
    }

    package static let heading = """
        | hosts | mass join | join | first suspects | first dead | all know (worst) | change, half | change, all \
        (worst) | bytes/s | datagrams/s |
        | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
        """

    package var row: String {
        let cells = [
            "\(hosts)", Figures.text(massJoin.median), Figures.text(join.median),
            Figures.text(crashes.suspected.median), Figures.text(crashes.dead.median),
            "\(Figures.text(crashes.allDead.median)) (\(Figures.text(crashes.allDead.worst)))",
            Figures.text(changeHalf.median),
            "\(Figures.text(changeAll.median)) (\(Figures.text(changeAll.worst)))",
            "\(Int(idleBytes.median))", Figures.text(idleDatagrams.median),
        ]
        return "| " + cells.joined(separator: " | ") + " |"
    }
}
