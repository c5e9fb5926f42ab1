package import GossipCore
import Sharding

/// What a cluster of `exec` is doing, as every surface shows it (docs/reference/problems.md).
package enum ClusterPhase: Hashable, Sendable {
    case up
    /// Its process is on its way up, and has not failed on the way.
    case starting
    /// Its host is gone, and another one has room. `to` is nil until that is chosen.
    case moving(from: NodeID, to: NodeID?)
    case down
    /// This node cannot see it.
    case unknown
    case retired
    /// An operator has stopped its bot.
    case stopped

    package var label: String {
        switch self {
        case .up: "up"
        case .starting: "starting"
        case .moving: "moving"
        case .down: "down"
        case .unknown: "unknown"
        case .retired: "retired"
        case .stopped: "stopped"
        }
    }

    package var isComing: Bool { if case .moving = self { true } else { self == .starting } }
}

extension FleetPicture {
    package func phase(of cluster: Cluster) -> ClusterPhase {
        if cluster.isRetired || cluster.isUp { return cluster.isUp ? .up : .retired }
        return phases[cluster.identity] ?? (cluster.down?.isOfNode == false ? .down : .unknown)
    }

    /// The version that most clusters of a pool run. Of two as common, the one that came first counts.
    /// - Returns: nil during a deploy, and without labels.
    package func deployedVersion(of pool: ShardPool) -> String? {
        guard pool.restart == nil else { return nil }
        var tally: [String: (count: Int, since: WallTime)] = [:]
        for cluster in clusters(of: pool) where !cluster.isRetired {
            guard let block = cluster.block, !block.version.isEmpty else { continue }
            let known = tally[block.version] ?? (0, block.versionSince)
            tally[block.version] = (known.count + 1, min(known.since, block.versionSince))
        }
        return tally.min {
            ($1.value.count, $0.value.since, $0.key) < ($0.value.count, $1.value.since, $1.key)
        }?.key
    }

    /// The last beat of each cluster of `exec`. Its metrics come less often.
    package var lastBeats: [String: WallTime] {
        pools.lazy.flatMap(\.holders).reduce(into: [:]) {
            if $1.report.cluster != 0, let identity = $1.cluster?.identity {
                $0[identity] = min($1.lastBeat, generatedAt)
            }
        }
    }
}
