import GossipCore

/// When each shard of a cluster was last proven connected. Starts, grants and moves do not reset that.
struct ShardClocks: Sendable {
    /// Before the first proof, the time counts from the first beat. Under another count, a shard has other guilds.
    private var clocks: [Int: (since: Instant, generation: UInt8)] = [:]
    /// The shards whose programs have reported a connection.
    private var proven: Set<Int> = []

    /// - Parameter state: nil if the program does not report, so that its beats are all the proof there is.
    mutating func onBeat(_ state: GatewayState?, of session: SessionID, at now: Instant) {
        if state == .connected { proven.insert(session.shard) }
        if state == nil || state == .connected || darkSince(session) == nil {
            clocks[session.shard] = (now, session.generation)
        }
    }

    /// An operator's restart begins anew, as a first start does.
    mutating func onRelease(of shard: Int) { clocks[shard] = nil }

    mutating func onResize(to generation: UInt8) {
        clocks = clocks.filter { $0.value.generation != generation }
    }

    /// - Returns: nil if no process has had the shard before this session.
    func darkSince(_ session: SessionID) -> Instant? {
        clocks[session.shard].flatMap { $0.generation == session.generation ? $0.since : nil }
    }

    func wasProven(_ shard: Int) -> Bool { proven.contains(shard) }
}
