import GossipCore
import Sharding
import Testing

@testable import Membership

@Suite("Following a source")
struct FollowerTests {
    private static let values = Dictionary(uniqueKeysWithValues: (0..<5_000).map { ($0, $0 * 7) })

    @Test("5,000 rows are there within a second of a network with 10 ms of delay, and then only what changes")
    func initial() {
        var channel = Channel(sources: 0)
        channel.start(0, values: Self.values)
        channel.delay = .milliseconds(10)
        channel.follow(for: .seconds(60))
        channel.run(for: .seconds(1))
        #expect(channel.copy == Self.values)
        #expect(channel.follower.isLive(at: channel.now))
        let before = channel.bytes
        channel.sources[Channel.id(0)]?.set(17, 1)
        channel.run(for: .seconds(10))
        #expect(channel.copy[17] == 1)
        #expect(channel.bytes - before < 1_500)
    }

    @Test("With loss it still has everything, each change once it stands", arguments: 0..<10)
    func loss(seed: Int) {
        var channel = Channel(sources: 1)
        var random = SeededGenerator(seed: UInt64(seed))
        channel.lossPercent = 20
        channel.follow(for: .seconds(60))
        for _ in 0..<300 {
            for _ in 0..<random.below(40) {
                channel.sources[Channel.id(0)]?.set(random.below(500), random.below(1_000))
            }
            channel.run(for: .milliseconds(random.below(200)))
        }
        channel.lossPercent = 0
        channel.run(for: .seconds(3))
        #expect(channel.copy == channel.sources[Channel.id(0)]?.values)
    }

    @Test("Nobody is asked any more once nobody looked for the time, and the next look goes on from there")
    func lapse() {
        var channel = Channel(sources: 0)
        channel.start(0, values: Self.values)
        channel.follow(for: .seconds(10))
        channel.run(for: .seconds(30))
        let (asked, bytes) = (channel.asked.count, channel.bytes)
        #expect(!channel.follower.isFollowing && !channel.follower.isLive(at: channel.now))
        channel.run(for: .seconds(100))
        #expect(channel.asked.count == asked)
        channel.sources[Channel.id(0)]?.set(1, 99)
        channel.follow(for: .seconds(10))
        channel.run(for: .milliseconds(100))
        #expect(channel.copy[1] == 99 && channel.follower.isLive(at: channel.now))
        #expect(channel.bytes - bytes < 1_000)
    }

    @Test("A silent source is left within a third of a second at first, later after some silences")
    func silent() {
        var channel = Channel(sources: 0)
        for number in 0..<3 { channel.start(number, values: [1: 1]) }
        channel.sources[Channel.id(0)]?.isRunning = false
        channel.follow(for: .seconds(60))
        channel.run(for: .milliseconds(400))
        #expect(channel.copy == [1: 1])
        #expect(channel.asked == [Channel.id(0), Channel.id(1)])
        channel.sources[Channel.id(1)]?.isRunning = false
        channel.sources[Channel.id(2)]?.set(1, 2)
        channel.run(for: .seconds(5))
        #expect(channel.copy == [1: 2] && channel.follower.isLive(at: channel.now))
    }

    @Test("A network of any delay is waited for")
    func far() {
        var channel = Channel(sources: 0)
        for number in 0..<3 { channel.start(number, values: [1: 1]) }
        channel.delay = .milliseconds(700)
        channel.follow(for: .seconds(60))
        channel.run(for: .seconds(10))
        #expect(channel.copy == [1: 1])
        let asked = channel.asked.count
        channel.run(for: .seconds(10))
        #expect(channel.asked.count - asked <= 15)
    }

    @Test("A source that restarted is left for another, and the only one is read anew")
    func restarted() {
        var channel = Channel(sources: 0)
        for number in 0..<2 { channel.start(number, values: [1: 1, 2: 2]) }
        channel.follow(for: .seconds(60))
        channel.run(for: .seconds(2))
        channel.start(0)
        channel.sources[Channel.id(1)]?.set(2, 3)
        channel.run(for: .seconds(2))
        #expect(channel.copy == [1: 1, 2: 3])
        #expect(channel.asked.last == Channel.id(1))
        channel.sources[Channel.id(0)] = nil
        channel.start(1, values: [1: 5])
        channel.run(for: .seconds(2))
        #expect(channel.copy == [1: 5, 2: 3])
    }

    @Test("A source has places for 64, and who finds it full goes to the next one")
    func places() {
        var channel = Channel(sources: 0)
        for number in 0..<2 { channel.start(number, values: [1: number]) }
        let now = channel.now
        for number in 0..<64 {
            let answers = channel.sources[Channel.id(0)]?.feed.answer(
                NodeID(high: 7, low: UInt64(number)), run: 0, after: 0, at: now
            ) { _ in nil }
            #expect(answers?.count == 1 && answers != [.full(.reports)])
        }
        channel.follow(for: .seconds(60))
        channel.run(for: .milliseconds(100))
        #expect(channel.copy == [1: 1])
        channel.run(for: .seconds(6))
        channel.start(1, values: [1: 1])
        channel.run(for: .seconds(2))
        #expect(channel.copy == [1: 0], "the 64 asked no more")
    }

    @Test("Any bytes decode to a message or to nothing, and a message has one spelling (INV-10)")
    func codec() {
        var random = SeededGenerator(seed: 3)
        let changes = FollowMessage.Changes(
            run: 5, from: 300, to: 400, newest: 500, isLast: true, rows: [[1, 2], [], [9]])
        let messages: [FollowMessage] = [
            .follow(.reports, run: 7, after: 300), .changes(.pool(ApplicationID(name: "music")), changes),
            .full(.reports),
        ]
        for message in messages {
            #expect(FollowMessage(decoding: message.encoded) == message)
            #expect(
                MessageKind(of: message.encoded) == .following && MessageKind(of: message.encoded) != .reports
            )
            for _ in 0..<5_000 {
                var bytes = message.encoded
                bytes[random.below(bytes.count)] = UInt8(truncatingIfNeeded: random.next())
                guard let read = FollowMessage(decoding: bytes) else { continue }
                #expect(FollowMessage(decoding: read.encoded) == read)
            }
        }
    }
}
