package import GossipCore

/// What a standby says of itself in each beat. That is all a new coordinator needs to take it on (docs/operating/deploying.md).
package struct StandbyReport: Hashable, Sendable {
    /// The number of shards under which it has identified.
    package var shards: Int
    /// As in its `/connect`.
    package var instance: UInt64 = 0
    package var cluster: UInt64 = 0
    package var wantsShortLease = false

    package init(shards: Int) { self.shards = shards }
}

/// An operator's wish that standbys take over from one process.
package struct StandbyOrder: Hashable, Sendable {
    /// All but `move` need `Feature.canaries`.
    package enum Purpose: UInt8, Sendable {
        case move
        /// After the switch, the holder stays in reserve.
        case canary
        /// These three are about the reserve of a canary, and start no process.
        case keepReserve, recallReserve, dismissReserve
    }

    /// Tells it from former orders, whose standbys may have failed.
    package var serial: UInt32
    /// Where the standbys are to run.
    package var node: NodeID
    package var purpose = Purpose.move
    /// In a deploy, the standby must start under this generation or a later one.
    package var generation = 0

    package init(serial: UInt32, node: NodeID) { (self.serial, self.node) = (serial, node) }
}

/// The standbys of a pool, as its coordinator tells other nodes. All counts are of shards.
package struct StandbySummary: Hashable, Sendable {
    /// A standby has ended before the switch.
    package struct Failure: Hashable, Sendable {
        package var shard: Int
        package var node: NodeID
        /// Of its order; zero in a resize.
        package var serial: UInt32
    }

    package var count = 0
    package var ready = 0
    /// The guilds that standbys and running bots have not loaded yet.
    package var loadingGuilds = 0
    /// How many shards the free places could stand by for.
    package var room = 0
    /// Whether more places come when the pool grows.
    package var isRoomElastic = false
    /// Whether a process is ending, and then frees room. This and `hosts` end the pool's row.
    package var isRoomComing = false
    package var hosts: HostRoom?
    package var failure: Failure?
    /// Under `witness`, a node with a bot that could take over without a sign.
    package var unsignedAt: NodeID?

    package init() {}

    /// Whether a live resize would find places for its standbys. The first process keeps its own until they are ready.
    package func hasRoom(toGrowBy shards: Int, largestProcess: Int) -> Bool {
        hosts?.free ?? (isRoomElastic ? .max : room) >= shards + largestProcess
    }
}

/// `serial 4 | node 16 | purpose 1 | generation varint`. The last two are left out if both are zero.
extension StandbyOrder {
    func write(to writer: inout PayloadWriter) {
        writer.word32(serial)
        writer.node(node)
        guard purpose != .move || generation > 0 else { return }
        writer.byte(purpose.rawValue)
        writer.varint(UInt64(generation))
    }

    init?(from reader: inout PayloadReader) {
        guard let serial = reader.word32(), let node = reader.node(),
            let purpose = Purpose(rawValue: reader.byte() ?? 0)
        else { return nil }
        self.init(serial: serial, node: node)
        (self.purpose, generation) = (purpose, Int(reader.varint(max: UInt64(UInt32.max)) ?? 0))
    }
}

/// `shards varint | instance 8 | cluster 8 | short lease 1`
extension StandbyReport {
    func write(to writer: inout PayloadWriter) {
        writer.varint(UInt64(shards))
        writer.word64(instance)
        writer.word64(cluster)
        writer.byte(wantsShortLease ? 1 : 0)
    }

    init?(from reader: inout PayloadReader) {
        guard let shards = reader.varint(max: UInt64(PoolSize.shardsMax)), let instance = reader.word64(),
            let cluster = reader.word64(), let isShort = reader.flag()
        else { return nil }
        self.init(shards: Int(shards))
        (self.instance, self.cluster, wantsShortLease) = (instance, cluster, isShort)
    }
}

/// `count, ready, loading, room varint | elastic 1 | failure: there 1, then shard varint, node 16, serial 4`
extension StandbySummary {
    func write(to writer: inout PayloadWriter) {
        for number in [count, ready, loadingGuilds, room] { writer.varint(UInt64(number)) }
        writer.byte(isRoomElastic ? 1 : 0)
        writer.optional(failure) { writer, failure in
            writer.varint(UInt64(failure.shard))
            writer.node(failure.node)
            writer.word32(failure.serial)
        }
    }

    init(from reader: inout PayloadReader) {
        self.init()
        for field in [\Self.count, \.ready, \.loadingGuilds, \.room] {
            self[keyPath: field] = Int(reader.varint(max: UInt64(UInt32.max)) ?? 0)
        }
        isRoomElastic = reader.flag() == true
        if reader.flag() == true, let shard = reader.varint(), let node = reader.node(),
            let serial = reader.word32()
        {
            failure = Failure(shard: Int(shard), node: node, serial: serial)
        }
    }
}
