import GossipCore
import Testing

@testable import Sharding

@Suite("What nodes tell each other about shards")
struct ShardMessageTests {
    private let application = ApplicationID(name: "a secret")
    private let session = SessionID(high: 1 << 40, low: 77)
    private let node = NodeID(high: .max, low: 3)

    private func messages() throws -> [ShardMessage] {
        var report = SessionReport()
        report.guilds = 2_400
        report.latency = 42_000
        report.loopDelay = 800_000
        report.extra = Array(repeating: 55, count: SessionReport.extraBytesMax)
        var standby = SessionReport()
        standby.switching = Switching(shards: 0)
        standby.switching?.readyFor = 16
        standby.switching?.since = 1_800_000_000_000
        let questions: [ShardQuestion] = [
            .switchOver(session, from: 1_800_000_000_000),
            .succeed(3, since: WallTime(milliseconds: 7), StandbyOrder(serial: .max, node: node)),
            .beat(session, standby), .connect(session, instance: 0, cluster: 0, can: .standBy),
            .resize(16, .live),
            .connect(session, instance: .max, cluster: 0),
            .beat(session, SessionReport()),
            .beat(session, report), .end(session), .end(session, handover: [1, 2]), .giveBack(session),
            .identify(session, age: 44_000),
            .identify(
                session, age: 0,
                IdentifyTurn(
                    others: Array(repeating: session, count: IdentifyTurn.othersMax), span: .seconds(320))),
        ]
        let answers: [CoordinatorAnswer] = [
            .connected(session, shards: 16_384, promise: 60_000, sleep: 45_000),
            .connected(
                session, shards: 1, promise: 1, sleep: 0,
                handover: Array(repeating: 1, count: SessionID.handoverBytesMax)),
            .connected(session, shards: 1, promise: 1, sleep: 0, isStandby: true),
            .renewed(promise: 60_000), .renewed(promise: 1, .prepare(shards: 300)),
            .renewed(promise: 1, .now),
            .renewed(promise: 1, .at(1_800_000_000_000)),
            .ended, .notFound, .noShards, .later(1_000), .turn(5_250), .permit,
        ]
        let info = GatewayInfo(
            recommendedShards: 16, buckets: 1, identifiesTotal: 1_000, identifiesLeft: 990,
            resetAt: WallTime(milliseconds: 1_700_000_000_000), askedAt: WallTime(milliseconds: 1))
        let silent = Farewell.Lease(session: session, milliseconds: 86_400_000)
        return questions.map { .question(PayloadReader.numberMax, application, $0) }
            + answers.map { .answer(300, $0) } + [
                .coordinator(application, node), .permitDelivered(application, session),
                .askDiscord(application),
                .discord(application, info), .farewell(application, Farewell(term: 1, leases: [])),
                .farewell(
                    application,
                    Farewell(term: 9, leases: Array(repeating: silent, count: Farewell.leasesMax))),
            ]
    }

    @Test("Each reads as it was written, and fits a message")
    func roundTrip() throws {
        let plain = try messages()
        for message in plain + plain.map({ .relayed(node, $0.encoded) }) {
            let bytes = message.encoded
            #expect(ShardMessage(encoded: bytes) == message)
            #expect(bytes.count <= Limits.messageBytesMax)
            #expect(MessageKind(of: bytes) == .shards)
        }
    }

    @Test("The readiness of a process is a tail, which a node of the first level does not get")
    func readiness() {
        var gated = SessionReport()
        (gated.hasGate, gated.loadingGuilds, gated.standby) = (true, .max, StandbyReport(shards: 16_384))
        gated.standby?.cluster = .max
        let message = ShardMessage.question(1, application, .beat(session, gated))
        #expect(ShardMessage(encoded: message.encoded) == message)
        #expect(message.atFirstLevel == .question(1, application, .beat(session, SessionReport())))
        #expect(message.encoded.starts(with: message.atFirstLevel.encoded))
        for count in message.encoded.indices {
            #expect(ShardMessage(encoded: Array(message.encoded.prefix(count))) != message)
        }
    }

    @Test("Ages travel as a flag of the beat, and as a step of their own", arguments: [false, true])
    func ages(hasAges: Bool) {
        var report = SessionReport()
        (report.cluster, report.progress, report.hasAges) = (1, .idle, hasAges)
        let step = SwitchStep.close(attempt: 1, shards: 2, withAges: hasAges)
        for message in [
            ShardMessage.question(1, application, .beat(session, report)),
            .answer(1, .renewed(promise: 1, .step(step))),
        ] {
            #expect(ShardMessage(encoded: message.encoded) == message)
        }
    }

    @Test("The time of a switch makes a full register of slots no larger")
    func switchInSlots() {
        var block = SlotBlock(term: 9)
        block.slots = block.slots.map { _ in ShardSlot(session: session, instance: 1, cluster: 2) }
        let size = block.encoded.count
        block.slots[4] = ShardSlot(session: session, instance: 1, isShort: true, beginsAt: 1_800_000_000_000)
        #expect(block.encoded.count == size && SlotBlock(encoded: block.encoded) == block)
    }

    @Test(
        "A pool's standbys and its room travel in its row, with or without a total of guilds",
        arguments: [nil, 5 as UInt64])
    func standbysInRow(guilds: UInt64?) {
        var health = PoolHealth()
        health.sparePlaces = [PoolHealth.SparePlace(node: node, count: 4, room: 3)]
        health.guilds = guilds.map { GuildTotal(guilds: $0, isComplete: true) }
        (health.standbys.count, health.standbys.room, health.standbys.loadingGuilds) = (2, 3, 900)
        health.standbys.failure = .init(shard: 7, node: node, serial: 8)
        let (row, clock) = (ShardRow.pool(PoolSummary(term: 1, health: health)), WallTime(milliseconds: 5))
        #expect(ShardRow(encoded: row.encoded(at: clock), at: clock) == row)
    }

    @Test(
        "A bot's process is a tail, which a node of the first level does not get",
        arguments: [nil, GatewayState.connected])
    func process(gateway: GatewayState?) {
        var report = SessionReport()
        (report.gateway, report.process) = (gateway, .max)
        let application = ApplicationID(name: "default")
        let pairs: [(ShardQuestion, plain: ShardQuestion)] = [
            (.beat(session, report), .beat(session, SessionReport())),
            (
                .connect(session, instance: 0, cluster: 0, waiter: .max),
                .connect(session, instance: 0, cluster: 0)
            ),
        ]
        for (question, plain) in pairs {
            let message = ShardMessage.question(1, application, question)
            #expect(ShardMessage(encoded: message.encoded) == message)
            #expect(message.atFirstLevel == .question(1, application, plain))
            #expect(message.encoded.starts(with: message.atFirstLevel.encoded))
        }
    }

    @Test("INV-10: what is cut off, too long or changed is another message or none")
    func garbage() throws {
        for message in try messages() {
            let bytes = message.encoded
            for count in 0..<bytes.count { #expect(ShardMessage(encoded: Array(bytes.prefix(count))) == nil) }
            #expect(ShardMessage(encoded: bytes + [0]) == message)
            for place in bytes.indices {
                var changed = bytes
                changed[place] ^= 0xFF
                #expect(ShardMessage(encoded: changed) != message)
            }
        }
    }

    @Test(
        "A request for an impossible number of shards is refused", arguments: [0, 16_385, UInt64.max])
    func wrongSize(shards: UInt64) {
        let application = ApplicationID(name: "default")
        func read(_ shards: UInt64) -> ShardMessage? {
            ShardMessage(encoded: ShardMessage.question(1, application, .resize(shards, .stepwise)).encoded)
        }
        #expect(read(16_384) != nil)
        #expect(read(shards) == nil)
    }

    @Test("A full register of slots fits, and reads as it was written")
    func slots() {
        var block = SlotBlock(term: PayloadReader.numberMax)
        for place in block.slots.indices {
            block.slots[place] = ShardSlot(session: session, instance: .max, cluster: .max)
        }
        #expect(block.encoded.count <= Limits.registerBytesMax)
        #expect(SlotBlock(encoded: block.encoded) == block)
        #expect(SlotBlock(encoded: Array(block.encoded.dropLast())) == nil)
    }

    @Test("The register of a pool reads as it was written")
    func pool() {
        var record = PoolRecord(coordinator: node, boot: .max, hold: 70_000)
        (record.term, record.renewal, record.state, record.reach) = (3, 300, .resigned, 16)
        #expect(PoolRecord(encoded: record.encoded) == record)
        record.size = PoolSize(shards: 16, buckets: 2, source: .discord)
        #expect(PoolRecord(encoded: record.encoded) == record)
        #expect(PoolRecord(encoded: record.encoded + [0]) == nil)
    }

    @Test("A session is a ULID that names its shard and term, in either case of its letters")
    func sessions() throws {
        let granted = session.granted(4_097, 0, in: 3)
        #expect(granted.description.count == 26)
        let read = try #require(SessionID(granted.description.lowercased()))
        #expect(read == granted)
        #expect(read.shard == 4_097)
        #expect(read.request == session.request)
        #expect(session.granted(4_097, 0, in: 4) != granted, "a late request brings no ended session back")
        #expect(SessionID("8ZZZZZZZZZZZZZZZZZZZZZZZZZ") == nil)
        #expect(SessionID("0123") == nil)
        #expect(SessionID("7ZZZZZZZZZZZZZZZZZZZZZZZZU") == nil)
    }
}
