package import GossipCore
import Membership
import Sharding

/// The outages and timelines of one pool, as a logbook has them.
package struct PoolHistory: Sendable {
    package struct Outage: Sendable {
        package enum State: String, Sendable {
            case ongoing, over
            /// Observation stopped at `end`, before the shard was back.
            case cutOff = "end unknown"
        }

        /// Its `end` is set.
        package var record: HistoryRecord
        package var state: State
        /// The position of its last change.
        package var position: UInt64
    }

    /// A time in which a shard was not known to be connected.
    package struct Stretch: Hashable, Sendable {
        /// `.outage`, `.held` or `.unknown`.
        package var kind: HistoryRecord.Kind
        package var time: Range<UInt64>
        package var cause = ""
    }

    private var watches: [HistoryRecord] = []
    /// By shard, ascending. All have an end.
    private var spans: [Int: [Outage]] = [:]
    private let horizon: WallTime
    /// The present number of shards, or the larger one during a resize.
    package let shardCount: Int

    /// A watch that was extended so recently is still going on: the news of it takes some seconds.
    private static let liveMilliseconds: UInt64 = 6_000
    /// A change of coordinator interrupts observation for less than this.
    private static let handoverMilliseconds: UInt64 = 20_000

    /// The applications that were observed, the default one first.
    package static func applications(in book: Logbook) -> [String] {
        let names = Set(book.entries().lazy.filter { $0.record.kind == .watch }.map(\.record.application))
        return names.sorted {
            ($0 == ShardApplication.defaultName ? "" : $0) < ($1 == ShardApplication.defaultName ? "" : $1)
        }
    }

    package init(_ application: String, in book: Logbook, at now: WallTime) {
        horizon = book.horizon
        let entries = book.entries().lazy.filter { $0.record.application == application }
        let observed = Array(entries.filter { $0.record.kind == .watch }.map(\.record))
        // The one that changed last. After a clock was set back, it is not the one with the latest start.
        let live = observed.last.flatMap { now.age(of: $0.lastAt) <= Self.liveMilliseconds ? $0 : nil }
        shardCount = observed.last?.shard ?? 0
        watches = observed.sorted { $0.start < $1.start }
        if let live, let place = watches.firstIndex(of: live) { watches[place].end = max(now, live.lastAt) }
        let ends = Dictionary(watches.map { ($0.id, $0.lastAt) }) { $1 }
        for entry in entries where entry.record.isSpan {
            guard let shard = entry.record.shard, let end = ends[entry.record.watch] else { continue }
            var span = Outage(record: entry.record, state: .over, position: entry.position)
            if span.record.end == nil {
                span.record.end = max(end, span.record.start)
                span.state = span.record.watch == live?.id ? .ongoing : .cutOff
            }
            spans[shard, default: []].append(span)
        }
        spans = spans.mapValues { $0.sorted { $0.record.start < $1.record.start } }
    }

    package var outages: [Outage] {
        let takeovers = takeovers
        return spans.values.flatMap { Self.joined($0.filter { $0.record.kind == .outage }, takeovers) }
    }

    /// `outages`, and the times without a coordinator that ended with the start of a node, for each shard that did not run
    /// through them. Nobody saw when it stopped, so timelines show these times as unknown.
    package func outages(withGapsOf book: Logbook) -> [Outage] {
        guard var former = watches.first else { return [] }
        let starts = book.entries().filter { $0.record.what == HistoryChange.started.rawValue }.map(
            \.record.start)
        let grants = book.entries().filter {
            $0.record.kind == .shard && $0.record.application == former.application
        }
        var outages = outages
        let endedInStop = Set(
            spans.values.joined().filter { $0.record.isOfStop && $0.state == .cutOff }.map(\.record.watch))
        for watch in watches.dropFirst() {
            defer { if watch.lastAt > former.lastAt { former = watch } }
            guard watch.start.age(of: former.lastAt) > Self.handoverMilliseconds,
                !endedInStop.contains(former.id),
                let start = starts.filter((former.lastAt...watch.start).contains).min()
            else { continue }
            var dark: Set<Int?> = []
            for index in outages.indices where outages[index].record.start == watch.start {
                dark.insert(outages[index].record.shard)
                outages[index].record.start = former.lastAt
                outages[index].record.what = OutageCause.noNode.rawValue
            }
            outages += crashLoops(before: watch, since: former.lastAt, in: book).filter {
                dark.insert($0.record.shard).inserted
            }
            // A quick bot is connected before the first look, and only its new session tells.
            for grant in grants
            where start...watch.start ~= grant.record.start && dark.insert(grant.record.shard).inserted {
                var record = HistoryRecord(
                    .outage, key: "before \(grant.record.id)", at: former.lastAt, OutageCause.noNode.rawValue)
                (record.application, record.shard, record.end) = (
                    watch.application, grant.record.shard, watch.start
                )
                outages.append(Outage(record: record, state: .over, position: grant.position))
            }
        }
        return outages
    }

    /// A host that fails open restarts its program on the same session. So the new coordinator finds the shard held, and only
    /// the cluster's events tell that it has been down since its failure.
    private func crashLoops(before watch: HistoryRecord, since: WallTime, in book: Logbook) -> [Outage] {
        let events = book.entries().map(\.record).filter { $0.kind == .cluster && $0.start >= since }
        let byCluster = Dictionary(grouping: events, by: \.cluster)
        return spans.values.compactMap { spans in
            guard var span = spans.first(where: { $0.record.watch == watch.id }), span.record.kind == .held
            else { return nil }
            let own = byCluster[span.record.cluster] ?? []
            func first(_ change: HistoryChange) -> WallTime? {
                own.filter { $0.what == change.rawValue }.map(\.start).min()
            }
            guard let failed = first(.failed), failed <= watch.start, let down = first(.down),
                down <= span.record.start, first(.up).map({ $0 > span.record.start }) ?? true
            else { return nil }
            if let up = first(.up), up < span.record.lastAt { (span.record.end, span.state) = (up, .over) }
            (span.record.kind, span.record.start, span.record.what) = (
                .outage, failed, OutageCause.noNode.rawValue
            )
            return span
        }
    }

    /// For each watch that closely followed another: its start, and the end of that other one.
    private var takeovers: [UInt64: (start: WallTime, formerEnd: WallTime)] {
        let close = zip(watches, watches.dropFirst()).filter {
            $1.start.age(of: $0.lastAt) <= Self.handoverMilliseconds
        }
        return Dictionary(close.map { ($1.id, ($1.start, min($0.lastAt, $1.start))) }) { $1 }
    }

    /// Joins the parts of outages that lasted through several watches.
    private static func joined(
        _ parts: [Outage], _ takeovers: [UInt64: (start: WallTime, formerEnd: WallTime)]
    ) -> [Outage] {
        var outages: [Outage] = []
        for var part in parts {
            guard let takeover = takeovers[part.record.watch], takeover.start == part.record.start else {
                outages.append(part)
                continue
            }
            // The shard was last seen connected then. Its bot may have died with the former coordinator.
            part.record.start = takeover.formerEnd
            if let first = outages.last, first.state == .cutOff, first.record.lastAt >= takeover.formerEnd {
                outages.removeLast()
                let causes = (
                    OutageCause(rawValue: first.record.what), OutageCause(rawValue: part.record.what)
                )
                var whole = first.record
                if let former = causes.0, causes.1?.explainsMore(than: former) == true { whole = part.record }
                (whole.id, whole.start, whole.end) = (first.record.id, first.record.start, part.record.end)
                (part.record, part.position) = (whole, max(first.position, part.position))
            }
            outages.append(part)
        }
        return outages
    }

    /// The stretches of a shard within a window of milliseconds, ascending. For the rest of it, the shard was connected.
    package func timeline(of shard: Int, in window: Range<UInt64>) -> [Stretch] {
        var stretches = (spans[shard] ?? []).map { span in
            let cause = span.record.kind == .outage || span.record.isOfStop ? span.record.what : ""
            return Stretch(
                kind: span.record.kind,
                time: span.record.start.milliseconds..<span.record.lastAt.milliseconds, cause: cause)
        }
        var observedUntil: UInt64 = 0
        for watch in watches where shard < watch.shard ?? 0 && watch.lastAt > horizon {
            let start = max(watch.start, horizon).milliseconds
            if observedUntil < start {
                stretches.append(Stretch(kind: .unknown, time: observedUntil..<start))
            }
            observedUntil = max(observedUntil, watch.lastAt.milliseconds)
        }
        stretches.append(Stretch(kind: .unknown, time: observedUntil..<UInt64.max))
        var timeline: [Stretch] = []
        for var stretch in stretches.sorted(by: { $0.time.lowerBound < $1.time.lowerBound }) {
            stretch.time = stretch.time.clamped(
                to: (timeline.last?.time.upperBound ?? window.lowerBound)..<window.upperBound)
            guard !stretch.time.isEmpty else { continue }
            if let last = timeline.last, last.time.upperBound == stretch.time.lowerBound,
                last.kind == stretch.kind,
                last.cause == stretch.cause
            {
                stretch.time = timeline.removeLast().time.lowerBound..<stretch.time.upperBound
            }
            timeline.append(stretch)
        }
        return timeline
    }
}

/// How the time of one or more shards divides, in milliseconds.
package struct Availability: Hashable, Sendable {
    package private(set) var total: UInt64 = 0
    package private(set) var down: UInt64 = 0
    package private(set) var held: UInt64 = 0
    package private(set) var unknown: UInt64 = 0

    package init() {}

    package mutating func add(_ timeline: [PoolHistory.Stretch], in window: Range<UInt64>) {
        total += window.upperBound - window.lowerBound
        for stretch in timeline {
            let time = stretch.time.clamped(to: window)
            let length = time.upperBound - time.lowerBound
            switch stretch.kind {
            case .outage: down += length
            case .held: held += length
            default: unknown += length
            }
        }
    }

    package var connected: UInt64 { total - unknown - down - held }

    /// The share of the observed time without an outage; nil if none was observed.
    package var share: Double? { total > unknown ? Double(connected + held) / Double(total - unknown) : nil }
}
