import GossipCore
import Membership

/// Checks that each host shows the newest metrics of every living cluster to its readers (docs/internals/reports.md).
enum MetricsAgree {
    /// - Returns: nil if all agree, and also if no voter is left that could receive reports.
    static func difference(in world: borrowing World) -> String? {
        let readers = world.hosts.filter { host in
            host.isHealthy && !host.hasLeft && host.copiedFrom == nil
                && !world.hosts.contains { $0.copiedFrom == host.index }
        }
        let voters = readers.first?.process?.roster.node.voting.voters ?? []
        guard readers.contains(where: { voters.contains($0.id) }) else { return nil }
        // The report of a registration may have been lost, and a bot that stops before its first heartbeat sends no other.
        let reported = Set(world.bots.lazy.filter(\.hasReported).map(\.identity))
        var shown: [String: (host: Int, metrics: Metrics)] = [:]
        for host in readers {
            guard let picture = world.picture(host.index) else { continue }
            guard picture.freshness.isLive else { return "host \(host.index) shows no live metrics" }
            for cluster in picture.fleets.flatMap(\.clusters)
            where cluster.down == nil && reported.contains(cluster.identity) {
                guard let metrics = cluster.metrics else {
                    return "host \(host.index) does not know the metrics of \(cluster.identity)"
                }
                let first = shown[cluster.identity] ?? (host.index, metrics)
                shown[cluster.identity] = first
                if first.metrics != metrics {
                    return "host \(host.index) shows \(metrics.guilds) guilds of \(cluster.identity), "
                        + "host \(first.host) \(first.metrics.guilds)"
                }
            }
        }
        return nil
    }
}

extension World {
    /// Reads metrics at every host, so that each subscribes to reports.
    mutating func readMetricsEverywhere() {
        for host in hosts.indices where hosts[host].isHealthy { request(at: host) { .look($0, nil) } }
    }
}
