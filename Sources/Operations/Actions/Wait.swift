import GossipCore
import Membership

/// What an action is waiting for. Shards come by name, such as `shard 3 of music`.
enum Wait: Sendable {
    case turn(after: String?)
    case coordinator
    case unheardShards(mayForce: Bool)
    case ownProcesses
    case endOfResize(ShardPool)
    case vote
    case check(Lack)
    case spares
    case hosts
    case newerDeploy(leader: String)
    case restartedSpare
    case room(isRequired: Bool)
    case repairedShards
    /// - Parameter mayForce: whether `--force` would go on without them.
    case shards(String, Step, mayForce: Bool = false)

    /// The next thing that has to happen to some shards.
    enum Step: Equatable {
        case standbyStart, standbyReady, switchOver, wayBack, verdict
        case standbyLoad(guilds: Int)
        case stop, grant, connect, reconnect
        case load(guilds: Int)
        case soak(Instant.Span)
    }

    var isForRestartedSpare: Bool { if case .restartedSpare = self { true } else { false } }

    /// Follows "Waiting for".
    func words(after timeout: Instant.Span? = nil) -> String {
        let (awaited, reason) = parts
        return awaited + (timeout.map { " after \(Int($0.seconds)) s" } ?? "")
            + (reason.map { ": \($0)" } ?? "")
    }

    private var parts: (awaited: String, reason: String?) {
        switch self {
        case .turn(let other): (other ?? "its turn", nil)
        case .coordinator: ("the coordinator", nil)
        case .unheardShards(let mayForce):
            (
                "the coordinator",
                "it has not heard every shard. Those of a dead host are free when their leases end"
                    + (mayForce ? ", and --force does not wait" : "")
            )
        case .ownProcesses: ("this host's processes to report", nil)
        case .endOfResize(let pool): ("the end of a resize", Rollout.resizeIsUnderWay(pool))
        case .vote: ("another node to take over the vote", nil)
        case .check(let lack): (lack.awaited, lack.reason)
        case .spares: ("the spares", nil)
        case .hosts: ("the hosts to offer their room", nil)
        case .newerDeploy(let leader): ("the newer deploy that \(leader) leads", nil)
        case .restartedSpare: ("a restarted spare", nil)
        case .room(let isRequired): ("room for a standby", isRequired ? "--no-standby needs none" : nil)
        case .repairedShards: ("the repaired shards to stay up", nil)
        case .shards(let name, let step, let mayForce):
            (
                Self.words(for: step, of: name),
                mayForce
                    ? "`member-agent doctor` says why it is offline, and --force goes on without it" : nil
            )
        }
    }

    private static func words(for step: Step, of name: String) -> String {
        switch step {
        case .standbyStart: "a standby for \(name)"
        case .standbyLoad(let guilds): "the standby for \(name) to load \(guilds) guilds"
        case .standbyReady: "the standby for \(name) to get ready"
        case .switchOver: "the switch of \(name)"
        case .wayBack: "the old process to take \(name) back"
        case .verdict: "\(name) to show that it answers"
        case .stop: "the bot of \(name) to stop"
        case .grant: "a bot to take \(name)"
        case .connect: "\(name) to connect"
        case .reconnect: "\(name) to connect again"
        case .load(let guilds): "\(name) to load \(Phrase.count(guilds, "guild", "guilds").plain)"
        case .soak(let span): "\(name) to stay up for \(Int(span.seconds)) s"
        }
    }
}
