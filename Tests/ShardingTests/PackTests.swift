import GossipCore
import Testing

@testable import Sharding

@Suite("Messages that travel together")
struct PackTests {
    private let own = NodeID(high: 0, low: 1)
    private let coordinator = NodeID(high: 0, low: 2)
    private let application = ApplicationID(name: "bot")

    /// Of four clusters, with the figures that `exec` sends.
    private func beats(repetition: UInt64 = 0) -> [(to: NodeID, bytes: [UInt8])] {
        var random = SeededGenerator(seed: 1)
        return (0..<4).flatMap { cluster in
            var report = SessionReport()
            (report.cluster, report.process, report.gateway) = (
                random.next(), UInt32(random.below(1 << 30)), .connected
            )
            report.extra = Array(
                #"{"memory_mib":\#(random.below(4_000)),"cpu_percent":12,"cpu_seconds":3456,"restarts":0}"#
                    .utf8)
            let request = SessionID(high: random.next(), low: random.next())
            return (0..<16).map { index in
                let shard = cluster * 16 + index
                (report.guilds, report.latency) = (
                    UInt64(900 + random.below(200)), UInt64(20_000 + random.below(90_000))
                )
                let question = ShardQuestion.beat(request.member(index).granted(shard, 0, in: 1), report)
                return (
                    coordinator,
                    ShardMessage.question(UInt64(1 << 30 + shard) << 4 | repetition, application, question)
                        .encoded
                )
            }
        }
    }

    @Test("Any items come back as they were, and a damaged pack is refused or bounded", arguments: 0..<20)
    func roundTrip(seed: UInt64) {
        var (random, pack, items) = (SeededGenerator(seed: seed), Pack(), [[UInt8]]())
        for _ in 0..<50 {
            var item = items.last ?? []
            for _ in 0..<random.below(4) {
                let start = random.below(item.count + 1)
                let end = min(start + random.below(6), item.count)
                item.replaceSubrange(
                    start..<end, with: (0..<random.below(8)).map { _ in UInt8(random.below(3)) })
            }
            pack.add(item)
            items.append(item)
        }
        var reader = PayloadReader(pack.bytes)
        #expect(Pack.items(from: &reader) == items)
        for _ in 0..<20 {
            var bytes = pack.bytes
            bytes[random.below(bytes.count)] = UInt8(random.below(256))
            var reader = PayloadReader(bytes)
            #expect((Pack.items(from: &reader) ?? []).allSatisfy { $0.count <= Limits.messageBytesMax })
        }
    }

    @Test("The beats of 64 shards take two datagrams, and one each for an earlier release")
    func size() {
        let packs = ShardMessage.packed(beats()) { _ in true }.map(\.bytes)
        #expect(packs.count == 2 && packs.allSatisfy { $0.count <= Limits.messageBytesMax })
        #expect(packs.flatMap(ShardMessage.unpacked) == beats().map(\.bytes))
        #expect(ShardMessage.packed(beats()) { _ in false }.map(\.bytes) == beats().map(\.bytes))
    }

    @Test("Repeated beats pass a path that drops large datagrams")
    func narrowPath() {
        let packs = ShardMessage.packed(beats(repetition: 1)) { _ in true }.map(\.bytes)
        #expect(packs.allSatisfy { $0.count <= ShardMessage.repeatedBytesMax })
        #expect(packs.flatMap(ShardMessage.unpacked).count == 64)
    }

    private func beat(_ shard: UInt64) -> ShardQuestion {
        .beat(SessionID(high: 1, low: shard), SessionReport())
    }

    @Test(
        "Without answers, a node sends ever fewer checks for all its shards, and all beats after the first answer"
    )
    func silence() throws {
        var requests = BotRequests(own: own, boot: 1, terms: ShardTerms())
        requests.know(coordinator, of: application)
        var (sent, now) = ([[BotRequests.Message]](repeating: [], count: 12), Instant.zero)
        for step in 0..<600 {
            now = .zero + .milliseconds(100 * step)
            sent[step / 50] += requests.wake(at: now).messages
            for shard in 0..<UInt64(step % 30 == 0 ? 64 : 0) {
                if let message = requests.ask(nil, application, beat(shard), at: now) {
                    sent[step / 50].append(message)
                }
            }
        }
        #expect(sent[1].count == 10 && (2...5).contains(sent[11].count))
        guard case .question(let number, _, _) = try #require(sent[11].last).message else {
            throw CancellationError()
        }
        _ = requests.answered(number, .notFound, by: coordinator, at: now)
        #expect(requests.resume(through: coordinator, at: now).count == 64)
    }

    @Test("A coordinator that answers slowly gets no copies of a beat")
    func slowAnswers() throws {
        var requests = BotRequests(own: own, boot: 1, terms: ShardTerms())
        requests.know(coordinator, of: application)
        let (first, later) = (requests.ask(nil, application, beat(0), at: .zero), Instant.zero + .seconds(1))
        guard case .question(let number, _, _) = try #require(first).message else {
            throw CancellationError()
        }
        _ = requests.answered(number, .renewed(promise: 60_000), by: coordinator, at: later)
        _ = requests.ask(nil, application, beat(0), at: later)
        #expect(requests.wake(at: later + .seconds(1)).messages.isEmpty)
        #expect(requests.wake(at: later + .milliseconds(2_500)).messages.count == 1)
    }
}
