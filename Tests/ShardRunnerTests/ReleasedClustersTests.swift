import FoundationEssentials
import GossipCore
import Sharding
import Testing

@testable import ShardRunner

/// `Tests/Releases/record clusters` took these from a running `exec`.
@Suite("The file of clusters of a release is read whole")
struct ReleasedClustersTests {
    @Test(arguments: ["0.7.0"])
    func twoClusters(release: String) throws {
        let tests = #filePath.split(separator: "/").dropLast(2).joined(separator: "/")
        let path = "/\(tests)/Releases/clusters/\(release)"
        // The file lasts for a day, so it is read at the time that follows its checksum.
        var header = PayloadReader(Array(try Data(contentsOf: URL(filePath: path)).dropFirst(8)))
        let time = header.word64()
        let bytes = HoldingsFile(at: path).read(at: WallTime(milliseconds: try #require(time)))
        let holdings = try #require(Holdings(encoded: bytes))
        let clusters = holdings.clusters.sorted { $0.identity < $1.identity }
        #expect(holdings.fleet == "asia" && holdings.host != 0 && holdings.boot != 0)
        #expect(clusters.map(\.identity) == ["shard-0", "shard-1"])
        #expect(clusters.map { $0.sessions.map(\.shard) } == [[0], [1]])
        for cluster in clusters {
            #expect(cluster.shards == 2 && cluster.span == .seconds(10) && !cluster.wasReturned)
            #expect(cluster.mandate.kind == .witness && cluster.mandate.rank > 0)
            #expect(cluster.mandate.buckets == 2 && cluster.mandate.identifies > 0)
        }
    }
}
