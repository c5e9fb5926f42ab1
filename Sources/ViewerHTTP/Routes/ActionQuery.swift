import GossipCore
import Membership
import Operations
import Sharding

/// Reads from a query what an action is to do, and how (docs/reference/actions.md, Routes).
struct ActionQuery {
    struct Mistake: Error {
        var text: String
    }

    private let target: RequestTarget

    /// For the actions whose client waits for the answer.
    private static let shortTimeoutSeconds = 30

    init(_ target: RequestTarget) { self.target = target }

    /// Whether a drain, leave or resize is to be an action. Without this they do what they did in earlier releases.
    var isAction: Bool { isSet("checked") || isSet("force") }

    var isForced: Bool { isSet("force") }

    var mode: ResizeMode { isSet("live") ? .live : isSet("restart_all") ? .restartingAll : .stepwise }

    func shards() throws(Mistake) -> Int {
        guard let shards = target.first("shards").flatMap({ Int($0) }),
            (1...PoolSize.shardsMax).contains(shards)
        else {
            throw Mistake(text: "shards must be 1 to \(PoolSize.shardsMax)")
        }
        return shards
    }

    func goal(_ kind: ActionTicket.Kind, application: String) throws(Mistake) -> Rollout.Goal {
        switch kind {
        case .evacuation: return .evacuate
        case .rebalance: return .rebalance(application: application)
        case .drain: return .drain
        case .leave: return .leave
        case .resize: return .resize(application: application, shards: try shards(), mode)
        case .restart:
            let text = target.first("shard")
            let shard = text.flatMap { UInt16($0) }.map(Int.init)
            guard isSet("all") ? text == nil : shard != nil else {
                throw Mistake(text: "give either shard=N or all=true")
            }
            return .restart(application: application, shard: shard)
        }
    }

    func options(for goal: Rollout.Goal) throws(Mistake) -> Rollout.Options {
        var options = Rollout.Options()
        let usual = goal.movesShards ? Rollout.timeoutSeconds : Self.shortTimeoutSeconds
        options.timeout = try span("timeout", 15...86_400, "15s to 24h") ?? .seconds(usual)
        options.soak = try span("soak", 1...3_600, "1s to 1h") ?? options.soak
        options.isForced = isForced
        options.allowsStandbys = target.first("standby") != "false"
        if let text = target.first("parallel") {
            guard let count = Int(text), (1...PoolSize.shardsMax).contains(count) else {
                throw Mistake(text: "parallel must be 1 to \(PoolSize.shardsMax)")
            }
            options.parallel = count
        }
        if let id = target.first("deploy_id") {
            guard goal.isDeploy, (1...64).contains(id.utf8.count) else {
                throw Mistake(text: "deploy_id needs all=true, and must have 1 to 64 bytes")
            }
            options.deployID = id
        }
        return options
    }

    private func isSet(_ name: String) -> Bool { target.first(name) == "true" }

    private func span(_ name: String, _ range: ClosedRange<Double>, _ words: String) throws(Mistake)
        -> Instant.Span?
    {
        guard let text = target.first(name) else { return nil }
        guard let seconds = Double(text) ?? TypedTime.seconds(text), range.contains(seconds) else {
            throw Mistake(text: "\(name) must be from \(words)")
        }
        return .seconds(seconds)
    }
}
