import GossipCore
package import Membership
import Sharding

/// Who has yet to confirm that a stopped bot runs no process (docs/internals/stops.md, INV-24).
package struct StopProgress: Equatable, Sendable {
    package struct Host: Hashable, Sendable {
        package enum Reason: String, Sendable {
            /// Its programs are shutting down, or its node has not confirmed yet.
            case stopping
            case nodeUnreachable = "node unreachable"
            case execSilent = "exec silent"
            /// A client without `exec --processes` has a shard, or may have one.
            case holdsShards = "holds shards"
        }

        package var name: String
        package var reason: Reason
    }

    /// By name. While the bot is stopped, an empty list is the proof.
    package private(set) var unconfirmed: [Host] = []

    package init(_ pool: ShardPool, _ picture: FleetPicture) {
        guard pool.stop.isStopped else { return }
        let nodes = picture.members.map(\.record).filter { $0.state != .forgotten }
        let confirmed = Set(pool.stop.receipts.values.flatMap(\.confirmed))
        var found: Set<Host> = []
        for (node, notice) in zip(nodes, picture.nodeNotices.values(of: nodes) { $0 }) {
            // It is another bot's node.
            if notice?.applications.contains(where: { $0.id == pool.application }) == false { continue }
            let receipt = pool.stop.receipts[node.id]
            let pending = receipt?.pending.filter { !confirmed.contains($0.run) } ?? []
            for host in pending where host.isSilent {
                found.insert(Host(name: "\(host.name) at \(node.name)", reason: .execSilent))
            }
            if receipt?.isComplete != true || pending.contains(where: { !$0.isSilent }) {
                found.insert(
                    Host(name: node.name, reason: node.state == .alive ? .stopping : .nodeUnreachable))
            }
        }
        if pool.source != .stale {
            let hosted = Set(picture.clusters(of: pool).filter { !$0.isRetired }.flatMap(\.shardIDs))
            for holder in pool.holders
            where !holder.isOfCluster && (holder.wasHeard || !hosted.contains(holder.shard)) {
                found.insert(Host(name: holder.homeName ?? pool.name(of: [holder]), reason: .holdsShards))
            }
        } else if picture.clusters(of: pool).isEmpty, pool.wasUsed || !picture.status.hasMajority {
            found.insert(Host(name: "the coordinator", reason: .nodeUnreachable))
        }
        unconfirmed = found.sorted { ($0.name, $0.reason.rawValue) < ($1.name, $1.reason.rawValue) }
    }

    /// Why a part of the mesh would not obey a stop; nil if all of it would.
    package static func objection(to pool: ShardPool, _ picture: FleetPicture) -> String? {
        func list(_ names: [String]) -> String { Phrase.list(Set(names).sorted().map { "\($0)" }).plain }
        let living = picture.members.map(\.record).filter { !$0.state.isGone }
        let nodes = living.filter { picture.nodeNotices.level(of: $0.id) ?? .current < Feature.stops.level }
            .map(\.name)
        if !nodes.isEmpty { return "a stop needs 0.8.0 on all nodes. Upgrade \(list(nodes)) first" }
        if picture.meshLevel < Feature.stops.level {
            return
                "a stop needs feature level \(Feature.stops.level.number), which begins when all nodes have had 0.8.0 for --rollback-window"
        }
        let hosts = pool.sessions.filter { $0.isOfCluster && $0.report.deploy == nil }.compactMap(\.homeName)
        return hosts.isEmpty
            ? nil : "`exec` is older than 0.8.0 at \(list(hosts)). Upgrade and restart it first"
    }
}
