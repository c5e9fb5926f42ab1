import GossipCore
import Testing

@testable import Membership
@testable import Simulation

@Suite("A fleet of rosters")
struct StoryTests {
    private func fleets(_ picture: FleetPicture?) -> [String] {
        (picture?.fleets ?? []).map { fleet in
            fleet.name + " \(fleet.clustersUp)/\(fleet.clustersTotal) \\(fleet.rollup?.guilds ?? -1):"
                + fleet.clusters.map { cluster in
                    " #\(cluster.number?.value ?? 0) \(cluster.identity) \(cluster.down?.label ?? "up") "
                        + "\(cluster.lastSeen.milliseconds) \\(cluster.metrics?.guilds ?? -1) \(cluster.shards.count)"
                }.joined()
        }
    }

    @Test(
        "asia #1, #2, #3: one dies and keeps its number, a new one gets the next, the old one reclaims its own"
    )
    func story() throws {
        var world = World(3)
        for (node, name) in ["a", "b", "c"].enumerated() {
            let id = world.register(node, name)
            #expect(world.run(atMost: .seconds(1)) { $0.number(id) == UInt32(node) + 1 })
        }
        // b falls silent, the others beat.
        for _ in 0..<4 {
            world.run(for: .seconds(15))
            world.beat(0, "a", guilds: 10)
            world.beat(2, "c", guilds: 32)
        }
        world.run(for: .seconds(3))
        for node in 0..<3 {
            #expect(world.cluster(node, "b")?.down == .missedBeats)
            #expect(world.cluster(node, "b")?.number == ClusterNumber(2))
            let picture = try #require(world.picture(node))
            #expect(picture.fleets[0].clustersUp == 2)
            #expect(picture.fleets[0].clustersTotal == 3)
            #expect(picture.global?.guilds == 42)
        }
        let next = world.register(1, "d")
        world.run(for: .seconds(1))
        #expect(world.number(next) == 4)
        let back = world.register(2, "b")
        world.run(for: .seconds(1))
        #expect(world.number(back) == 2)
        world.run(for: .seconds(2))
        let shown = fleets(world.picture(0))
        #expect(fleets(world.picture(1)) == shown)
        #expect(fleets(world.picture(2)) == shown)
        #expect(world.cluster(0, "b")?.down == nil)
    }

    @Test("An identity that moves to another fleet is numbered there, and finds its old number on its return")
    func move() {
        var world = World(3)
        world.register(0, "first")
        world.run(for: .seconds(1))
        let here = world.register(1, "mover")
        world.run(for: .seconds(1))
        let there = world.register(1, "mover", fleet: "us")
        world.run(for: .seconds(1))
        let other = world.register(2, "other")
        world.run(for: .seconds(1))
        let back = world.register(2, "mover")
        world.run(for: .seconds(1))
        #expect([here, there, other, back].map(world.number) == [2, 1, 3, 2])
        #expect(world.picture(0)?.fleets.map(\.name) == ["asia"])
    }

    @Test("Registrations of one identity at one time share one decision and one lease")
    func concurrent() {
        var world = World(3)
        let ids = (0..<5).map { _ in world.register(1, "same") }
        world.run(for: .seconds(1))
        #expect(ids.allSatisfy { world.answers[$0] == world.answers[ids[0]] })
        #expect(world.number(ids[0]) == 1)
        // At three nodes at once, too, it is one number.
        let spread = (0..<3).map { world.register($0, "spread") }
        world.run(for: .seconds(2))
        #expect(spread.map(world.number) == [2, 2, 2])
    }

    @Test("A slow disk is waited for, each registration for its own time")
    func slowDisk() {
        var world = World(1)
        let first = world.register(0, "bot")
        world.run(for: .milliseconds(900))
        #expect(world.number(first) == 1)
        world.options.commitMilliseconds = 700...700
        let second = world.register(0, "bot")
        world.run(for: .milliseconds(690))
        #expect(world.answers[second] == nil)
        // One commit may be on its way, and the next has the registration.
        world.run(for: .milliseconds(720))
        #expect(world.number(second) == 1)
        // Later than that it is pending, but never before the registration is on the disk.
        world.options.commitMilliseconds = 2_200...2_200
        let third = world.register(0, "other")
        world.run(for: .milliseconds(5_900))
        #expect(world.answers[third] == nil)
        world.run(for: .milliseconds(200))
        #expect(world.answers[third] != nil)
        #expect(world.number(third) == nil)
    }

    @Test("The wait for a stuck disk is limited, and a repeated request finds the first one")
    func stuckDisk() {
        var world = World(1)
        world.run(for: .seconds(1))
        world.options.commitMilliseconds = 20_000...20_000
        let ids = (0..<3).map { _ in
            let id = world.register(0, "bot")
            world.run(for: .milliseconds(6_100))
            return id
        }
        // Without votes on its disk there is no majority. A client waits one second for its number and three for the disk,
        // and three more each time that it asks again.
        #expect(world.answers[ids[0]] == .register(.notDurable))
        #expect(world.answers[ids[1]] == .register(.notDurable))
        #expect(world.beat(0, "bot") == .heartbeat(.accepted))
        let last = world.register(0, "bot")
        world.run(for: .milliseconds(2_500))
        #expect(world.lease(last) != nil, "the registration is on the disk, and nobody said so")
    }

    @Test("A registration that changes while the disk is stuck is refused in time, too")
    func changedOnStuckDisk() {
        var world = World(1)
        world.run(for: .seconds(1))
        world.options.commitMilliseconds = 20_000...20_000
        let first = world.register(0, "bot")
        world.run(for: .milliseconds(9_100))
        #expect(world.answers[first] == .register(.notDurable))
        let changed = world.register(0, "bot", version: "0.4.3")
        world.run(for: .milliseconds(3_100))
        #expect(world.answers[changed] == .register(.notDurable))
    }

    @Test("A beat of an unknown identity is told so, and NFC and NFD are two identities")
    func unknown() {
        var world = World(1)
        world.register(0, "caf\u{E9}")
        world.run(for: .seconds(1))
        #expect(world.beat(0, "caf\u{E9}") == .heartbeat(.accepted))
        #expect(world.beat(0, "cafe\u{301}") == .heartbeat(.unknownIdentity))
        #expect(world.beat(0, "") == .heartbeat(.unknownIdentity))
        // One identity would move to the other fleet.
        world.register(0, "cafe\u{301}", fleet: "us")
        world.run(for: .seconds(1))
        #expect(world.picture(0)?.fleets.map(\.name) == ["asia", "us"])
    }

    @Test("A beat at another node moves the home there, and the former home no longer judges")
    func moveOfHome() {
        var world = World(3)
        world.register(0, "bot")
        world.run(for: .seconds(1))
        for _ in 0..<8 {
            world.run(for: .seconds(15))
            world.beat(2, "bot", guilds: 7)
        }
        world.run(for: .seconds(2))
        for node in 0..<3 {
            #expect(world.cluster(node, "bot")?.home == world.hosts[2].id)
            #expect(world.cluster(node, "bot")?.down == nil)
            #expect(world.cluster(node, "bot")?.metrics?.guilds == 7)
            #expect(world.cluster(node, "bot")?.shards.map(\.id) == ["0"])
            // One point for each interval, at every node, though nobody looked.
            #expect((7...8).contains(world.cluster(node, "bot")?.history.count ?? 0))
        }
    }

    @Test("The clusters of a dead home are down at once and everywhere, and up again by a beat elsewhere")
    func deadHome() {
        var world = World(3)
        world.register(2, "bot")
        world.run(for: .seconds(2))
        world.beat(2, "bot", guilds: 5)
        world.run(for: .seconds(2))
        world.crash(2)
        #expect(world.run(atMost: .seconds(20)) { $0.cluster(0, "bot")?.down == .nodeDead })
        #expect(world.run(atMost: .seconds(5)) { $0.cluster(1, "bot")?.down == .nodeDead })
        #expect(world.picture(0)?.global?.guilds == 0)
        world.beat(1, "bot")
        world.run(for: .seconds(1))
        #expect(world.cluster(0, "bot")?.down == nil)
        #expect(world.cluster(0, "bot")?.number == ClusterNumber(1))
        // A beat without a snapshot keeps the former report.
        #expect(world.cluster(0, "bot")?.metrics?.guilds == 5)
    }

    @Test("A home that restarts gives its clusters one full time to live, then calls them down")
    func restartedHome() {
        var world = World(3)
        world.register(2, "bot")
        world.run(for: .seconds(2))
        world.crash(2)
        world.start(2)
        world.run(for: .seconds(40))
        #expect(world.cluster(0, "bot")?.down == nil)
        world.run(for: .seconds(10))
        #expect(world.cluster(0, "bot")?.down == .missedBeats)
        // Its reports count from 1 again and are taken all the same.
        world.beat(2, "bot", guilds: 9)
        world.run(for: .seconds(2))
        #expect(world.cluster(0, "bot")?.metrics?.guilds == 9)
        #expect(world.cluster(0, "bot")?.down == nil)
    }

    @Test("A home that was cut off when its cluster moved does not keep down what beats elsewhere")
    func contradiction() {
        var world = World(3)
        world.register(2, "bot")
        world.run(for: .seconds(2))
        world.cut([2])
        for _ in 0..<6 {
            world.run(for: .seconds(15))
            world.beat(0, "bot", guilds: 1)
        }
        #expect(world.cluster(2, "bot")?.down == .missedBeats)
        world.heal()
        let isUp = world.run(atMost: .seconds(8)) { world in
            (0..<3).allSatisfy { node in
                let cluster = world.cluster(node, "bot")
                return cluster?.home == world.hosts[0].id && cluster?.down == nil
            }
        }
        #expect(isUp)
    }

    @Test("A bot that registers elsewhere while its home is cut off keeps its new lease")
    func leaseAfterCut() throws {
        var settings = Settings()
        settings.requireLease = true
        var world = World(3, settings: settings)
        let first = world.register(2, "bot")
        world.run(for: .seconds(2))
        world.cut([2])
        world.run(for: .seconds(15))
        let second = world.register(0, "bot", lease: world.lease(first))
        for _ in 0..<5 {
            world.run(for: .seconds(15))
            #expect(world.beat(0, "bot", lease: world.lease(second)) == .heartbeat(.accepted))
        }
        #expect(world.cluster(2, "bot")?.down == .missedBeats)
        world.heal()
        for _ in 0..<3 {
            world.run(for: .seconds(8))
            #expect(world.beat(0, "bot", lease: world.lease(second)) == .heartbeat(.accepted))
        }
    }

    @Test("A report of many pages arrives whole, and the shards of the former one go")
    func pages() {
        var world = World(2)
        let (home, voter) = world.hosts[1].voting.isVoter ? (0, 1) : (1, 0)
        world.register(home, "bot")
        world.run(for: .seconds(1))
        for count in [200, 90, 3] {
            world.run(for: .seconds(30))
            world.beat(home, "bot", guilds: Double(count), shards: count)
            world.run(for: .seconds(5))
            for node in 0..<2 {
                #expect(world.cluster(node, "bot")?.shards.count == count)
                #expect(world.cluster(node, "bot")?.metrics?.guilds == Double(count))
            }
        }
        #expect(world.cluster(voter, "bot")?.history.count == 3)
    }

    @Test("The clusters of a node that left are down for that reason")
    func leftHome() {
        var world = World(3)
        world.register(2, "bot")
        world.run(for: .seconds(2))
        world.perform(.leave(2))
        world.run(for: .seconds(3))
        #expect(world.cluster(0, "bot")?.down == .left)
        #expect(world.cluster(1, "bot")?.down == .left)
        #expect(!world.hosts[2].isUp)
    }

    @Test("Two pictures share the clusters that did not change, and the version rises only with a change")
    func sharing() {
        var world = World(1)
        for cluster in 0..<50 { world.register(0, "bot-\(cluster)") }
        world.run(for: .seconds(1))
        let first = world.picture(0)
        let again = world.picture(0)
        #expect(first?.version == again?.version)
        world.beat(0, "bot-7", guilds: 4)
        let second = world.picture(0)
        #expect((second?.version ?? 0) > (first?.version ?? 0))
        for (one, other) in zip(first?.fleets[0].clusters ?? [], second?.fleets[0].clusters ?? []) {
            #expect((one === other) == (one.identity != "bot-7"))
        }
        #expect(second?.fleets[0].clusters[7].metrics?.guilds == 4)
        #expect(first?.fleets[0].clusters[7].metrics?.guilds == 0)
    }

    @Test("A hasty bot is published twice at once, then once an interval, and its newest report is not lost")
    func pace() {
        var world = World(2)
        let (home, voter) = world.hosts[1].voting.isVoter ? (0, 1) : (1, 0)
        world.register(home, "bot")
        world.run(for: .seconds(1))
        for second in 1...10 {
            world.beat(home, "bot", guilds: Double(second))
            world.run(for: .seconds(1))
        }
        #expect(world.cluster(voter, "bot")?.metrics?.guilds == 2)
        world.run(for: .seconds(15))
        #expect(world.cluster(voter, "bot")?.metrics?.guilds == 10)
        #expect(world.cluster(home, "bot")?.metrics?.guilds == 10)
    }

    @Test("Shards that move are reported before their turn, but a bot that flaps is paced")
    func movedShards() {
        var world = World(2)
        let (home, voter) = world.hosts[1].voting.isVoter ? (0, 1) : (1, 0)
        world.register(home, "bot")
        let shown = [0, 0, 0, 4, 0, 3].map { shards in
            world.beat(home, "bot", guilds: Double(shards * 10), shards: shards, shardsUp: shards)
            world.run(for: .seconds(1))
            return world.cluster(voter, "bot")?.metrics?.guilds
        }
        #expect(shown == [0, 0, 0, 40, 0, 0])
        world.run(for: .seconds(15))
        #expect(world.cluster(voter, "bot")?.metrics?.guilds == 30)
    }

    @Test("The dead and the left can be forgotten, the living and the unknown cannot")
    func forget() {
        var world = World(3)
        #expect(world.forget(0, "host-2") == .forget(.stillAlive))
        #expect(world.forget(0, "host-0") == .forget(.stillAlive))
        #expect(world.forget(0, "nobody") == .forget(.notFound))
        world.crash(2)
        world.run(for: .seconds(20))
        #expect(world.forget(0, "host-2") == .forget(.forgotten))
        world.run(for: .seconds(2))
        #expect(world.picture(1)?.members.map(\.record.name).sorted() == ["host-0", "host-1"])
    }

    @Test("Registrations beyond the cap are refused, known identities are not")
    func cap() {
        var settings = Settings()
        settings.clustersMax = 2
        var world = World(1, settings: settings)
        let ids = ["a", "b", "c", "a"].map { name in
            defer { world.run(for: .seconds(1)) }
            return world.register(0, name)
        }
        world.run(for: .seconds(1))
        #expect(ids.map(world.number) == [1, 2, nil, 1])
        #expect(world.answers[ids[2]] == .register(.capReached))
    }

    @Test("With leases required, only the holder of a lease registers and beats for an identity")
    func leases() throws {
        var settings = Settings()
        settings.requireLease = true
        var world = World(2, settings: settings)
        let id = world.register(0, "bot")
        world.run(for: .seconds(1))
        let first = try #require(world.lease(id))
        #expect(first.utf8.count == 43)
        #expect(world.beat(1, "bot", lease: first) == .heartbeat(.accepted))
        #expect(world.beat(1, "bot", lease: "wrong") == .heartbeat(.leasedToAnother))
        #expect(world.beat(1, "bot") == .heartbeat(.leasedToAnother))
        let thief = world.register(1, "bot", lease: "wrong")
        world.run(for: .seconds(1))
        #expect(world.answers[thief] == .register(.leasedToAnother))
        // The answer to the second registration is lost; the third presents the first lease again.
        world.register(1, "bot", lease: first)
        world.run(for: .seconds(1))
        let third = world.register(0, "bot", lease: first)
        world.run(for: .seconds(1))
        #expect(world.number(third) == 1)
        let fourth = world.register(0, "bot", lease: first)
        world.run(for: .seconds(1))
        #expect(world.answers[fourth] == .register(.leasedToAnother))
    }

    @Test("The map holds no lease, only its hash")
    func leaseHash() throws {
        var world = World(2)
        let id = world.register(0, "bot")
        world.run(for: .seconds(2))
        let lease = try #require(world.lease(id))
        let key = try RegistrationEntry.key(of: #require(ClusterIdentity("bot")))
        let entry = try #require(world.hosts[1].node?.entry(key))
        let secret = Array(lease.utf8)
        let found = entry.payload.indices.contains { entry.payload[$0...].starts(with: secret) }
        #expect(!found)
        #expect(RegistrationEntry(decoding: entry.payload)?.leases?.current == LeaseHashes.hash(lease))
    }
}
