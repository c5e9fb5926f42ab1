package import Membership
import Sharding

/// Access to the rows of a pool by position (see `PoolAges`).
package struct PoolRows {
    private let holders: [ShardPool.Holder]
    private let size: Int
    /// For each shard of the pool the index of its holder.
    private var places: [Int?]
    /// The index of the first holder beyond the end of the pool.
    private var beyond: Int

    package init(_ pool: ShardPool) {
        holders = pool.holders
        size = pool.size?.shards ?? 0
        places = Array(repeating: nil, count: size)
        beyond = holders.count
        for (place, holder) in holders.enumerated() {
            if holder.shard >= size {
                beyond = place
                break
            }
            places[holder.shard] = place
        }
    }

    package var count: Int { size + holders.count - beyond }

    package func shard(_ row: Int) -> Int { row < size ? row : holders[beyond + row - size].shard }

    /// nil if the shard is free.
    package func holder(_ row: Int) -> ShardPool.Holder? {
        if row >= size { return holders[beyond + row - size] }
        return places[row].map { holders[$0] }
    }
}
