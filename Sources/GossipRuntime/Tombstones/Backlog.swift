import GossipCore

/// The retired writes that this member knows of, and the ledger lacks. Each goes to the disk in the same commit as the
/// write that retired it.
///
/// The rows are entries without a writer or a signature. The node of every release ignores those, so they are never gossiped.
struct Backlog: Sendable {
    private static let space = Keyspace(rawValue: 66)
    private static let completeKey = EntryKey(space: space, bytes: [])

    private(set) var ranges: Set<StampSet.Range>
    /// False if writes may have been replaced without a record, as releases before 0.6.0 do it.
    private(set) var isComplete: Bool

    init(_ restored: Restored) {
        let keys = restored.entries.map(\.key).filter { $0.space == Self.space }
        ranges = Set(keys.flatMap { Ledger.ranges(in: $0.bytes) })
        isComplete = keys.contains(Self.completeKey)
    }

    mutating func add(_ range: StampSet.Range, into outbox: inout Outbox) {
        guard range.last <= StampSet.ticksMax, ranges.insert(range).inserted else { return }
        outbox.store(Self.row(Self.key(of: range)))
    }

    mutating func subtract(_ published: StampSet, into outbox: inout Outbox) {
        for range in ranges.filter({ !published.lacks($0) }) {
            ranges.remove(range)
            outbox.store(.removeEntry(Self.key(of: range)))
        }
    }

    mutating func setComplete(_ isComplete: Bool, into outbox: inout Outbox) {
        guard exchange(&self.isComplete, with: isComplete) != isComplete else { return }
        outbox.store(isComplete ? Self.row(Self.completeKey) : .removeEntry(Self.completeKey))
    }

    private static func key(of range: StampSet.Range) -> EntryKey {
        EntryKey(space: space, bytes: Ledger.payloads(of: StampSet([range]))[0])
    }

    private static func row(_ key: EntryKey) -> PersistRequest.Change {
        .entry(Entry(key: key, stamp: Stamp(ticks: 0, writer: NodeID(high: 0, low: 0)), payload: []))
    }
}
