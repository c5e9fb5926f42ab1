import FoundationEssentials
import GossipCore
import GossipRuntime
import Sharding
import Testing

@testable import ShardRunner

struct HoldingsTests {
    @Test("The first format opens whole")
    func firstFormat() throws {
        let bytes: [UInt8] = [
            [1], Array(repeating: 7, count: 16), [4], Array("asia".utf8), [1, 7], Array("shard-0".utf8), [1],
            Array(repeating: 0, count: 16), [2, 100, 50, 3], [1, 9, 16, 120], [1],
        ].flatMap { (part: [UInt8]) in part }
        let holdings = try #require(Holdings(encoded: bytes))
        let cluster = try #require(holdings.clusters.first)
        #expect(holdings.fleet == "asia" && cluster.identity == "shard-0" && cluster.wasReturned)
        #expect(
            [cluster.shards, cluster.ownTurns, cluster.mandate.buckets, cluster.mandate.identifies] == [
                2, 3, 16, 120,
            ])
        #expect(cluster.mandate.kind == .witness && cluster.mandate.rank == 9)
        #expect(holdings.encoded == bytes)
        for count in bytes.indices { #expect(Holdings(encoded: Array(bytes.prefix(count))) == nil) }
    }

    @Test("The file is private, lasts for a day, and counts only if it is whole")
    func file() throws {
        let folder = FileManager.default.temporaryDirectory.path() + "/holdings-\(UUID())"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let path = folder + "/clusters"
        let file = HoldingsFile(at: path)
        func hour(_ number: UInt64) -> WallTime { WallTime(milliseconds: number * 3_600_000) }
        file.store([1, 2, 3], at: hour(90))
        file.store([4], at: hour(100))
        file.flush()
        #expect(FileAccess.mode(path) == 0o600)
        #expect([98, 100, 123, 124].map { file.read(at: hour($0)) } == [[], [4], [4], []])
        var damaged = try FileAccess.read(path)
        damaged[17] ^= 1
        try FileAccess.writeSecret(damaged, to: path)
        #expect(file.read(at: hour(100)).isEmpty)
        file.store([], at: hour(100))
        file.flush()
        #expect(!FileAccess.exists(path))
    }
}
