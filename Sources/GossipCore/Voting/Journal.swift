import DequeModule

/// Holds back packets and events until the votes behind them are on the disk. Every write has a sequence
/// number, and every answer waits for all writes before it. The number is also on the disk and in each vote.
/// By it, peers notice a disk that went back in time (docs/internals/voting.md, Disks).
struct Journal: Sendable {
    /// The sequence number of the last write.
    private(set) var sequence: UInt64
    private var durable: UInt64
    private var held: Deque<(sequence: UInt64, item: Held)> = []

    /// The write that is being timed, and since when.
    private var timed: (sequence: UInt64, since: Instant)?
    private var latency = Latency()

    /// Something that waits for the disk.
    enum Held: Sendable {
        case packet(VotingOutbox.Packet)
        case event(VotingEvent)
    }

    /// - Parameter sequence: the number of the last write that is on the disk.
    init(sequence: UInt64) {
        self.sequence = sequence
        durable = sequence
    }

    mutating func write(_ rows: [VotingRow], into outbox: inout VotingOutbox) {
        sequence += 1
        outbox.writes.append(
            VotingWrite(rows: rows + [VotingRows.sequence(sequence)], sequence: sequence))
    }

    /// - Returns: whether it may leave at once. Otherwise the journal keeps it.
    mutating func release(_ item: Held) -> Bool {
        if sequence <= durable { return true }
        if held.count < Limits.heldAnswersMax { held.append((sequence, item)) }
        return false
    }

    /// Times the writes. Call it at the end of each step.
    mutating func measure(at now: Instant) {
        if let timed, timed.sequence <= durable {
            latency.onDone(since: timed.since, at: now)
            self.timed = nil
        }
        if timed == nil, sequence > durable { timed = (sequence, now) }
    }

    /// How long a write takes, by the last ones and the one under way.
    func writeTime(at now: Instant) -> Instant.Span {
        max(latency.estimate(at: now), timed.map { now - $0.since } ?? .zero)
    }

    func answersHeld(upTo sequence: UInt64) -> Int { held.count { $0.sequence <= sequence } }

    /// A write is on the disk.
    /// - Returns: what waited for it.
    mutating func persisted(_ sequence: UInt64) -> [Held] {
        durable = max(durable, min(sequence, self.sequence))
        var released: [Held] = []
        while let first = held.first, first.sequence <= durable {
            released.append(first.item)
            held.removeFirst()
        }
        return released
    }
}
