/// The part of `GET /v1/status` that commands use.
struct StatusAnswer: Decodable {
    var name: String
    var nodeId: String
    var version: String
    var region: String
    var startedAt: String? = nil
    /// Number of members by state.
    var members: [String: Int]
    var hasMajority: Bool?
    /// `run` or `stop`: what the bots do while there is no majority.
    var withoutMajority: String? = nil
    var lineage: String? = nil
    var epoch: Int? = nil
    /// Names, or ids for members that were forgotten.
    var voters: [String]? = nil
    var isVoter: Bool? = nil
    /// Whether only admitted nodes can become voters.
    var isClosed: Bool? = nil
    var isFounding: Bool? = nil
    var founder: String? = nil
    var isResigned: Bool? = nil
    var quarrel: QuarrelAnswer? = nil
    var traffic: TrafficAnswer
    var upgrade: UpgradeAnswer? = nil
}

struct UpgradeAnswer: Decodable {
    struct Waiting: Decodable {
        var feature: String
        var nodes: [String]
    }

    var meshLevel: Int
    var waiting: [Waiting]
}

struct QuarrelAnswer: Decodable {
    var lineage: String
    var member: String
    var address: String
    /// The lineage of the mesh that gives out no shards.
    var yielding: String? = nil
}

struct TrafficAnswer: Decodable {
    var dropped: [String: Int]
}

/// The part of an element of `GET /v1/members` that commands use.
struct MemberAnswer: Decodable {
    var name: String
    var nodeId: String
    var address: String
    var region: String
    /// nil if unknown.
    var version: String? = nil
    /// Hints of its group keys, the one that encrypts first; nil if unknown.
    var groupKeys: [String]? = nil
    var state: String
    var voter: Bool? = nil
    /// Whether it can become a voter.
    var admitted: Bool? = nil
    var incarnation: UInt64
    var since: String?
    var rttSeconds: Double?
    /// Its lease times; nil if it gives out no shards.
    var maxSeconds: Double? = nil
    var leaseGrace: Double? = nil
    var featureLevel: Int? = nil
    var drained: Bool? = nil
    /// How many clusters send their heartbeats to it.
    var clusters: Int? = nil
}

/// The part of `GET /v1/fleets` that commands use.
struct FleetsAnswer: Decodable {
    var generatedAt: String
    var fleets: [FleetAnswer]
}

struct FleetAnswer: Decodable {
    var name: String
    var clustersUp: Int
    var clustersTotal: Int
    var clusters: [ClusterAnswer]
}

struct ClusterAnswer: Decodable {
    var number: Int?
    /// Why it has no number, as far as the node knows.
    var pendingReason: String? = nil
    var identity: String
    var status: String
    var downReason: String?
    var since: String? = nil
    var lastSeen: String?
    var home: String? = nil
    var metrics: ClusterMetricsAnswer
    var shards: [DiscordShardAnswer]? = nil
    var unreported: [String]? = nil
    var retired: Bool? = nil

    /// - Returns: nil if nobody reports the metric with this name.
    func known<Value>(_ name: String, _ value: Value?) -> Value? {
        unreported?.contains(name) == true ? nil : value
    }

    /// Why a cluster is down, in words for people.
    /// - Parameter reason: as in `down_reason`.
    static func cause(of reason: String) -> String {
        switch reason {
        case "missed beats": "no heartbeat"
        case "left": "node left"
        default: reason
        }
    }
}

struct DiscordShardAnswer: Decodable {
    var status: String
}

struct ClusterMetricsAnswer: Decodable {
    // nil if unknown.
    var latencySeconds: Double?
    var shardsUp: Double?
    var guilds: Double?
    var errorRate: Double?
}
