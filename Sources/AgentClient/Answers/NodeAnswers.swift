/// The part of `GET /v1/status` that commands use.
package struct StatusAnswer: Decodable {
    package var name: String
    package var nodeId: String
    package var version: String
    package var region: String
    package var startedAt: String? = nil
    /// Number of members by state.
    package var members: [String: Int]
    package var hasMajority: Bool?
    /// `run` or `stop`: what the bots do while there is no majority.
    package var withoutMajority: String? = nil
    package var lineage: String? = nil
    package var epoch: Int? = nil
    /// Names, or ids for members that were forgotten.
    package var voters: [String]? = nil
    package var isVoter: Bool? = nil
    /// Whether only admitted nodes can become voters.
    package var isClosed: Bool? = nil
    package var isFounding: Bool? = nil
    package var founder: String? = nil
    package var isResigned: Bool? = nil
    package var quarrel: QuarrelAnswer? = nil
    var traffic: TrafficAnswer
    package var upgrade: UpgradeAnswer? = nil
}

package struct UpgradeAnswer: Decodable {
    package struct Waiting: Decodable {
        package var feature: String
        package var nodes: [String]
    }

    package var meshLevel: Int
    package var waiting: [Waiting]
}

package struct QuarrelAnswer: Decodable {
    package var lineage: String
    package var member: String
    package var address: String
    /// The lineage of the mesh that gives out no shards.
    package var yielding: String? = nil
}

struct TrafficAnswer: Decodable {
    var dropped: [String: Int]
}

/// The part of an element of `GET /v1/members` that commands use.
package struct MemberAnswer: Decodable {
    package var name: String
    package var nodeId: String
    package var address: String
    package var region: String
    /// nil if unknown.
    package var version: String? = nil
    /// Hints of its group keys, the one that encrypts first; nil if unknown.
    package var groupKeys: [String]? = nil
    package var state: String
    package var voter: Bool? = nil
    /// Whether it can become a voter.
    package var admitted: Bool? = nil
    package var incarnation: UInt64
    package var since: String?
    package var rttSeconds: Double?
    /// Its lease times; nil if it gives out no shards.
    package var maxSeconds: Double? = nil
    package var leaseGrace: Double? = nil
    package var featureLevel: Int? = nil
    package var drained: Bool? = nil
    /// How many clusters send their heartbeats to it.
    package var clusters: Int? = nil
}

/// The part of `GET /v1/fleets` that commands use.
package struct FleetsAnswer: Decodable {
    package var generatedAt: String
    package var fleets: [FleetAnswer]
}

package struct FleetAnswer: Decodable {
    package var name: String
    var clustersUp: Int
    var clustersTotal: Int
    package var clusters: [ClusterAnswer]
}

package struct ClusterAnswer: Decodable {
    package var number: Int?
    /// Why it has no number, as far as the node knows.
    var pendingReason: String? = nil
    package var identity: String
    package var status: String
    package var downReason: String?
    package var since: String? = nil
    var lastSeen: String?
    package var home: String? = nil
    var metrics: ClusterMetricsAnswer
    package var shards: [DiscordShardAnswer]? = nil
    var unreported: [String]? = nil
    var retired: Bool? = nil
    var phase: String? = nil

    /// - Returns: nil if nobody reports the metric with this name.
    package func known<Value>(_ name: String, _ value: Value?) -> Value? {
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

package struct DiscordShardAnswer: Decodable {
    package var status: String
}

struct ClusterMetricsAnswer: Decodable {
    // nil if unknown.
    var latencySeconds: Double?
    var shardsUp: Double?
    var guilds: Double?
    var errorRate: Double?
}
