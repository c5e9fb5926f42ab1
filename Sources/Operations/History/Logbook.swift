package import GossipCore
import Membership

/// One node's copy of the history, in the order in which it learned the records.
///
/// Each new or changed record gets a higher *position*, so a reader needs only one number to ask for what it lacks. Positions
/// follow the clock. So they also rise after a crash or a restore, which lose the newest ones.
package struct Logbook: Sendable {
    package struct Entry: Sendable {
        package var position: UInt64
        package var record: HistoryRecord
        fileprivate var isReplaced = false

        package init(position: UInt64, record: HistoryRecord) {
            (self.position, self.record) = (position, record)
        }
    }

    /// 30 daily deploys of 2,000 shards make 180,000. A record takes about 80 bytes on disk, and 180 in memory.
    package static let recordsMax = 250_000
    package static let keptMilliseconds = 31 * HistoryRecord.dayMilliseconds

    private var entries: [Entry] = []
    private var places: [UInt64: Int] = [:]
    private let capacity: Int
    package private(set) var newest: UInt64 = 0
    /// The start of the latest record.
    private var latest: WallTime
    /// All records that ended by then were dropped.
    package private(set) var droppedUntil = WallTime(milliseconds: 0)

    /// - Parameter stored: ascending by position.
    package init(_ stored: [Entry] = [], capacity: Int = Logbook.recordsMax) {
        self.capacity = capacity
        latest = stored.lazy.map(\.record.start).max() ?? WallTime(milliseconds: 0)
        keep(stored)
        newest = stored.last?.position ?? 0
    }

    package var count: Int { places.count }

    subscript(id: UInt64) -> HistoryRecord? { places[id].map { entries[$0].record } }

    /// The history is complete only from this time on.
    var horizon: WallTime { self[Self.horizon(at: droppedUntil).id]?.start ?? WallTime(milliseconds: 0) }

    package func entries(after position: UInt64 = 0) -> some Collection<Entry> {
        entries[entries.position { $0.position <= position }...].lazy.filter { !$0.isReplaced }
    }

    mutating func merge(_ record: HistoryRecord, at now: WallTime) {
        let monthAgo = now.earlier(by: Self.keptMilliseconds)
        // One wrong clock must not hide the history, whether it is the record's or this node's.
        let isPossible =
            record.kind == .horizon
            ? record.start <= now
            : record.start.earlier(by: HistoryRecord.dayMilliseconds) <= max(now, latest)
        guard isPossible, record.lastAt > max(min(droppedUntil, monthAgo), horizon) else { return }
        if let place = places[record.id] {
            let known = entries[place].record
            // An observer whose clock is years behind is not the earlier one.
            guard record.replaces(known), record.revision > known.revision || record.lastAt > monthAgo else {
                return
            }
            entries[place].isReplaced = true
        }
        latest = max(latest, record.start)
        newest = max(newest + 1, min(now.milliseconds, 1 << 42) << 10)
        places[record.id] = entries.count
        entries.append(Entry(position: newest, record: record))
        if count > capacity {
            makeRoom(at: now)
        } else if entries.count > count + max(count / 4, 64) {
            keep(entries.filter { !$0.isReplaced })
        }
    }

    /// Drops the records that are older than a month. A time without records counts as one day at most, because the clock may
    /// have jumped over it. So a clock that is years ahead costs only the day that is kept beyond the promised 30.
    mutating func expire(at now: WallTime) {
        var (later, age) = (now, UInt64(0))
        for time in entries(after: 0).map(\.record.lastAt).filter({ $0 <= now }).sorted(by: >) {
            age += min(later.age(of: time), HistoryRecord.dayMilliseconds)
            if age >= Self.keptMilliseconds { return drop(until: time) }
            later = time
        }
    }

    /// Drops the oldest tenth.
    private mutating func makeRoom(at now: WallTime) {
        let last = entries(after: 0).map(\.record.lastAt).sorted()[capacity / 10]
        drop(until: last)
        merge(Self.horizon(at: min(last, now)), at: now)
    }

    private mutating func drop(until time: WallTime) {
        droppedUntil = time
        keep(entries.filter { !$0.isReplaced && $0.record.lastAt > time })
    }

    private mutating func keep(_ kept: [Entry]) {
        entries = kept
        places = Dictionary(kept.enumerated().map { ($1.record.id, $0) }) { _, last in last }
    }

    private static let firstHorizon = HistoryRecord(.horizon, key: "", at: WallTime(milliseconds: 0))

    private static func horizon(at time: WallTime) -> HistoryRecord {
        var record = firstHorizon
        (record.start, record.revision) = (time, time.milliseconds)
        // It outlives the records that it stands for.
        record.end = WallTime(milliseconds: time.milliseconds + keptMilliseconds)
        return record
    }
}
