/// How many shards a pool has, and during a resize how many it had before.
///
/// Discord sends the events of a guild to the shard `guild % count`. So shards of two counts share guilds if
/// they are equal modulo the greatest common divisor of the counts. These shards are a *group*: when 4 shards
/// become 8, shard 1 of 4 shares its guilds with shards 1 and 5 of 8.
package struct ShardCounts: Hashable, Sendable {
    package let current: Int
    /// nil without a resize.
    package let former: Int?
    /// Of the sessions that were granted under the current count.
    let generation: UInt8
    /// Never 0, also without shards.
    let groups: Int

    package init(current: Int, former: Int? = nil, generation: UInt8 = 0) {
        self.current = current
        self.former = former
        self.generation = generation
        var (one, other) = (current, former ?? current)
        while other != 0 { (one, other) = (other, one % other) }
        groups = max(one, 1)
    }

    /// Whether a shard of the current count has guilds from several former ones.
    package var isUneven: Bool { groups < former ?? 0 }

    /// The shards of the current count that share guilds with one of the former count.
    package func successors(of shard: Int) -> StrideTo<Int> { shards(of: shard % groups, below: current) }

    func isFormer(_ session: SessionID) -> Bool { former != nil && session.generation != generation }

    /// The count of shards under which a session was granted.
    package func count(of session: SessionID) -> Int { isFormer(session) ? former ?? current : current }

    /// The shards of a group that a pool of this size has.
    func shards(of group: Int, below count: Int) -> StrideTo<Int> {
        stride(from: group, to: count, by: groups)
    }

    /// The places of a group in the table of leases, under both counts.
    func places(of group: Int) -> StrideTo<Int> { shards(of: group, below: max(current, former ?? 0)) }

    /// How many bots a group needs under the current count.
    func size(of group: Int) -> Int { (current - group + groups - 1) / groups }
}
