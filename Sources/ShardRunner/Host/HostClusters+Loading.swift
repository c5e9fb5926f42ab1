import GossipCore
import Sharding

/// Spaces the starts of programs that share a bucket (docs/internals/identifies.md).
extension HostClusters {
    private static let identifyGap = Instant.Span.seconds(5)

    /// Programs that outnumber the processors would all be ready late, and the first turns would go unused. So each lets the one
    /// before it load, but no longer than it would have to wait for that one's identifies.
    func waitsToLoad(_ process: ClusterProcess, at now: Instant) -> Bool {
        guard let percent = gauge.load?.processor, process.program.runner.mayStartEarly, process.isUnloaded,
            processes.count(where: \.isUnloaded) * 100 > percent
        else { return false }
        let needed = buckets(of: process.shards)
        return !needed.isEmpty
            && processes.contains {
                $0.program.metrics.map { now - $0.startedAt < Self.identifyGap } == true && $0.isUnloaded
                    && needed.isSubset(of: buckets(of: $0.shards))
            }
    }

    /// Standbys that share a bucket identify one after the other anyway. Loading all at once would only slow the running bots.
    func standbyStart(of shards: [Int], at now: Instant) -> Instant {
        let needed = buckets(of: shards)
        return processes.filter { $0.takesRoom && !needed.isDisjoint(with: buckets(of: $0.shards)) }
            .reduce(now) { max($0, $1.program.runner.standsByFrom + Self.identifyGap) }
    }

    /// Empty until a node has told how many there are.
    private func buckets(of shards: [Int]) -> Set<Int> {
        share.buckets.map { count in Set(shards.map { $0 % count }) } ?? []
    }
}
