import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Leaving, forgetting, clones")
struct LeavingTests {
    @Test("A member that leaves is shown as left everywhere, and never as suspect or dead")
    func leaves() {
        var world = World.settled(10)
        world.tally.watch(4)
        world.perform(.leave(4))
        #expect(world.run(atMost: .seconds(2)) { !$0.hosts[4].isUp })
        world.run(for: .seconds(10))
        #expect(world.tally.count(4, .left) == 9)
        #expect(world.tally.subjects[4].firstSuspected == nil && world.tally.subjects[4].firstDead == nil)
        world.start(4)
        #expect(world.run(atMost: .seconds(3)) { $0.isComplete })
    }

    @Test("A node that is alone leaves at once")
    func leavesAlone() {
        var solo = Solo(peers: 0)
        solo.command(.leave)
        solo.run(for: .milliseconds(1))
        #expect(solo.events.contains { if case .left = $0 { true } else { false } })
    }

    @Test("A forgotten member returns only with a higher incarnation of its own (INV-6)")
    func forgotten() {
        var solo = Solo(peers: 3)
        solo.die(2, by: 1)
        solo.command(.forget(RawPeer.id(2)))
        #expect(solo.node.member(RawPeer.id(2)) == nil)
        #expect(!solo.node.members.contains { $0.record.id == RawPeer.id(2) })
        for state in [MemberState.alive, .dead, .left] {
            solo.hear([.member(solo.peers[1].record(state))], from: 3)
            #expect(solo.node.member(RawPeer.id(2)) == nil)
        }
        solo.clear()
        solo.hear([solo.ping(from: 2)], from: 2)
        #expect(solo.sent.first?.members.contains { $0.state == .forgotten } == true)
        solo.hear([.member(solo.peers[1].record(.alive, at: 2))], from: 2)
        #expect(solo.state(2) == .alive)
    }

    @Test("A living member cannot be forgotten")
    func livingStays() {
        var solo = Solo(peers: 2)
        solo.command(.forget(RawPeer.id(2)))
        #expect(solo.state(2) == .alive)
    }

    @Test("A member that left is forgotten after a day, and its tombstone is dropped after 30 more", .slow)
    func tombstones() {
        var solo = Solo(peers: 2)
        solo.hear([.member(solo.peers[1].record(.left))], from: 1)
        solo.hear([.member(solo.peers[0].record(.left))], from: 1)
        solo.run(for: .seconds(23 * 3_600))
        #expect(solo.state(2) == .left)
        solo.run(for: .seconds(2 * 3_600))
        #expect(solo.state(2) == nil)
        #expect(solo.node.table.find(RawPeer.id(2)) != nil)
        let entryCount = solo.node.entryCount
        solo.clear()
        solo.run(for: .seconds(30 * 86_400))
        #expect(solo.node.table.count == 0)
        #expect(solo.node.entryCount == entryCount - 2)
        let removed = solo.persisted.filter { if case .removeMember = $0.change { true } else { false } }
        #expect(removed.count == 2)
        // A peer that still has the tombstone does not bring it back.
        var tombstone = solo.peers[1].record(.forgotten)
        tombstone.forgottenAt = WallTime(milliseconds: 1_700_000_000_000 + 86_400_000)
        solo.hear([.member(tombstone)], from: 1)
        #expect(solo.node.table.count == 0)
    }

    @Test("A node whose clock is years off keeps and takes tombstones as the others do")
    func wrongClock() throws {
        let truth = WallTime(milliseconds: 1_700_000_000_000)
        for wrong: UInt64 in [0, 1_700_000_000_000 + 4 * 365 * 86_400_000] {
            var solo = Solo(peers: 4)
            solo.hear([.member(solo.peers[2].record(.left)), .member(solo.peers[3].record(.left))], from: 1)
            solo.wallOrigin = wrong
            for _ in 0..<2 {
                let ping = try solo.nextPing()
                solo.hear([solo.ack(ping.challenge, clock: truth)], from: ping.peer)
            }
            // It takes a tombstone that is years old, or in the future, by its own clock.
            var tombstone = solo.peers[2].record(.forgotten)
            tombstone.forgottenAt = WallTime(milliseconds: truth.milliseconds - 3_600_000)
            solo.hear([.member(tombstone)], from: 1)
            #expect(solo.node.member(RawPeer.id(3)) == nil)
            // It writes a tombstone that has not expired for the others.
            solo.command(.forget(RawPeer.id(4)))
            let position = try #require(solo.node.table.find(RawPeer.id(4)))
            let written = solo.node.table[position].record.forgottenAt.milliseconds
            #expect(written + 60_000 > truth.milliseconds && written < truth.milliseconds + 3_600_000)
        }
    }

    @Test("A new tombstone with the time of a wrong clock does not expire at once")
    func staleTombstone() throws {
        var solo = Solo(peers: 2)
        solo.die(2, by: 1)
        var tombstone = solo.peers[1].record(.forgotten)
        tombstone.forgottenAt = WallTime(milliseconds: 1)
        solo.hear([.member(tombstone)], from: 1)
        let position = try #require(solo.node.table.find(RawPeer.id(2)))
        #expect(solo.node.table[position].record.state == .forgotten)
        #expect(!solo.node.isExpired(solo.node.table[position].record))
    }

    @Test("A clone is reported once, and refuted once a second at most")
    func clones() {
        var solo = Solo(peers: 2)
        var raises = 0
        var clone = solo.node.own
        clone.bootTag &+= 1
        for _ in 0..<40 {
            let before = solo.node.own.incarnation
            clone.incarnation = before.next
            solo.hear([.member(clone)], from: 1)
            if solo.node.own.incarnation > before { raises += 1 }
            solo.run(for: .milliseconds(100))
        }
        let told = solo.events.filter { if case .cloned = $0 { true } else { false } }
        #expect(told.count == 1)
        #expect(raises <= 6)
    }

    @Test("Two living members with the same name are reported once")
    func nameConflict() {
        var solo = Solo(peers: 2)
        var impostor = RawPeer(3)
        var record = impostor.record
        record.name = "peer-1"
        solo.peers.append(impostor)
        for _ in 0..<3 { solo.hear([.member(record)], from: 3) }
        let told = solo.events.compactMap { event -> [NodeID]? in
            if case .nameConflict(let first, let second) = event { [first, second] } else { nil }
        }
        #expect(told == [[RawPeer.id(1), RawPeer.id(3)]])
        _ = impostor.sealed([])
    }
}
