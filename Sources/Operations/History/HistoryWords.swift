import Sharding

/// What an event of the history says. The raw values are stored, and are the `change` of `/v1/history`.
enum HistoryChange: String, Sendable {
    case started, stopped, dead, back, drained, undrained
    case restartBegan = "restart began"
    case restartEnded = "restart ended"
    case restartFailed = "restart failed"
    case restartCancelled = "restart cancelled"
    case up, down, retired, failed
    case standbyFailed = "standby failed"
    case rejected, returned
    case versionChanged = "version changed"
    case voters = "changed"
    case majority
    case noMajority = "no majority"
    case granted
    case resizeBegan = "resize began"
    case resizeEnded = "resize ended"
    case botStopped = "bot stopped"
    case botResumed = "bot resumed"
}

/// Why a shard had no connected bot. The raw values are stored, and are the `cause` of `/v1/history`.
enum OutageCause: String, Sendable {
    case noBot = "no bot"
    case starting
    case botEnded = "bot ended"
    case silent
    case nodeDown = "node down"
    case noNode = "no node"
    case disconnected, hung
    case crashLoop = "crash loop"
    case resize, restart, evacuation
    /// From a stop until the shard is back. Its span has the kind `unknown`, so no release counts it as an outage.
    case stopped

    /// Whether the bot was only not heard, and may have run on.
    var isSilence: Bool { self == .silent || self == .nodeDown }

    /// An outage keeps its first cause, unless a later one explains more.
    func explainsMore(than other: OutageCause) -> Bool { rank > other.rank }

    private var rank: Int {
        switch self {
        case .noBot, .starting, .stopped: 0
        case .silent: 1
        case .botEnded, .resize, .restart, .evacuation, .disconnected, .hung: 2
        case .nodeDown, .noNode: 3
        case .crashLoop: 4
        }
    }
}

extension HistoryRecord {
    /// The record in words, without its times.
    package var sentence: String { sentence(calling: cluster) }

    /// - Parameter cluster: the name of its cluster, such as `asia #3`.
    package func sentence(calling cluster: String) -> String {
        let pool = application == ShardApplication.defaultName ? "" : " of \(application)"
        let shard = "Shard \(shard ?? 0)\(pool)"
        let bot = (cluster.isEmpty ? "its bot" : cluster) + (node.isEmpty ? "" : " at \(node)")
        if kind == .outage {
            return "\(shard) was offline: \(cause(bot))\(detail.isEmpty ? "" : " (\(detail))")"
        }
        let deploy = "The deploy\(pool)\(detail.isEmpty ? "" : " of version \(detail)")"
        return switch HistoryChange(rawValue: what) {
        case .started: "Node \(node) started"
        case .stopped: "Node \(node) was stopped"
        case .dead: "Node \(node) stopped answering"
        case .back: "Node \(node) answers again"
        case .drained: "Node \(node) was drained"
        case .undrained: "Node \(node) gives out shards again"
        case .restartBegan where isOfDeploy: "A deploy\(pool) began, led by \(node)"
        case .restartEnded where isOfDeploy: "\(deploy) finished"
        case .restartFailed where isOfDeploy: "\(deploy) failed"
        case .restartCancelled where isOfDeploy: "\(deploy) was cancelled"
        case .restartBegan: "A rolling restart began at \(node)"
        case .restartEnded: "The rolling restart at \(node) ended"
        case .restartFailed: "The rolling restart at \(node) failed"
        case .restartCancelled: "The rolling restart at \(node) was cancelled"
        case .up: "Cluster \(bot) came up"
        case .down: "Cluster \(bot) went down"
        case .retired: "Cluster \(bot) retired"
        case .failed: "Cluster \(bot) failed: \(detail)"
        case .standbyFailed: "The standby of \(bot) failed: \(detail)"
        case .rejected:
            "The new process of \(bot) was rejected\(detail.isEmpty ? "" : ", with version \(detail)")"
        case .returned: "The old process at \(node) took \(cluster) back"
        case .versionChanged: "\(bot) now runs version \(detail)"
        case .voters: "The voters are now \(detail)"
        case .majority: "Node \(node) has a majority again"
        case .noMajority: "Node \(node) has no majority"
        case .granted: "\(shard) went to \(cluster.isEmpty ? "a bot" : cluster) at \(node)"
        case .resizeBegan: "The pool\(pool) began to resize from \(detail) shards"
        case .resizeEnded: "The pool\(pool) now has \(detail) shards"
        case .botStopped: "The bot\(pool) was stopped until member-agent resume"
        case .botResumed: "The bot\(pool) was resumed"
        case nil: what
        }
    }

    /// Only the rolling restart of clusters names its application.
    private var isOfDeploy: Bool { !application.isEmpty }
    var isOfStart: Bool { [.noBot, .starting].contains(OutageCause(rawValue: what)) }
    var isOfStop: Bool { kind == .unknown && what == OutageCause.stopped.rawValue }
    var isFailure: Bool { what == HistoryChange.failed.rawValue }

    /// An outage that stands for those of whole clusters.
    /// - Parameter hosts: where their new processes run.
    func story(of who: Affected, startedAt hosts: [String]) -> String {
        let (subject, places) = (
            "\(who.name.plain) \(who.verb("was", "were"))", Phrase.list(hosts.map { "\($0)" }).plain
        )
        if isOfStart {
            return hosts.isEmpty
                ? "\(subject) \(what == OutageCause.starting.rawValue ? "starting" : "without a process")"
                : "\(subject) starting at \(places)"
        }
        let move = hosts.isEmpty || hosts == [node] ? "" : ". \(who.verb("It", "They")) moved to \(places)"
        return
            "\(subject) offline: \(cause(node.isEmpty ? "the program" : "the program at \(node)"))\(detail.isEmpty ? "" : " (\(detail))")\(move)"
    }

    private func cause(_ bot: String) -> String {
        switch OutageCause(rawValue: what) {
        case .noBot: "it had no bot"
        case .starting: "\(bot) was starting"
        case .botEnded: "\(bot) stopped or crashed"
        case .silent: "\(bot) sent no beats"
        case .nodeDown: "node \(node) was down"
        case .noNode: "no node ran, or too few (the bot may have run for part of this time)"
        case .disconnected: "\(bot) was disconnected from Discord"
        case .hung: "\(bot) hung"
        case .crashLoop: "it was in a crash loop"
        case .resize: "the pool was resized"
        case .restart: "an operator restarted it"
        case .stopped: "an operator stopped the bot"
        case .evacuation: "node \(node) was evacuated"
        case nil: what
        }
    }
}
