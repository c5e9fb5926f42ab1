import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations

@Suite("The logbook is bounded, and copied whole")
struct LogbookTests {
    private let day = HistoryRecord.dayMilliseconds
    private let start = WallTime(milliseconds: 1_800_000_000_000)

    private func later(_ milliseconds: UInt64) -> WallTime {
        WallTime(milliseconds: start.milliseconds + milliseconds)
    }

    private func event(_ number: Int, at time: WallTime) -> HistoryRecord {
        HistoryRecord(.node, key: "\(number)", at: time, "started")
    }

    @Test("Two observers make one event, with the earlier time")
    func observers() {
        var book = Logbook()
        for time in [later(500), start, later(900)] { book.merge(event(1, at: time), at: later(1_000)) }
        #expect(book.entries().map(\.record.start) == [start])
    }

    @Test("Records expire after a month and do not come back, and those of a wrong clock are refused")
    func age() {
        var book = Logbook()
        for number in 0..<40 {
            book.merge(event(number, at: later(UInt64(number) * day)), at: later(UInt64(number) * day))
        }
        book.expire(at: later(39 * day))
        book.merge(event(0, at: start), at: later(39 * day))
        book.merge(event(99, at: later(400 * day)), at: later(39 * day))
        #expect(book.count == 31)
    }

    @Test("A clock that is years ahead costs none of the last 30 days, and new records are kept afterwards")
    func clockAhead() {
        var book = Logbook()
        for number in 0...30 {
            book.merge(event(number, at: later(UInt64(number) * day)), at: later(30 * day))
        }
        for hour: UInt64 in 0..<3 {
            let wrong = later(3_000 * day + hour * 3_600_000)
            book.expire(at: wrong)
            book.merge(event(100 + Int(hour), at: wrong), at: wrong)
        }
        book.expire(at: later(30 * day + 1))
        book.merge(event(31, at: later(30 * day + 1)), at: later(30 * day + 1))
        #expect((1...31).allSatisfy { book[event($0, at: start).id] != nil })
    }

    @Test("A clock that is years behind neither redates an event, nor makes its node refuse new ones")
    func clockBehind() {
        var book = Logbook()
        let wrong = start.earlier(by: 3_000 * day)
        book.merge(event(1, at: start), at: start)
        book.merge(event(1, at: wrong), at: start)
        book.merge(event(2, at: later(1_000)), at: wrong)
        #expect(book.entries().map(\.record.start) == [start, later(1_000)])
    }

    @Test("A full logbook drops its oldest outages, and their time becomes unknown instead of available")
    func full() throws {
        var book = Logbook(capacity: 100)
        var watch = HistoryRecord(.watch, key: "", at: start)
        (watch.shard, watch.end) = (1, later(1_000_000))
        book.merge(watch, at: later(1_000_000))
        for number: UInt64 in 0..<500 {
            var outage = HistoryRecord(.outage, key: "\(number)", at: later(number * 2_000))
            (outage.shard, outage.watch, outage.end) = (0, watch.id, later(number * 2_000 + 1_000))
            book.merge(outage, at: later(1_000_000))
            try #require(book.count <= 100)
        }
        let window = start.milliseconds..<later(1_000_000).milliseconds
        var availability = Availability()
        availability.add(
            PoolHistory("", in: book, at: later(1_000_000)).timeline(of: 0, in: window), in: window)
        #expect(availability.unknown > 790_000 && abs((availability.share ?? 0) - 0.5) < 0.01)
    }

    @Test(
        "A copy is complete despite loss, reordering and a narrow path, and after its source has lost its file",
        .slow,
        arguments: 1...5 as ClosedRange<UInt64>, [false, true])
    func copy(seed: UInt64, isNarrow: Bool) {
        var random = SeededGenerator(seed: seed)
        let (one, other) = (NodeID(high: 0, low: 1), NodeID(high: 0, low: 2))
        var (source, reader, copy) = (HistorySync(cursors: [:]), HistorySync(cursors: [:]), Logbook())
        var now = Instant.zero + .seconds(100)
        for (round, time) in [later(day), start].enumerated() {
            var book = Logbook()
            for number in 0..<1_000 { book.merge(event(round * 1_000 + number, at: start), at: time) }
            for _ in 0..<2_000 where copy.count < (round + 1) * 1_000 {
                now = now + .milliseconds(500)
                var asks = reader.follow([one], isRead: true, at: now)
                while let ask = asks.popLast() {
                    var pages = source.receive(ask.bytes, from: other, &book, time: time, at: now)
                    #expect(pages.allSatisfy { $0.bytes.count <= Limits.messageBytesMax })
                    if isNarrow { pages.removeAll { $0.bytes.count >= 430 } }
                    if random.below(3) == 0 { pages.shuffle(using: &random) }
                    for page in pages where random.below(10) > 0 {
                        asks += reader.receive(page.bytes, from: one, &copy, time: time, at: now)
                    }
                }
            }
            #expect(copy.count == (round + 1) * 1_000 && reader.isComplete(isKeeper: false, at: now))
        }
    }

    @Test("A node that is a keeper only for a moment is not copied, unless somebody reads")
    func passingKeeper() {
        let (lasting, passing) = (NodeID(high: 0, low: 1), NodeID(high: 0, low: 2))
        var sync = HistorySync(cursors: [:])
        let asked = (0...4).flatMap { step in
            let keepers = step < 3 ? [lasting, passing] : [lasting]
            return sync.follow(keepers, isRead: false, at: .zero + .milliseconds(500 * step))
        }
        #expect(asked.map(\.to) == [lasting])
        #expect(sync.follow([passing], isRead: true, at: .zero + .seconds(3)).map(\.to) == [passing])
    }

    @Test("Pages are large, unless the question is repeated or comes from an earlier release")
    func pageSizes() {
        var (source, book) = (HistorySync(cursors: [:]), Logbook())
        for number in 0..<200 { book.merge(event(number, at: start), at: start) }
        func sizes(for reader: UInt64, readsPacks: Bool) -> [Int] {
            let ask = HistoryMessage.ask(after: 0, readsPacks: readsPacks).encoded
            return source.receive(ask, from: NodeID(high: 0, low: reader), &book, time: start, at: .zero).map(
                \.bytes.count)
        }
        let (first, repeated) = (sizes(for: 1, readsPacks: true), sizes(for: 1, readsPacks: true))
        #expect(!first.isEmpty && first.count <= (repeated.count + 1) / 2)
        #expect((repeated + sizes(for: 2, readsPacks: false)).allSatisfy { $0 < 430 })
    }

    @Test("The longest record fits a page, and no part of one is read as a record")
    func bytes() {
        var record = event(1, at: start)
        (record.end, record.shard, record.revision) = (later(day), PoolSize.shardsMax, 1 << 52)
        let long = String(repeating: "x", count: 64)
        (record.what, record.application, record.node, record.cluster, record.detail) = (
            long, long, long, long, long
        )
        #expect(
            record.encoded.count + 2 <= HistoryMessage.pageBytes
                && HistoryRecord(encoded: record.encoded + [7]) == record)
        #expect(
            record.encoded.indices.allSatisfy { HistoryRecord(encoded: Array(record.encoded[..<$0])) == nil })
    }
}
