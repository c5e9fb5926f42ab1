import Sharding
import TestTraits
import Testing

@testable import GossipCore
@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("A mesh is upgraded node by node")
struct UpgradeStoryTests {
    private func oldMesh(_ hosts: Int) -> World {
        var options = Options(seed: 1, hosts: hosts)
        options.report = { Issue.record("\($0)") }
        var world = World(options: options)
        for host in 0..<hosts { world.hosts[host].level = .first }
        world.startAll()
        world.run(for: .seconds(30))
        return world
    }

    private func install(_ level: UInt8, on hosts: some Sequence<Int>, _ world: inout World) {
        for host in hosts {
            world.crash(host)
            world.hosts[host].level = FeatureLevel(level)
            world.start(host)
            world.run(for: .seconds(5))
        }
    }

    private func levels(_ world: World) -> Set<UInt8> {
        Set(world.hosts.compactMap { $0.process?.roster.meshLevel.level.number })
    }

    @Test("A new mesh has its level at once")
    func newMesh() {
        var world = World(3)
        world.run(for: .seconds(3))
        #expect(levels(world) == [FeatureLevel.current.number])
    }

    @Test(
        "The level waits for the last node and the rollback window, at each level, and survives a restart of all",
        .slow
    )
    func rolling() {
        var world = oldMesh(6)
        for level in 2...FeatureLevel.current.number {
            install(level, on: 0..<5, &world)
            world.run(for: .seconds(700))
            install(level, on: [5], &world)
            world.run(for: .seconds(590))
            #expect(levels(world) == [level - 1])
            world.run(for: .seconds(15))
            #expect(levels(world) == [level])
        }
        for host in 0..<6 { world.crash(host) }
        world.startAll()
        #expect(levels(world) == [FeatureLevel.current.number])
    }

    @Test("A node that goes back holds the level, and is named", .slow)
    func rollback() throws {
        var world = oldMesh(3)
        install(2, on: 0..<3, &world)
        world.run(for: .seconds(500))
        install(1, on: [1], &world)
        world.run(for: .seconds(700))
        #expect(levels(world) == [1])
        #expect(UpgradeProgress(try #require(world.picture(0))).waiting.first?.nodes == ["host-1"])
    }

    @Test("A voter that is away holds the level", .slow)
    func absentVoter() {
        var world = oldMesh(3)
        world.crash(2)
        install(2, on: 0..<2, &world)
        world.run(for: .seconds(700))
        #expect(levels(world) == [1])
    }

    @Test(
        "A voter that returns outdated is named, and replaced if another node can vote", .slow,
        arguments: [5, 6])
    func outdated(hosts: Int) throws {
        var world = World(hosts)
        world.run(for: .seconds(5))
        // The first voter is the one that proposes changes.
        let old = try #require(world.hosts.first { $0.id == world.hosts[0].voting.voters.first })
        install(1, on: [old.index], &world)
        world.run(for: .seconds(30))
        let picture = try #require(world.picture((old.index + 1) % hosts))
        #expect(picture.meshLevel == .current)
        let problems = try #require(world.assessment((old.index + 1) % hosts)).judgement.problems
        #expect(problems.filter { $0.kind == .outdatedNode }.map(\.subject) == [old.name])
        #expect(picture.status.voting.voters.count == 5)
        #expect(picture.status.voting.voters.contains(old.id) == (hosts == 5))
    }

    @Test("Entries of unknown key spaces converge", arguments: [100, 128, 191] as [UInt8])
    func keySpaces(space: UInt8) {
        var world = World(3)
        let key = EntryKey(space: Keyspace(rawValue: space), bytes: [1])
        world.input(.gossip(.command(.put(key, payload: [7], token: nil))), to: 0)
        world.run(for: .seconds(5))
        #expect(world.hosts.map { $0.node?.entry(key)?.payload } == [[7], [7], [7]])
    }

    @Test(
        "A coordinator takes over registers of a later release, grants shards, and keeps the unknown fields")
    func longerRegisters() throws {
        let application = ShardApplication(shards: 2, buckets: 1)
        var settings = Settings()
        settings.applications = [application]
        var world = World(3, settings: settings)
        world.run(for: .seconds(5))
        let former = try #require(world.coordinator(of: application.id))
        let other = (former + 1) % 3
        world.crash(former)
        let (pool, slots) = (ShardRegisters.pool(application.id), ShardRegisters.slots(0, of: application.id))
        for key in [pool, slots] {
            let change = RegisterChange { $0.map { $0 + [7, 8, 9] } }
            world.input(.gossip(.command(.decide(key, change, within: .seconds(1)))), to: other)
        }
        world.run(for: .seconds(20))
        guard case .connected? = world.answer(other, .connect(application.id, instance: nil)) else {
            Issue.record("no shard was granted")
            return
        }
        for key in [pool, slots] {
            let value = try #require(world.hosts[other].node?.copy(of: key))
            #expect(Array(value.suffix(3)) == [7, 8, 9])
        }
    }

    @Test("A registration keeps unknown fields when its cluster registers again and goes down")
    func longerRegistration() throws {
        var world = World(3)
        world.register(0, "bot")
        world.run(for: .seconds(3))
        let key = RegistrationEntry.key(of: try #require(ClusterIdentity("bot")))
        var payload = try #require(world.hosts[0].node?.entry(key)?.payload) + [7, 8, 9]
        payload[1] |= 128
        world.input(.gossip(.command(.put(key, payload: payload, token: nil))), to: 0)
        world.run(for: .seconds(3))
        world.register(1, "bot")
        world.run(for: .seconds(60))
        let rewritten = try #require(world.hosts[2].node?.entry(key)?.payload)
        #expect(rewritten.suffix(3) == [7, 8, 9] && rewritten[1] & 129 == 129)
    }
}
