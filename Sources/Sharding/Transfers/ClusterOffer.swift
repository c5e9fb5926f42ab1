import GossipCore

/// A process that has lost its grant, and is still connected, asks for its cluster back (docs/concepts/repairs.md).
package struct ClusterOffer: Hashable, Sendable {
    /// One of the sessions that it had. They stay ended, so that no late message about them can end the new grant.
    let former: SessionID
    /// Ascending.
    let shards: [Int]
    /// The size of the pool under which it has identified.
    let count: Int
    /// On how many of them it could answer.
    let connected: Int
    /// The seconds since its start, if that is still under way; otherwise zero.
    package var startingFor = 0

    package init(former: SessionID, shards: [Int], of count: Int, connected: Int) {
        (self.former, self.shards, self.count, self.connected) = (former, shards, count, connected)
    }
}

/// What other processes have had since the process of an offer lost its grant.
package struct Absence: Hashable, Sendable {
    /// For each of its shards, the events of so many milliseconds; nil if nobody else has identified it.
    package var ages: [UInt32?]
    /// The time at which the last of them has yielded, in Discord's milliseconds; zero without one.
    package var endedAt: UInt64 = 0
}

/// `session 16 | shards: count, then each, varint | pool's size, connected, starting for varint`
extension ClusterOffer {
    func write(to writer: inout PayloadWriter) {
        writer.session(former)
        writer.shards(shards)
        for number in [count, connected, startingFor] { writer.varint(UInt64(number)) }
    }

    init?(from reader: inout PayloadReader) {
        guard let former = reader.session(), let shards = reader.shards(max: ClusterClaim.shardsMax),
            let count = reader.varint(max: UInt64(PoolSize.shardsMax)), shards.last ?? .max < count,
            shards == Set(shards).sorted(), let connected = reader.varint(max: UInt64(shards.count))
        else { return nil }
        self.init(former: former, shards: shards, of: Int(count), connected: Int(connected))
        startingFor = Int(reader.varint(max: UInt64(UInt32.max)) ?? 0)
    }
}

/// `ages: count, then each plus 1, or 0, varint | ended varint`
extension Absence {
    func write(to writer: inout PayloadWriter) {
        writer.list(ages) { $0.varint($1.map { UInt64($0) + 1 } ?? 0) }
        writer.varint(endedAt)
    }

    init?(from reader: inout PayloadReader) {
        guard let ages = reader.list(max: ClusterClaim.shardsMax, { $0.varint(max: 1 << 32) }),
            let end = reader.varint()
        else { return nil }
        self.init(ages: ages.map { $0 == 0 ? nil : UInt32($0 - 1) }, endedAt: end)
    }
}
