import Testing

@testable import GossipCore

@Suite("INV-7: every merge is commutative, associative and idempotent")
struct MergeLawTests {
    /// Checks the three laws for `join` with items from `draw`. Two items are equal if `print` gives the same
    /// bytes.
    private func expectLattice<Item, Print: Equatable>(
        of draw: () -> Item, join: (Item, Item) -> Item, print: (Item) -> Print
    ) {
        for _ in 0..<20_000 {
            let (one, two, three) = (draw(), draw(), draw())
            #expect(print(join(one, two)) == print(join(two, one)))
            #expect(print(join(join(one, two), three)) == print(join(one, join(two, three))))
            #expect(print(join(one, one)) == print(one))
        }
    }

    @Test(
        "The laws hold for entries, in a space of latest writes and in a write-once space",
        arguments: [1, 129] as [UInt8])
    func entries(space: UInt8) {
        var items = RandomItems(seed: 1)
        expectLattice(
            of: {
                var entry = items.entry()
                entry.key = EntryKey(space: Keyspace(rawValue: space), bytes: [1])
                return entry
            },
            join: { $1.wins(over: $0) ? $1 : $0 }, print: { $0 })
    }

    @Test("The laws hold for member records, whose texts are compared by their bytes")
    func members() {
        var items = RandomItems(seed: 3)
        expectLattice(
            of: { items.member() },
            join: { one, two in
                var joined = one
                let before = one
                let isChanged = joined.merge(two)
                #expect(isChanged == (print(before) != print(joined)))
                return joined
            }, print: print)
    }

    @Test("The same entries in any order, also repeated, give the same map and the same fingerprint")
    func maps() {
        var items = RandomItems(seed: 4)
        for _ in 0..<200 {
            let entries = (0..<60).map { _ in items.entry(keys: 12) }
            var first = TestReplica()
            for entry in entries { first.merge(entry) }
            var second = TestReplica()
            for entry in (entries + entries).shuffled(using: &items.random) { second.merge(entry) }
            #expect(first.contents == second.contents)
            #expect(first.index.fingerprint == second.index.fingerprint)
            #expect(first.index.invariantViolation() == nil)
        }
    }

    @Test("A write-once space keeps the first entry, and other spaces keep the latest")
    func spaces() {
        let (early, late) = (
            Stamp(ticks: 1, writer: NodeID(high: 0, low: 1)), Stamp(ticks: 2, writer: .init(high: 0, low: 0))
        )
        for (space, winner) in [(1, late), (127, late), (128, early), (255, early)] as [(UInt8, Stamp)] {
            let key = EntryKey(space: Keyspace(rawValue: space), bytes: [])
            var replica = TestReplica()
            replica.merge(Entry(key: key, stamp: early, payload: [1]))
            replica.merge(Entry(key: key, stamp: late, payload: [2]))
            #expect(replica.map.entry(key)?.stamp == winner)
        }
    }

    @Test("Later states override earlier ones, and a higher incarnation overrides all states")
    func states() {
        var items = RandomItems(seed: 5)
        for weaker in MemberState.allCases {
            for stronger in MemberState.allCases where weaker < stronger {
                var record = items.member()
                (record.incarnation, record.state) = (Incarnation(7), weaker)
                var news = items.member()
                (news.incarnation, news.state) = (Incarnation(7), stronger)
                var joined = record
                let isOverridden = joined.merge(news)
                #expect(isOverridden && joined.state == stronger)
                joined = news
                let isWeakened = joined.merge(record)
                #expect(!isWeakened)
                news.incarnation = Incarnation(6)
                joined = record
                let isTakenBack = joined.merge(news)
                #expect(!isTakenBack && joined.state == weaker)
            }
        }
    }

    @Test("A tombstone keeps the latest of its times, so that all nodes drop it at the same time")
    func tombstone() {
        var items = RandomItems(seed: 6)
        var early = items.member()
        early.state = .forgotten
        early.forgottenAt = WallTime(milliseconds: 10)
        var late = early
        late.forgottenAt = WallTime(milliseconds: 20)
        var joined = early
        let isChanged = joined.merge(late)
        #expect(isChanged && joined.forgottenAt.milliseconds == 20)
        let isChangedAgain = joined.merge(early)
        #expect(!isChangedAgain && joined.forgottenAt.milliseconds == 20)
    }

    /// A record with its texts as bytes, because Swift's `==` treats NFC and NFD as equal.
    private func print(_ record: MemberRecord) -> RecordPrint {
        RecordPrint(record: record, texts: [Array(record.name.utf8), Array(record.region.utf8)])
    }

    private struct RecordPrint: Equatable {
        let record: MemberRecord
        let texts: [[UInt8]]
    }
}
