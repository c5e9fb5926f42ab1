import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership

@Suite("What a node tells of itself, on the wire")
struct NodeNoticeTests {
    private let allowed = Array("0123456789ABCXYZabcxyz.+-_~".utf8)

    private func random(_ random: inout SeededGenerator) -> NodeNotice {
        let text = (0...random.below(AgentVersion.bytesMax)).map { _ in allowed[random.below(allowed.count)] }
        var notice = NodeNotice(
            bootTag: UInt32(truncatingIfNeeded: random.next()),
            version: AgentVersion(String(decoding: text, as: UTF8.self)),
            keys: (0...random.below(Keyring.keysMax)).prefix(Keyring.keysMax).map { _ in
                KeyHint(rawValue: UInt32(truncatingIfNeeded: random.next()))
            })
        notice.notifies = random.below(2) == 0
        notice.terms.promise = .milliseconds(random.below(86_400_001))
        notice.terms.grace = .milliseconds(random.below(10_000))
        notice.applications = (0..<random.below(NodeNotice.applicationsMax + 1)).map { _ in
            NodeNotice.Application(
                id: ApplicationID(name: String(random.next())), hasToken: random.below(2) == 0,
                shards: random.below(2) == 0 ? nil : 1 + random.below(PoolSize.shardsMax),
                buckets: random.below(2) == 0 ? nil : 1 + random.below(PoolSize.bucketsMax))
        }
        return notice
    }

    @Test("A notice round-trips, and what a later version adds is skipped", .slow)
    func roundTrip() {
        var generator = SeededGenerator(seed: 21)
        for _ in 0..<500 {
            let notice = random(&generator)
            let bytes = notice.encoded()
            #expect(bytes.count <= Limits.entryPayloadBytesMax)
            #expect(NodeNotice(decoding: bytes) == notice)
            var later = notice
            (later.level, later.commit) = (FeatureLevel(9), AgentVersion("abc1234"))
            (later.mainRegion, later.host.cutRegion) = ("europe", "asia")
            #expect(NodeNotice(decoding: later.encoded() + [9, 9]) == later)
            #expect(NodeNotice(decoding: [2] + bytes.dropFirst()) == nil)
            for end in bytes.indices { #expect(NodeNotice(decoding: Array(bytes[..<end])) == nil) }
        }
    }

    @Test("The last action travels from its feature level on", arguments: ActionTicket.Kind.allCases)
    func lastAction(kind: ActionTicket.Kind) {
        var generator = SeededGenerator(seed: 23)
        for application in [nil, ApplicationID(name: "music")] {
            var notice = random(&generator)
            notice.level = FeatureLevel(2)
            let former = notice.encoded()
            notice.lastAction = ActionResult(
                kind, of: application, startedAt: WallTime(milliseconds: 1 << 41),
                hasFailed: application != nil)
            #expect(notice.encoded() == former)
            notice.level = Feature.actionsInTurn.level
            #expect(NodeNotice(decoding: notice.encoded()) == notice)
            #expect(NodeNotice(decoding: notice.encoded() + [9, 9]) == notice)
        }
    }

    @Test("Any bytes decode to a notice or to nothing (INV-10)", .slow)
    func garbage() {
        var generator = SeededGenerator(seed: 22)
        for _ in 0..<20_000 {
            var bytes = random(&generator).encoded()
            for _ in 0...generator.below(3) {
                bytes[generator.below(bytes.count)] = UInt8(truncatingIfNeeded: generator.next())
            }
            guard let notice = NodeNotice(decoding: bytes) else { continue }
            #expect(NodeNotice(decoding: notice.encoded()) == notice)
        }
    }

    @Test(
        "A text that is empty, long or of other characters is no version",
        arguments: ["", "12345678901234567", "0.2 0", "0.2\n", "\u{1B}[31m", "<b>", "0.2.0\u{E9}"])
    func refused(text: String) {
        #expect(AgentVersion(text) == nil)
    }

    @Test(
        "What people call versions is one",
        arguments: ["0.2.0", "1.10.3-beta.2", "0.3.0+g1234567", "v2~rc_1"]
    )
    func accepted(text: String) {
        #expect(AgentVersion(text)?.text == text)
    }

    @Test("Notices come in the order of their nodes, and of two sizes the later one counts")
    func sizes() {
        let application = ApplicationID(name: "music")
        var notices = NodeNotices()
        func take(_ node: UInt64, _ shards: Int?, at ticks: UInt64) {
            var notice = NodeNotice(bootTag: 1, version: nil, keys: [KeyHint(rawValue: 1)])
            notice.applications = [.init(id: application, hasToken: node != 2, shards: shards)]
            let id = NodeID(high: 0, low: node)
            notices.take(notice, of: id, stamp: Stamp(ticks: ticks, writer: id))
        }
        func wish(_ application: ApplicationID) -> PoolWish {
            notices.wish(for: application) { $0.low != 1 }
        }
        #expect(wish(application) == PoolWish())
        take(3, 10, at: 5)
        take(1, 20, at: 7)
        take(2, nil, at: 9)
        #expect(notices.map(\.node.low) == [1, 2, 3])
        #expect(wish(application).shards == 20)
        #expect(wish(application).nodesWithToken.map(\.low) == [3], "node 1 is gone, and 2 has no token")
        take(3, 30, at: 8)
        #expect(wish(application).shards == 30)
        notices.forget(NodeID(high: 0, low: 3))
        #expect(wish(application).shards == 20)
        #expect(wish(ApplicationID(name: "other")).shards == nil)
    }

    @Test("A node that is gone supplies neither --grow-to nor --max-concurrency")
    func deadNode() {
        let node = NodeID(high: 1, low: 1)
        let id = ApplicationID(name: "music")
        var notice = NodeNotice(bootTag: 1, version: nil, keys: [])
        notice.applications = [.init(id: id, shards: 2, buckets: 16, growsTo: 64)]
        var notices = NodeNotices()
        notices.take(notice, of: node, stamp: Stamp(ticks: 1, writer: node))
        #expect(notices.wish(for: id) { _ in true }.growsTo == 64)
        #expect(notices.wish(for: id) { _ in false } == PoolWish(shards: 2))
    }
}

@Suite("Which node sends the notifications")
struct NotifierTests {
    @Test("The one that has run for longest, and never one that has just started")
    func oldest() {
        var notices = NodeNotices()
        func start(_ node: UInt64, boot: UInt32, at ticks: UInt64, notifies: Bool = true) {
            var notice = NodeNotice(bootTag: boot, version: nil, keys: [KeyHint(rawValue: 1)])
            notice.notifies = notifies
            let id = NodeID(high: 0, low: node)
            notices.take(notice, of: id, stamp: Stamp(ticks: ticks, writer: id))
        }
        start(1, boot: 1, at: 10)
        start(2, boot: 1, at: 20)
        start(3, boot: 1, at: 5, notifies: false)
        #expect(notices.notifier { _, _ in true }?.low == 1)
        // Node 1 has started again. Its member record comes before its notice.
        #expect(notices.notifier { node, boot in node.low != 1 || boot == 2 }?.low == 2)
        start(1, boot: 2, at: 30)
        #expect(notices.notifier { _, _ in true }?.low == 2)
        #expect(notices.notifier { node, _ in node.low != 2 }?.low == 1)
        #expect(notices.notifier { node, _ in node.low == 3 } == nil)
    }
}
