import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Gossip and reconciliation")
struct GossipTests {
    private let key = EntryKey(space: Keyspace(rawValue: 1), bytes: Array("cluster".utf8))

    private func entry(_ number: Int, bytes: Int = 100) -> Entry {
        Entry(
            key: EntryKey(
                space: Keyspace(rawValue: 1), bytes: [UInt8(number & 0xFF), UInt8(number >> 8), 1]),
            stamp: Stamp(ticks: UInt64(1_000 + number), writer: RawPeer.id(1)),
            payload: Array(repeating: 1, count: bytes))
    }

    @Test("Its writer sends an entry lambda * ceil(log10(n + 1)) times (SWIM 4.1), and once along the ring")
    func bound() {
        for (peers, digits) in [(3, 1), (8, 1), (9, 2), (20, 2)] {
            var solo = Solo(peers: peers)
            solo.command(.put(key, payload: [1], token: nil))
            solo.run(for: .seconds(1))
            let sends = solo.sent.filter { !$0.entries.isEmpty }.count
            #expect(sends == Timing.lan.retransmitFactor * digits + 1)
        }
    }

    @Test("News goes to several peers at once, and also travels in acks")
    func eager() {
        var solo = Solo(peers: 9)
        solo.run(for: .milliseconds(100))
        solo.clear()
        let begin = solo.now
        solo.command(.put(key, payload: [1], token: nil))
        solo.run(for: .milliseconds(1))
        let first = solo.sent.filter { !$0.entries.isEmpty }
        // The first datagram goes to the next member on the ring.
        let successor = (1...9).min { RawPeer.id($0) < RawPeer.id($1) }
        #expect(first.first?.to == successor)
        #expect(Set(first.dropFirst().map(\.to)).count == Timing.lan.gossipFanout)
        #expect(first.allSatisfy { $0.at == begin })
        solo.hear([solo.ping(from: 1)], from: 1)
        #expect(solo.sent.last?.ack != nil)
        #expect(solo.sent.last?.entries.count == 1)
    }

    @Test("An idle node sends no gossip, only a ping and an ack in each period", .slow)
    func idle() {
        // They wait for one more node, so there are no voters, which would send more.
        var world = World(20, expecting: 21)
        world.startAll()
        world.run(for: .seconds(10))
        let before = world.facts
        world.run(for: .seconds(60))
        #expect(world.facts.sent - before.sent <= 60 * 20 * 2 + 40)
        #expect((world.facts.sentBytes - before.sentBytes) / 60 / 20 < 300)
    }

    @Test("A node passes on news from a peer, but nothing that it knew already")
    func passesOn() {
        var solo = Solo(peers: 5)
        solo.hear([.entry(entry(1))], from: 1)
        solo.run(for: .milliseconds(300))
        #expect(solo.sent.contains { !$0.entries.isEmpty })
        solo.clear()
        solo.hear([.entry(entry(1))], from: 2)
        solo.run(for: .milliseconds(300))
        #expect(solo.sent.allSatisfy { $0.entries.isEmpty })
        #expect(solo.events.isEmpty)
    }

    @Test("A joiner does not pass on what it learns by reconciliation")
    func joinerKeepsThePast() {
        var solo = Solo(peers: 5, hasSeeds: true)
        #expect(!solo.node.isSynchronised)
        solo.hear([.entry(entry(1))], from: 1, flags: .reconciliation)
        #expect(solo.node.entry(entry(1).key) != nil)
        solo.run(for: .milliseconds(300))
        #expect(solo.sent.allSatisfy { $0.entries.isEmpty })
    }

    @Test("The token of a put comes back when the entry is on the disk (INV-15)")
    func persistTokens() {
        var solo = Solo(peers: 0)
        solo.command(.put(key, payload: [1, 2], token: PersistToken(9)))
        let request = solo.persisted.last
        #expect(request?.token == PersistToken(9))
        #expect(solo.node.entry(key)?.payload == [1, 2])
        solo.clear()
        solo.handle(.persisted(PersistToken(9)))
        #expect(solo.events.contains { if case .persisted(PersistToken(9)) = $0 { true } else { false } })
    }

    @Test("In a write-once space the first value stays, and a second put waits for its disk write")
    func writeOnce() {
        var solo = Solo(peers: 0)
        let key = EntryKey(space: Keyspace(rawValue: 129), bytes: [1])
        solo.command(.put(key, payload: [1], token: nil))
        solo.clear()
        solo.command(.put(key, payload: [2], token: nil))
        #expect(solo.node.entry(key)?.payload == [1])
        #expect(solo.persisted.isEmpty && solo.events.isEmpty)
        solo.command(.put(key, payload: [2], token: PersistToken(1)))
        #expect(solo.node.entry(key)?.payload == [1])
        #expect(solo.persisted.map(\.token) == [PersistToken(1)])
        #expect(solo.events.isEmpty)
    }

    @Test("An entry with a token is gossiped only when it is on the disk (INV-15)")
    func durableBeforeGossip() {
        var solo = Solo(peers: 3)
        solo.command(.put(key, payload: [1, 2], token: PersistToken(9)))
        solo.run(for: .milliseconds(300))
        #expect(solo.sent.allSatisfy { $0.entries.isEmpty })
        solo.handle(.persisted(PersistToken(9)))
        solo.run(for: .milliseconds(300))
        #expect(solo.sent.contains { $0.entries.contains { $0.payload == [1, 2] } })
    }

    @Test("A later put wins, however wrong the wall clock is")
    func stamps() {
        var solo = Solo(peers: 0, restored: Restored(entries: [entry(1)]))
        let key = entry(1).key
        solo.command(.put(key, payload: [9], token: nil))
        #expect(solo.node.entry(key)?.payload == [9])
        solo.command(.put(key, payload: [8], token: nil))
        #expect(solo.node.entry(key)?.payload == [8])
    }

    @Test(
        "Two nodes with many differences agree within seconds, and stay within their quota", .slow,
        arguments: [30, 2_000])
    func reconciles(count: Int) {
        var world = World.settled(2)
        world.cut([1])
        let space = Keyspace(rawValue: 99)
        for number in 0..<count {
            let key = EntryKey(space: space, bytes: [UInt8(number & 0xFF), UInt8(number >> 8)])
            world.command(.put(key, payload: Array(repeating: 1, count: 100), token: nil), at: number % 2)
        }
        world.run(for: .seconds(25))
        #expect(world.hosts.allSatisfy { $0.node?.entries(in: space).count == count / 2 })
        // A checker watches the quota (INV-11).
        world.heal()
        #expect(world.run(atMost: .seconds(20)) { $0.isConverged })
        #expect(world.hosts.allSatisfy { $0.node?.entries(in: space).count == count })
    }

    @Test("Gossip stays within its quota, however much news there is (INV-11)")
    func quotas() {
        var solo = Solo(peers: 5)
        for second in 0..<5 {
            for number in 0..<1_500 {
                solo.hear([.entry(entry(number + second * 1_500, bytes: 700))], from: 1)
            }
            solo.run(for: .seconds(1))
        }
        let timing = Timing.lan
        let budget = timing.gossipBytesPerSecond * (5 + 1)
        let sent = Int(solo.node.traffic.sentBytes) + 28 * Int(solo.node.traffic.sentDatagrams)
        #expect(sent < budget + 20_000)
        #expect(sent > budget / 3)
        #expect(solo.node.updates.count <= Limits.updatesMax)
    }

    @Test("Entries and messages never delay a suspicion")
    func entriesYield() {
        var solo = Solo(peers: 5)
        for _ in 0..<9_000 { solo.command(.send(to: RawPeer.id(1), Array(repeating: 9, count: 900))) }
        for number in 0..<3_000 { solo.hear([.entry(entry(number, bytes: 700))], from: 1) }
        solo.run(for: .milliseconds(400))
        solo.clear()
        solo.hear([.suspect(solo.accusation(4, by: 2))], from: 1)
        solo.run(for: .milliseconds(60))
        #expect(solo.sent.flatMap(\.suspicions).contains(solo.accusation(4, by: 2)))
    }

    @Test("A message of a member is handed on once")
    func messages() {
        var solo = Solo(peers: 2)
        solo.hear([.message([1, 2, 3])], from: 1)
        let heard = solo.events.filter {
            if case .message(from: RawPeer.id(1), [1, 2, 3], isProven: true) = $0 { true } else { false }
        }
        #expect(heard.count == 1)
    }

    @Test("A message is sent to a dead member, but not to a forgotten one")
    func messagesToTheDead() {
        var solo = Solo(peers: 2)
        solo.die(2, by: 1)
        #expect(solo.state(2) == .dead)
        solo.clear()
        solo.command(.send(to: RawPeer.id(2), [7]))
        #expect(solo.sent.map(\.to) == [2] && solo.sent.first?.records == [.message([7])])
        solo.command(.forget(RawPeer.id(2)))
        solo.clear()
        solo.command(.send(to: RawPeer.id(2), [7]))
        #expect(solo.sent.isEmpty)
    }

    @Test("Messages have a quota of their own, and those above it are counted (INV-11)")
    func messageQuota() {
        var timing = Timing.lan
        timing.messageBytesPerSecond = 100_000
        var solo = Solo(peers: 2, timing: timing)
        solo.settle()
        for _ in 0..<1_000 { solo.command(.send(to: RawPeer.id(1), Array(repeating: 9, count: 900))) }
        let sent = solo.sent.count
        #expect((95...105).contains(sent))
        #expect(solo.node.traffic[.quota] == UInt64(1_000 - sent))
        #expect(solo.node.link.gossip.isHalfFull)
    }

    @Test("Only the member itself writes its notice, which is removed when it is forgotten (INV-6)")
    func notices() {
        var solo = Solo(peers: 3)
        func notice(of number: Int, by writer: Int) -> Entry {
            Entry(
                key: .notice(of: RawPeer.id(number)), stamp: Stamp(ticks: 5, writer: RawPeer.id(writer)),
                payload: [1])
        }
        solo.hear([.entry(notice(of: 2, by: 3))], from: 1)
        #expect(solo.node.entries(in: .notices).isEmpty)
        let fingerprint = solo.node.fingerprint
        solo.hear([.entry(notice(of: 2, by: 2))], from: 1)
        #expect(solo.node.entries(in: .notices).count == 1)
        #expect(solo.persisted.isEmpty, "peers send it again")
        solo.die(2, by: 1)
        #expect(solo.node.entries(in: .notices).count == 1)
        solo.command(.forget(RawPeer.id(2)))
        solo.hear([.entry(notice(of: 2, by: 2))], from: 1)
        #expect(solo.node.entries(in: .notices).isEmpty)
        #expect(solo.node.fingerprint != fingerprint)
    }

    @Test("The answers to one datagram's questions about the map share a datagram")
    func sharedAnswers() {
        var solo = Solo(peers: 4)
        let wanted = (2...4).map { RawPeer.id($0) }
        solo.hear(wanted.map { .want(Want(keys: [$0.keyHash])) }, from: 1, flags: .reconciliation)
        #expect(solo.sent.map { $0.members.map(\.id) } == [wanted])
    }

    @Test("Damaged datagrams change nothing and get no answer (INV-9)")
    func dropped() {
        var solo = Solo(peers: 2)
        let fingerprint = solo.node.fingerprint
        var peer = RawPeer(1)
        let good = peer.sealed([
            .ping(Ping(challenge: 1, target: 0, incarnation: Incarnation(1), fingerprint: 0))
        ])
        for index in good.indices {
            var bad = good
            bad[index] ^= 0x40
            bad.withUnsafeMutableBytes { solo.handle(.datagram($0, from: RawPeer.address(1))) }
        }
        for length in 0..<good.count {
            var short = Array(good.prefix(length))
            short.withUnsafeMutableBytes { solo.handle(.datagram($0, from: RawPeer.address(1))) }
        }
        #expect(solo.sent.isEmpty)
        #expect(solo.node.fingerprint == fingerprint)
        #expect(solo.node.traffic.dropped.reduce(0, +) == UInt64(2 * good.count))
        #expect(solo.node.traffic[.forged] > 0)
    }
}
