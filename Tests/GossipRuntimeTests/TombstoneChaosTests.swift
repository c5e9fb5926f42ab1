import FoundationEssentials
import GossipCore
import TestTraits
import Testing

@testable import GossipRuntime

@Suite("The map under loss, partitions, crashes and wrong clocks")
struct TombstoneChaosTests {
    private static let seeds =
        ProcessInfo.processInfo.environment["ROLLCALL_MESH_SEEDS"].flatMap { UInt64($0) } ?? 3

    /// A member changes only keys whose latest value it sees, so the right map is known.
    /// - Returns: the last fingerprint.
    private func run(seed: UInt64, steps: Int) throws -> UInt64 {
        let world = World(seed: seed)
        world.lossPercent = 10
        var expected: [String: [UInt8]] = [:]
        for _ in 0..<3 { try world.add() }
        for step in 0..<steps {
            let member = world.members[world.random.below(world.members.count)]
            if !member.isRunning { try world.start(member) }
            let current = member.values.filter { expected[$0] == $1 }.keys.sorted()
            switch world.random.below(16) {
            case 0: member.crash()
            case 1, 2: member.side = world.random.below(3)
            case 3: world.heal()
            case 4: member.clockDaysAhead = world.random.below(9) - 4
            case 5 where world.members.count < 5: try world.add()
            case 5, 6: world.run(seconds: world.random.below(12))
            case 7, 8: try world.churn(6, at: member)
            case 9...11:
                expected["\(step)"] = []
                try world.set("\(step)", [], at: member)
            default:
                guard let key = current.randomElement(using: &world.random) else { continue }
                expected[key] = world.random.below(2) == 0 ? nil : Array("\(step)".utf8)
                try world.set(key, expected[key], at: member)
            }
        }
        for member in world.members where !member.isRunning { try world.start(member) }
        world.lossPercent = 0
        world.heal()
        world.run(seconds: 70)
        world.settle(on: expected)
        #expect(world.members[0].node.usage.entries < expected.count + 30)
        return world.members[0].node.fingerprint
    }

    @Test("No removed key returns, and no live key is lost", .slow, arguments: 1...seeds)
    func chaos(seed: UInt64) throws { _ = try run(seed: seed, steps: 200) }

    @Test("The same seed gives the same run")
    func determinism() throws { #expect(try run(seed: 0, steps: 50) == run(seed: 0, steps: 50)) }

    @Test(
        "A reader that falls behind skips keys that came and went, but no removal of a key that it knows",
        .slow)
    func slowReader() throws {
        let board: MeshBoard = try World().add().board
        board.take(SharedValue(key: "known", value: []))
        let reader = board.addReader(
            AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1)).continuation)
        while board.nextEvent(of: reader) != nil {}
        for value: [UInt8]? in [nil, [], nil] { board.take(SharedValue(key: "known", value: value)) }
        board.take(SharedValue(key: "new", value: []))
        for number in 0..<66_000 {
            for value: [UInt8]? in [[], nil] { board.take(SharedValue(key: "\(number)", value: value)) }
        }
        let events = Array(AnyIterator { board.nextEvent(of: reader) })
        #expect(events.count < 1_000)
        #expect(events.prefix(2) == [.value(key: "known", nil), .value(key: "new", [])])
    }

    @Test("Pages keep their ranges, and damaged pages and messages crash nothing")
    func formats() {
        var random = SeededGenerator(seed: 1)
        let set = StampSet(
            (0..<300).map { _ in
                let first = random.next() >> 2
                return .init(subject: 1 + random.next() % 40, first: first, last: first + random.next() >> 20)
            })
        let pages = Ledger.payloads(of: set)
        #expect(pages.flatMap(Ledger.ranges) == set.ranges)
        #expect(Ledger.ranges(in: pages[0].dropLast()).isEmpty)
        var search = SuccessorSearch(firstID: 0)
        for place in pages[0].indices {
            var page = pages[0]
            page[place] = 255
            #expect(StampSet(Ledger.ranges(in: page)).ranges.allSatisfy { $0.last <= StampSet.ticksMax })
            let answer = search.onMessage([1] + page[..<place], from: NodeID(high: 1, low: 1)) { _ in true }
            #expect((answer == nil) == (place < 8))
        }
    }
}
