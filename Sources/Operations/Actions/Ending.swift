import GossipCore
import Membership
import Sharding

/// How an action has ended.
enum Ending: Sendable {
    /// The version is empty unless all clusters have the same label.
    case restarted(version: String)
    /// A newer deploy has taken over, and has ended in this way.
    case superseded(leader: String, Deploy)
    case moved, balanced, drained, leaving
    case evacuated(freeShards: Int)
    case resizeBegun(ShardPool, from: Int, to: Int)
    case cancelled
    /// Nothing was changed.
    case refused(String)
    case stopped(Fault)
    /// The node is drained, but the majority still needs it.
    case drainedWithVote
    case resizeUnanswered

    var state: Rollout.State {
        switch self {
        case .restarted, .moved, .balanced, .drained, .leaving, .evacuated, .resizeBegun: .done
        case .cancelled: .cancelled
        case .superseded(_, let deploy):
            deploy.state == .done ? .done : deploy.state == .cancelled ? .cancelled : .failed
        case .refused, .stopped, .drainedWithVote, .resizeUnanswered: .failed
        }
    }

    func message(of goal: Rollout.Goal, _ log: ActionLog, _ drain: NodeDrain) -> String {
        let shards = Phrase.count(log.total, "shard", "shards").plain
        let clusters = log.clusters.map { Phrase.count($0.total, "cluster", "clusters").plain }
        let progress = "\(log.clusters?.done ?? log.done) of \(clusters ?? shards)"
        let node = goal == .drain ? "This node gives out no more shards" : "No shard runs at this node"
        switch self {
        case .restarted(let version):
            guard let clusters else { return "Restarted \(shards)" }
            return "Deployed \(version.isEmpty ? "" : "version \(version) ")to \(clusters)"
        case .superseded(let leader, let deploy):
            let result =
                state == .done
                ? "has reached all clusters"
                    + (deploy.version.isEmpty ? "" : ", with version \(deploy.version)")
                : state == .cancelled ? "was cancelled" : "has not finished. `member-agent doctor` says why"
            return "The newer deploy that \(leader) led \(result)"
        // A move that has ended while the node was away is not counted.
        case .moved:
            return log.done > 0 ? "Moved \(shards)" : "Moved the last shards while this node was away"
        case .balanced: return Rollout.balanced
        case .drained: return node + ". Its bots keep running until you stop them"
        case .leaving: return "This node is leaving"
        case .evacuated(let free):
            let loss = free == 0 ? "" : ". \(Phrase.count(free, "shard has", "shards have").plain) no bot"
            return node + ", and its host can be switched off" + loss
        case .resizeBegun(let pool, let former, let count):
            return Rollout.resizing(pool, from: former, to: count, verb: "goes").joined(separator: ". ")
        case .cancelled: return goal.movesShards ? "Cancelled after \(progress)" : "Cancelled"
        case .refused(let reason): return Rollout.unchanged + reason
        case .drainedWithVote: return "\(node). Do not stop it yet: \(Rollout.voteIsNeeded)"
        case .resizeUnanswered:
            return
                "No coordinator has answered, so the resize may or may not have begun. `member-agent shards` tells"
        case .stopped(let fault):
            var sentences = ["Stopped after \(progress)", fault.sentence(goal, log.wait)]
            sentences += log.clues.compactMap(\.sentence)
            if clusters != nil, fault.isOfCode {
                sentences.append(
                    "The bad code is still on the disks, and any process that starts will run it. Fix or revert it on all hosts, and deploy again"
                )
            }
            if case .failsCommands = fault { sentences.append("If these failures are expected, add --force") }
            if log.wait.isForRestartedSpare {
                sentences.append("Read the spares' logs. Those at a drained node do not count")
            }
            if goal == .evacuate {
                sentences.append(
                    drain.isOwn
                        ? "The node gives out shards again"
                        : "The node stays drained until `member-agent drain --undo`")
            }
            return sentences.joined(separator: ". ")
        }
    }
}

/// Why an action stops halfway. Shards come by name.
enum Fault: Error {
    case timeout(Instant.Span)
    case resizeBegan
    case botStopped
    case nodeWasAway
    case failedAgain(cluster: String)
    case standbyEnded(String)
    case lostAgain(String)
    case notRestarted(String)
    case crashLoop(String)
    case closed(String, CloseCode)
    case hangs(String)
    case failsCommands(String, new: CommandTally, old: CommandTally)

    /// Whether the new version is the likely cause.
    var isOfCode: Bool {
        switch self {
        case .failedAgain, .standbyEnded, .lostAgain, .crashLoop, .hangs, .failsCommands: true
        case .timeout, .resizeBegan, .botStopped, .nodeWasAway, .notRestarted, .closed: false
        }
    }

    func sentence(_ goal: Rollout.Goal, _ wait: Wait) -> String {
        switch self {
        case .timeout(let span): "Gave up waiting for " + wait.words(after: span)
        case .resizeBegan:
            "A resize has begun, and moves shards without a \(goal.kind). Repeat the command when it is over"
        case .botStopped: "The bot was stopped. `member-agent resume` starts the code that is on the disks"
        case .nodeWasAway:
            "The node has restarted, and could not resume the \(goal.kind) in time. Repeat the command"
        case .failedAgain(let cluster):
            "The new process of \(cluster) has failed: `member-agent shards --why '\(cluster)'`"
        case .standbyEnded(let name):
            "The standby for \(name) has ended before it was ready, and the former bot runs on"
        case .hangs(let name): "The new process of \(name) hangs"
        case .failsCommands(let name, let new, let old):
            "The new process of \(name) has failed \(new.failed) of \(new.commands) commands, against \(old.failed) of \(old.commands) for the old version"
        case .lostAgain(let name): "The new process of \(name) has ended"
        case .notRestarted(let name): "The bot of \(name) has not restarted"
        case .crashLoop(let name): "The bot of \(name) keeps crashing"
        case .closed(let name, let code): "Discord refuses \(name) with close code \(code.number)"
        }
    }
}

/// What an operator should know about the move at which an action has stopped.
enum Clue: Sendable {
    case leaving(String)
    case lastBot(node: String)
    case standby(node: String, cluster: String?)
    case returned(String)
    case noWayBack(String)
    /// A process of the cluster with this identity has failed, so `exec` has kept its last lines.
    case output(of: String?)

    fileprivate var sentence: String? {
        switch self {
        case .output: nil
        case .returned(let name): "The old process runs \(name) again"
        case .noWayBack(let name): "The old process could not take \(name) back"
        case .leaving(let name): "The bot of \(name) was already asked to stop, and still does"
        case .lastBot(let node): "Read the log of the shard's last bot, at \(node)"
        case .standby(let node, let cluster):
            "Read the log of the standby, at \(node)"
                + (cluster.map { ": `member-agent shards --why '\($0)'`" } ?? "")
        }
    }
}
