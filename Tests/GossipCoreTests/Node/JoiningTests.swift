import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Joining and healing")
struct JoiningTests {
    @Test("Nodes that know one seed find each other within two seconds", arguments: [2, 3, 20])
    func joins(count: Int) {
        var world = World(count)
        world.options.seeds = 1
        world.startAll()
        #expect(world.run(atMost: .seconds(2)) { $0.isComplete })
    }

    @Test("A node without peers is synchronised at once, and a node with seeds only after it asked them")
    func synchronised() {
        #expect(Solo(peers: 0).node.isSynchronised)
        var solo = Solo(peers: 0, hasSeeds: true)
        #expect(!solo.node.isSynchronised)
        // The only seed is the node itself, so nobody is left to ask.
        solo.command(.seeds([RawPeer.address(0)]))
        solo.run(for: .seconds(3))
        #expect(solo.node.isSynchronised)
        var other = Solo(peers: 0, hasSeeds: true)
        other.command(.seeds([RawPeer.address(1)]))
        other.run(for: .seconds(3))
        #expect(!other.node.isSynchronised)
        var pair = World.settled(2)
        pair.run(for: .seconds(2))
        #expect(pair.hosts.allSatisfy { $0.node?.isSynchronised == true })
    }

    @Test("A node resolves its seeds in each dial period while it is alone, then in every tenth")
    func seedsForEver() {
        var solo = Solo(peers: 0, hasSeeds: true)
        func asked() -> Int {
            solo.events.filter { if case .resolveSeeds = $0 { true } else { false } }.count
        }
        solo.run(for: .seconds(20) + .milliseconds(1))
        #expect((9...14).contains(asked()))
        solo.peers = [RawPeer(1)]
        solo.hear([.member(solo.peers[0].record)], from: 1)
        solo.clear()
        let end = solo.now + .seconds(40)
        while solo.now < end, let deadline = solo.node.nextDeadline {
            solo.sleep(max(.zero, deadline - solo.now))
            let before = solo.sent.count
            solo.handle(.wake)
            for datagram in solo.sent[before...] {
                if let ping = datagram.ping { solo.hear([solo.ack(ping.challenge)], from: datagram.to) }
            }
        }
        #expect((1...3).contains(asked()))
    }

    @Test("A seed that belongs to a living member is not dialled")
    func knownSeed() {
        var solo = Solo(peers: 2, hasSeeds: true)
        solo.command(.seeds([RawPeer.address(1), RawPeer.address(0), RawPeer.address(2)]))
        #expect(solo.sent.isEmpty)
    }

    @Test("A partition heals, and no living member is called dead afterwards", .slow)
    func heals() {
        var world = World.settled(12)
        let odd = Set(stride(from: 1, to: 12, by: 2))
        world.cut(odd)
        world.run(for: .seconds(60))
        #expect((0..<12).allSatisfy { world.tally.count($0, .dead) == 6 })
        world.heal()
        let falseDeaths = world.facts.falseDeaths
        #expect(world.run(atMost: .seconds(5)) { $0.isConverged })
        #expect(world.facts.falseDeaths == falseDeaths)
    }

    @Test("After all nodes stopped, they find each other again without their seeds")
    func massRestart() {
        var world = World.settled(8)
        for host in 0..<8 { world.crash(host) }
        world.run(for: .seconds(10))
        for host in world.options.seeds..<8 { world.start(host) }
        #expect(world.run(atMost: .seconds(3)) { $0.isComplete })
    }

    @Test("A member from the store is suspect until it answers")
    func unverified() throws {
        let peer = RawPeer(1)
        var solo = Solo(peers: 0, restored: Restored(members: [peer.record]))
        #expect(solo.state(1) == .suspect)
        #expect(!solo.node.isSynchronised)
        solo.peers = [peer]
        // This may be a recording from before the start, so it proves nothing (INV-9).
        solo.hear([solo.ping(from: 1)], from: 1)
        #expect(solo.state(1) == .suspect)
        let challenge = try solo.nextPing().challenge
        solo.hear([solo.ack(challenge)], from: 1)
        #expect(solo.state(1) == .alive)
        #expect(
            solo.events.contains {
                if case .member(let record, previous: .suspect) = $0 { record.state == .alive } else { false }
            })
    }

    @Test("A member from the store that is gone is called dead in time")
    func unverifiedDies() {
        var solo = Solo(peers: 0, restored: Restored(members: [RawPeer(1).record]))
        solo.run(for: .seconds(10))
        #expect(solo.state(1) == .dead)
    }

    @Test("A node that lost its disk learns from its peers which incarnation to exceed (INV-5)")
    func lostDisk() {
        var solo = Solo(peers: 2)
        var former = solo.node.own
        (former.bootTag, former.incarnation) = (former.bootTag &+ 1, Incarnation(5))
        solo.hear([.member(former)], from: 1)
        #expect(solo.node.own.incarnation == Incarnation(6))
        #expect(
            solo.persisted.contains {
                if case .incarnation(let incarnation) = $0.change { incarnation.number == 6 } else { false }
            })
        #expect(
            !solo.events.contains { if case .cloned = $0 { true } else { false } }, "a restart is no clone")
    }

    @Test("A node that is alone for hours keeps its local health")
    func lonelyHealth() {
        var solo = Solo(peers: 1)
        solo.run(for: .seconds(60))
        #expect(solo.state(1) == .dead)
        solo.run(for: .seconds(600))
        let score = solo.node.prober.health.score
        solo.run(for: .seconds(3_600))
        #expect(solo.node.prober.health.score == score)
        #expect(score <= 4)
    }

    @Test("A node that dials a seed hears of other members")
    func introductions() {
        var solo = Solo(peers: 20)
        solo.peers.append(RawPeer(30))
        solo.hear([solo.ping(from: 30, target: 0), .member(solo.peers[20].record)], from: 30)
        let told = solo.sent.last?.members.map(\.id) ?? []
        #expect(told.contains(solo.node.own.id))
        #expect(Set(told).count >= 6)
    }

    @Test("A node that is behind dials one peer after another, ever more slowly, until it agrees with one")
    func catchesUp() throws {
        var solo = Solo(peers: 4, hasSeeds: true)
        func dials() -> [Solo.Sent] { solo.sent.filter { $0.members.contains { $0.id == solo.node.own.id } } }
        solo.run(for: .seconds(2))
        let first = dials().count
        #expect((4...9).contains(first))
        solo.clear()
        solo.run(for: .seconds(20))
        // This is ten times as long, and includes dials of dead members.
        #expect(dials().count < 5 * first)
        let dial = try #require(dials().last)
        let challenge = try #require(dial.ping?.challenge)
        solo.hear([solo.ack(challenge)], from: dial.to)
        #expect(solo.node.isSynchronised || dial.at + Timing.lan.probeTimeout < solo.now)
    }
}
