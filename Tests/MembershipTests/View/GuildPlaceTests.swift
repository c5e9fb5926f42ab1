import GossipCore
import Sharding
import Testing

@testable import Membership

@Suite("A guild is found during a resize")
struct GuildPlaceTests {
    /// The guild has shard 1 of 2, and shard 3 of 4.
    private func shard(
        from former: Int, to count: Int, old: [Int] = [], new: [Int] = [], covered: Set<Int> = [],
        newState: ShardState = .connected
    ) -> Int? {
        let time = WallTime(milliseconds: 1)
        var pool = ShardPool(
            application: ShardApplication().id, name: "default",
            size: PoolSize(shards: count, buckets: 1, source: .setting))
        pool.resize = ResizeProgress(formerShards: former, movedShards: 0, missingBots: 0)
        pool.holders = (old + new).map { shard in
            var holder = ShardPool.Holder(
                shard: shard, state: .held, home: NodeID(high: 1, low: 1), since: time, lastBeat: time,
                endsAt: time,
                freeAt: time)
            (holder.isFormer, holder.shardState) =
                old.contains(shard) ? (true, .connected) : (false, newState)
            return holder
        }
        return GuildPlace.locate(.max, in: pool, covered: covered)?.0
    }

    @Test("It stays with its former shard until the new one runs")
    func running() {
        #expect(shard(from: 2, to: 4, old: [1], new: [0, 2]) == 1)
        #expect(shard(from: 2, to: 4, old: [1], new: [3], newState: .starting) == 1)
        #expect(shard(from: 2, to: 4, new: [1, 3]) == 3)
        #expect(shard(from: 4, to: 2, old: [1, 3]) == 3)
        #expect(shard(from: 4, to: 2, new: [1]) == 1)
    }

    @Test("A running shard of the other count does not hide that its own is dark")
    func dark() {
        #expect(shard(from: 2, to: 4, new: [1]) == 3)
        #expect(shard(from: 4, to: 2, old: [1]) == 3)
        #expect(shard(from: 2, to: 4, covered: [0, 1]) == 1)
        #expect(shard(from: 2, to: 4, covered: [0, 1, 3]) == 3)
    }
}
