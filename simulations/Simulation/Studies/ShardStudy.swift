import GossipCore
import Membership
import Sharding

/// Measures the traffic of nodes, and the processor time of the coordinator, while bots hold shards. Each host
/// has one cluster, with a heartbeat every 15 s. Each shard is renewed every 5 s. To save time, voters do not sign with
/// Ed25519.
package struct ShardStudy: Sendable {
    private struct Session {
        var host: Int
        var id: SessionID?
        var request: RequestID?
    }

    package let hosts: Int
    /// The number of shards, spread evenly over the hosts.
    package let sessions: Int
    /// Seconds until all bots had a shard.
    private var connected = Double.nan
    private var beats = 0
    private var refusedBeats = 0
    /// Bytes a second, with IP and UDP headers.
    private var ordinary = Figures()
    private var voters = Figures()
    private var coordinator = Figures()
    /// The coordinator's processor time: the share of a core, and microseconds for each beat.
    private var coordinatorShare = Double.nan
    private var coordinatorTime = Double.nan

    package init(hosts: Int, sessions: Int) {
        self.hosts = hosts
        self.sessions = sessions
    }

    package mutating func perform(seed: UInt64) {
        SignatureScheme.$current.withValue(.double) { measure(seed: seed) }
    }

    private mutating func measure(seed: UInt64) {
        var options = Options(seed: seed, hosts: hosts)
        (options.checks, options.signsForReal, options.keepsDisks) = (false, false, false)
        let application = ShardApplication(shards: sessions, buckets: min(sessions, PoolSize.bucketsMax))
        options.settings.applications = [application]
        var world = World(options: options)
        world.schedule(Scenario.starts(0..<hosts) + Scenario.bots(hosts, hosts: hosts, from: .seconds(10)))
        world.run(until: .seconds(40))
        var all = (0..<sessions).map { Session(host: $0 % hosts) }
        var random = SeededGenerator(seed: seed)
        var requests: UInt64 = 0
        func step(_ world: inout World, _ number: Int, _ all: inout [Session]) -> (Int, Int) {
            var counts = (0, 0)
            for place in stride(from: number % 50, to: all.count, by: 50) {
                if let request = all[place].request,
                    let answer = world.shardAnswers.removeValue(forKey: request)
                {
                    if case .connected(let id, _, _, _, _, _, _) = answer { all[place].id = id }
                    if all[place].id != nil {
                        counts.0 += 1
                        switch answer {
                        case .renewed, .connected: break
                        default: counts.1 += 1
                        }
                    }
                }
                requests += 1
                let id = RequestID(requests)
                all[place].request = id
                let request: ShardRequest =
                    all[place].id.map { .beat(application.id, $0, SessionReport()) }
                    ?? .connect(application.id, instance: nil)
                let fresh = SessionID(high: random.next(), low: random.next())
                world.input(.shard(id, request, fresh: fresh), to: all[place].host)
            }
            world.run(until: Instant.Span(nanoseconds: Int64(world.time)) + .milliseconds(100))
            return counts
        }
        var number = 0
        let start = world.time
        while all.contains(where: { $0.id == nil }), number < 6_000 {
            _ = step(&world, number, &all)
            number += 1
        }
        connected = Double(world.time - start) / 1e9
        // Another study measures the mass start. This one begins when all nodes have heard the news of it.
        var quietSteps = 0
        while quietSteps < 300, number < 12_000 {
            _ = step(&world, number, &all)
            number += 1
            let isQuiet =
                number % 10 != 0 || !world.hosts.contains { $0.process?.roster.node.hasNews ?? false }
            quietSteps = isQuiet ? quietSteps + 1 : 0
        }
        let isCoordinator = { (host: Host) in
            host.process?.roster.coordinates(application.id) ?? false
        }
        guard let leader = world.hosts.firstIndex(where: isCoordinator) else { return }
        let voting = world.hosts[leader].process?.roster.node.voting.voters ?? []
        let before = world.hosts.map(Self.sent)
        world.timedHost = leader
        world.timedSpan = .zero
        let seconds = 60
        for _ in 0..<seconds * 10 {
            let (answered, refused) = step(&world, number, &all)
            (beats, refusedBeats) = (beats + answered, refusedBeats + refused)
            number += 1
        }
        for (index, host) in world.hosts.enumerated() {
            let rate = (Self.sent(host) - before[index]) / Double(seconds)
            if index == leader {
                coordinator.add(rate)
            } else if voting.contains(host.id) {
                voters.add(rate)
            } else {
                ordinary.add(rate)
            }
        }
        coordinatorShare = world.timedSpan / .seconds(seconds)
        coordinatorTime = world.timedSpan / .microseconds(max(beats, 1))
    }

    private static func sent(_ host: Host) -> Double {
        let traffic = host.process?.roster.node.traffic ?? Traffic()
        return Double(traffic.sentBytes) + 28 * Double(traffic.sentDatagrams)
    }

    package static let heading = """
        | hosts | shards | all connected, s | beats refused | ordinary node, bytes/s (worst) | voter | coordinator | \
        coordinator, of a core | for each beat, us |
        | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |
        """

    package var row: String {
        let cells = [
            "\(hosts)", "\(sessions)", Figures.text(connected), "\(refusedBeats) of \(beats)",
            "\(Figures.text(ordinary.median)) (\(Figures.text(ordinary.worst)))", Figures.text(voters.median),
            Figures.text(coordinator.median), Figures.text(coordinatorShare * 100) + " %",
            Figures.text(coordinatorTime),
        ]
        return "| " + cells.joined(separator: " | ") + " |"
    }
}
