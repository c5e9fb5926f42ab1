package import GossipCore

/// The identifies of a day.
package struct IdentifyBudget: Hashable, Sendable {
    package var total: UInt64
    package var left: UInt64
    /// When there are more.
    package var resetAt: WallTime

    package init(total: UInt64, left: UInt64, resetAt: WallTime) {
        self.total = total
        self.left = left
        self.resetAt = resetAt
    }

    /// Those that an operator's action may count on. The reserve is for bots that reconnect, and a change of coordinator loses
    /// a batch.
    package var available: Int {
        max(Int(clamping: left) - Int(IdentifyPacer.reserve) - IdentifyPacer.batch, 0)
    }
}

/// What a coordinator has found out about its pool as a whole. It is the tail of the pool's row.
package struct PoolHealth: Hashable, Sendable {
    /// A shard in a crash loop, and the node of its last identify.
    package struct Loop: Hashable, Sendable {
        package var shard: Int
        package var node: NodeID
    }

    /// A node at which spares wait.
    package struct SparePlace: Hashable, Sendable {
        package var node: NodeID
        package var count: Int
        /// How many of them can stand by.
        package var room = 0
    }

    package var assumedBudget: IdentifyBudget?
    package var fatalCode: CloseCode?
    package var isMassFailure = false
    /// A node whose bot token Discord refuses.
    package var refusedToken: NodeID?
    package var stall: ResizeStall?
    /// The first `loopsMax`.
    package var loops: [Loop] = []
    package var spares = 0
    /// Those beyond `sparePlacesMax` travel in rows of their own. A coordinator below feature level 3 names none.
    package var sparePlaces: [SparePlace] = []
    /// A coordinator below feature level 3 has none.
    package var guilds: GuildTotal?
    package var standbys = StandbySummary()
    /// `GrowthTrial.hasFailed`.
    package var hasGrownInVain = false
    /// `RestShares.isExhausted`.
    package var isAtRestLimit = false

    static let loopsMax = 8
    /// With 8 loops, the longest row stays below 800 bytes.
    static let sparePlacesMax = 16
}

extension PoolHealth {
    package static let unknown = PoolHealth()
}

/// The fields in their order. Each optional one begins with a byte 0 or 1, and the loops with their count. The places of
/// spares, the guilds, and the standbys with the room at each place are left out if nothing follows. The byte after the guilds
/// is 2 if there is no total.
extension PoolHealth {
    func write(to writer: inout PayloadWriter) {
        writer.optional(assumedBudget) { writer, budget in
            for number in [budget.total, budget.left, budget.resetAt.milliseconds] { writer.varint(number) }
        }
        writer.optional(fatalCode) { $0.varint(UInt64($1.number)) }
        writer.byte(isMassFailure ? 1 : 0)
        writer.optional(refusedToken) { $0.node($1) }
        writer.optional(stall) { writer, stall in
            writer.byte(stall.cause.rawValue)
            writer.varint(UInt64(stall.shard))
        }
        writer.byte(UInt8(loops.count))
        for loop in loops {
            writer.varint(UInt64(loop.shard))
            writer.node(loop.node)
        }
        writer.varint(UInt64(spares))
        let hasStandbys = standbys != StandbySummary() || hasGrownInVain || isAtRestLimit
        guard !sparePlaces.isEmpty || guilds != nil || hasStandbys else { return }
        writer.byte(UInt8(sparePlaces.count))
        for place in sparePlaces {
            writer.node(place.node)
            writer.varint(UInt64(place.count))
        }
        guard guilds != nil || hasStandbys else { return }
        writer.varint(guilds?.guilds ?? 0)
        writer.byte(guilds.map { $0.isComplete ? 1 : 0 } ?? 2)
        guard hasStandbys else { return }
        standbys.write(to: &writer)
        for place in sparePlaces { writer.varint(UInt64(place.room)) }
        // With flag 2, no hosts precede the node.
        let lacksHosts = standbys.hosts == nil && standbys.unsignedAt != nil
        var flags: UInt8 = (standbys.isRoomComing ? 1 : 0) | (lacksHosts ? 2 : 0) | (hasGrownInVain ? 4 : 0)
        if isAtRestLimit { flags |= 8 }
        if flags != 0 || standbys.hosts != nil { writer.byte(flags) }
        standbys.hosts?.write(to: &writer)
        if let node = standbys.unsignedAt { writer.node(node) }
    }

    init(from reader: inout PayloadReader) {
        if reader.flag() == true, let total = reader.varint(), let left = reader.varint(),
            let reset = reader.varint()
        {
            assumedBudget = IdentifyBudget(total: total, left: left, resetAt: WallTime(milliseconds: reset))
        }
        if reader.flag() == true { fatalCode = reader.varint().flatMap(CloseCode.init) }
        isMassFailure = reader.flag() == true
        if reader.flag() == true { refusedToken = reader.node() }
        if reader.flag() == true, let cause = reader.byte(), let shard = reader.varint() {
            stall = ResizeStall.Cause(rawValue: cause).map { ResizeStall(cause: $0, shard: Int(shard)) }
        }
        for _ in 0..<(reader.byte() ?? 0) {
            guard let shard = reader.varint(), let node = reader.node() else { return }
            loops.append(Loop(shard: Int(shard), node: node))
        }
        spares = Int(reader.varint() ?? 0)
        for _ in 0..<(reader.byte() ?? 0) {
            guard let node = reader.node(), let count = reader.varint() else { return }
            sparePlaces.append(SparePlace(node: node, count: Int(count)))
        }
        if let total = reader.varint(), let state = reader.byte(), state < 2 {
            guilds = GuildTotal(guilds: total, isComplete: state == 1)
        }
        standbys = StandbySummary(from: &reader)
        for place in sparePlaces.indices { sparePlaces[place].room = Int(reader.varint() ?? 0) }
        let flags = reader.byte() ?? 0
        (standbys.isRoomComing, standbys.hosts) = (
            flags & 1 != 0, flags & 2 == 0 ? HostRoom(from: &reader) : nil
        )
        (standbys.unsignedAt, hasGrownInVain) = (reader.node(), flags & 4 != 0)
        isAtRestLimit = flags & 8 != 0
    }
}
