import GossipCore
import Testing

@testable import Membership
@testable import Operations
@testable import Sharding

@Suite("A pool of 64 clusters with 16 shards each")
struct LargePoolTests {
    private var pool = ShardPool(application: ShardApplication().id, name: ShardApplication.defaultName)

    init() {
        pool.size = PoolSize(shards: 1_024, buckets: 16, source: .setting)
        let time = WallTime(milliseconds: 1)
        pool.holders = (0..<1_024).map { shard in
            var report = SessionReport()
            (report.process, report.cluster) = (UInt32(shard / 16 + 1), 1)
            return ShardPool.Holder(
                shard: shard, state: .held, home: NodeID(high: 1, low: UInt64(shard / 16)), since: time,
                lastBeat: time,
                endsAt: time, freeAt: time, report: report)
        }
    }

    @Test("A start takes one turn for each cluster that is left, if all have a process")
    mutating func start() throws {
        #expect(PoolProgress(pool) == nil)
        for shard in 864..<1_024 { pool.holders[shard].shardState = .starting }
        let progress = try #require(PoolProgress(pool))
        #expect(progress.kind == .start && progress.done == 864 && progress.timeLeft == .seconds(56))
        pool.holders.removeLast(16)
        #expect(try #require(PoolProgress(pool)).timeLeft == nil)
    }

    @Test(
        "A restart goes on at its pace so far, but no faster than Discord allows",
        arguments: [(1, 336), (30, 1_800)])
    mutating func restart(secondsApart: Int, left: Int) throws {
        pool.restart = .init(leader: "a", since: WallTime(milliseconds: 9_000))
        for shard in 0..<64 {
            pool.holders[shard].since = WallTime(milliseconds: UInt64(9 + shard / 16 * secondsApart) * 1_000)
        }
        let progress = try #require(PoolProgress(pool))
        #expect(progress.kind == .restart && progress.done == 64 && progress.timeLeft == .seconds(left))
    }

    @Test("A resize counts the standbys that are ready, although no shard has moved")
    mutating func resize() throws {
        pool.resize = ResizeProgress(formerShards: 960, movedShards: 0, missingBots: 0, unableBots: 0)
        pool.health.standbys.ready = 864
        let progress = try #require(PoolProgress(pool))
        #expect(progress.kind == .resize && progress.done == 864 && progress.timeLeft == .seconds(56))
    }

    @Test("Many shards are named by their ranges")
    func names() {
        #expect(pool.name(of: [0, 1, 2]) == "shards 0, 1 and 2")
        #expect(pool.name(of: Array(0..<16) + Array(48..<80)) == "shards 0 to 15 and 48 to 79")
        #expect(pool.name(of: (0..<1_024).filter { $0 % 32 < 16 }).hasSuffix("192 to 207 and 400 more"))
    }
}
