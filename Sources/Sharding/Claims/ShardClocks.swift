import GossipCore

/// When each shard of a cluster was last proven connected. Starts, grants and moves do not reset that.
struct ShardClocks: Sendable {
    /// Before the first proof, the time counts from the first beat. Under another count, a shard has other guilds.
    private var clocks: [Int: (since: Instant, generation: UInt8)] = [:]
    /// The shards that a live resize has brought. It stops no process, so their guilds go dark only by a fault.
    private var owed: Set<Int> = []
    private var released: Set<Int> = []

    /// If the program does not report, its beats are all the proof there is.
    mutating func onBeat(_ report: SessionReport, of session: SessionID, at now: Instant) {

        if report.gateway ?? .connected == .connected { clocks[session.shard] = nil }
        start(session, at: now)
    }

    /// Starts the clock of a shard, unless it runs.
    mutating func start(_ session: SessionID, at now: Instant) {
        if darkSince(session) == nil { clocks[session.shard] = (now, session.generation) }
    }

    /// An operator's restart of a connected shard begins anew, as a first start does.
    mutating func onRelease(of shard: Int) { released.insert(shard) }

    mutating func onResize(_ record: PoolRecord) {
        clocks = clocks.filter { $0.value.generation != record.generation }
        owed = Set(0..<(record.phase.isLive ? record.size?.shards ?? 0 : 0))
    }

    /// - Returns: since when the guilds of a new lease have been dark; nil if no fault has caused that.
    mutating func onGrant(of session: SessionID, at now: Instant) -> Instant? {
        guard released.remove(session.shard) == nil else {
            clocks[session.shard] = nil
            return nil
        }
        return darkSince(session) ?? (owed.contains(session.shard) ? now : nil)
    }

    /// - Returns: nil if no process has had the shard before this session.
    func darkSince(_ session: SessionID) -> Instant? {
        clocks[session.shard].flatMap { $0.generation == session.generation ? $0.since : nil }
    }

}
