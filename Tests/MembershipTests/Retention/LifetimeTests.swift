import TestTraits
import Testing

@testable import GossipCore
@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("State grows with what is alive", .slow)
struct LifetimeTests {
    private func skip(_ world: inout World, days: Int, times: Int = 1) {
        for _ in 0..<times {
            for host in world.hosts.indices { world.hosts[host].clock.skip(.seconds(days * 86_400)) }
            world.run(for: .seconds(60))
        }
    }

    private func number(_ world: inout World, _ name: String, at host: Int = 0) -> UInt32? {
        world.register(host, name)
        world.run(for: .seconds(15))
        return world.cluster(host, name)?.number?.value
    }

    /// Without the checkers, which expect an identity to keep its number for ever.
    private func world(keeping identities: Int, level: FeatureLevel = .current) -> World {
        var options = Options(seed: 1, hosts: 3)
        (options.checks, options.settings.identitiesKept) = (false, identities)
        var world = World(options: options)
        for host in 0..<3 { world.hosts[host].level = level }
        world.startAll()
        world.run(for: .seconds(20))
        return world
    }

    @Test("Map, members and registers level off, and a new node follows over 1,024 changes of voters")
    func life() throws {
        var study = LifeStudy(seed: 1, identitiesKept: 300)
        (study.rounds, study.identities, study.voterChanges, study.visitors) = (24, 40, 44, 10)
        var samples: [LifeStudy.Sample] = []
        #expect(study.perform { samples.append($0) } == [])
        try #require(samples.count == 24)
        let (middle, last) = (samples[13], samples[23])
        #expect(last.voterSets > 1_024)
        #expect(last.entries <= middle.entries + 5)
        #expect(last.members <= middle.members + 2)
        // Each rotation keeps one. The fleet keeps those of its longest lap, whose length depends on timing (docs/reference/limits.md).
        // That lap may come late, so two samples cannot be compared. A leak for each change of voters would add 1,024.
        #expect(samples.allSatisfy { $0.registers <= 128 + $0.round })
    }

    @Test(
        "A cluster gets its number back within the limit, and a new one beyond it, also after a restart of all nodes"
    )
    func returning() {
        var world = world(keeping: 2)
        #expect(["a", "b", "c"].map { number(&world, $0) } == [1, 2, 3])
        world.crash(2)
        skip(&world, days: 31, times: 6)
        #expect(world.hosts[0].node?.entries(in: RegistrationEntry.space).isEmpty == true)
        world.crash(0)
        world.crash(1)
        // The third node still has all of it.
        world.startAll()
        #expect(world.run(atMost: .seconds(60)) { $0.isConverged })
        #expect(world.hosts.map { $0.node?.entries(in: NumberKey.space).count } == [2, 2, 2])
        #expect(["a", "b", "d", "c"].map { number(&world, $0, at: 2) } == [4, 2, 5, 3])
    }

    /// Host 3 does not vote. It stops while it knows the cluster `gone`, which is then forgotten. `kept` stays down.
    private func worldAfterForgetting(home: Int, days: Int) -> World {
        var options = Options(seed: 1, hosts: 5)
        (options.checks, options.keepsChanges, options.settings.retentionDays) = (false, true, 0)
        var world = World(options: options)
        for host in 3...4 { world.hosts[host].mayVote = false }
        for host in 0...3 { world.start(host) }
        world.run(for: .seconds(20))
        world.register(0, "kept")
        world.run(for: .seconds(60))
        world.register(home, "gone")
        world.run(for: .seconds(5))
        world.crash(3)
        world.run(for: .seconds(60))
        world.request(at: 0) { .forgetCluster($0, identity: "gone") }
        skip(&world, days: days, times: 3)
        #expect(world.hosts[0].node?.entries(in: RegistrationEntry.space).count == (days > 30 ? 1 : 2))
        world.changes = []
        return world
    }

    private func identities(_ world: World, at host: Int) -> [String]? {
        world.picture(host)?.fleets.flatMap(\.clusters).map(\.identity)
    }

    @Test(
        "A node that returns revives no forgotten cluster, also if it is cut off at first",
        arguments: [(home: 0, isCutOff: false), (3, false), (3, true)], [1, 31])
    func revival(_ story: (home: Int, isCutOff: Bool), days: Int) {
        var world = worldAfterForgetting(home: story.home, days: days)
        if story.isCutOff { world.cut([3]) }
        world.start(3)
        world.run(for: .seconds(60))
        world.heal()
        #expect(world.run(atMost: .seconds(90)) { $0.isConverged })
        #expect((0...3).allSatisfy { identities(world, at: $0) == ["kept"] })
        #expect(!world.changes.contains { if case .clusterRegistered = $0.change { true } else { false } })
        #expect(number(&world, "gone", at: 3) == 2)
    }

    @Test("A new node keeps a registration that is older than the horizon, and so does a home whose clock is")
    func belowTheHorizon() {
        var world = worldAfterForgetting(home: 0, days: 31)
        world.hosts[4].clock.wallOffset -= 100 * 86_400_000
        world.start(4)
        world.run(for: .seconds(30))
        #expect(number(&world, "new", at: 4) == 3)
        #expect([0, 1, 2, 4].allSatisfy { identities(world, at: $0) == ["kept", "new"] })
        #expect(world.cluster(0, "new")?.isUp == true)
    }

    @Test("A forgotten node takes its admission with it, and brings it back")
    func admission() {
        var world = world(keeping: 0)
        world.request(at: 0) { .admit($0, names: []) }
        world.run(for: .seconds(5))
        world.perform(.leave(2))
        skip(&world, days: 31, times: 4)
        #expect(world.hosts[0].voting.admitted?.count == 2)
        world.start(2)
        world.run(for: .seconds(90))
        #expect(world.hosts.allSatisfy { $0.voting.admitted?.count == 3 && $0.voting.isVoter })
    }

    @Test("A recovery keeps retired numbers taken")
    func recovery() throws {
        var world = world(keeping: 0)
        #expect(["a", "b"].map { number(&world, $0) } == [1, 2])
        skip(&world, days: 31, times: 6)
        let fleet = try #require(
            NumberRecovery(registers: [:], entries: world.hosts[0].disk.restored.entries).fleets.first)
        #expect((fleet.highest, fleet.known, fleet.withoutHolder) == (2, 0, []))
    }

    @Test("Nothing is removed while the mesh can go back to a release that keeps it")
    func oldMesh() {
        var world = world(keeping: 0, level: .first)
        #expect(number(&world, "a") == 1)
        skip(&world, days: 31, times: 6)
        #expect(world.hosts[0].node?.entries(in: RegistrationEntry.space).count == 1)
        #expect(number(&world, "a") == 1)
    }

    @Test("A partition heals without seeds after the majority has forgotten the other side")
    func longPartition() {
        var options = Options(seed: 1, hosts: 4)
        options.checks = false
        var world = World(options: options)
        world.hosts[3].mayVote = false
        world.startAll()
        world.run(for: .seconds(20))
        for host in 0..<4 { world.hosts[host].seeds = [] }
        world.cut([3])
        skip(&world, days: 31, times: 5)
        #expect(world.hosts[0].node?.holds(world.hosts[3].id) == false)
        world.heal()
        #expect(world.run(atMost: .seconds(60)) { $0.isConverged })
    }

    @Test(
        "Proposers that are laps behind never decide a number twice", arguments: 1...20 as ClosedRange<UInt64>
    )
    func laps(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var rolls = Array(repeating: Roll(register: RegisterKey(space: 1, name: [], index: 0)), count: 4)
        var registers: [RegisterKey: [UInt8]] = [:]
        var holders: [UInt32: [UInt8]] = [:]
        for step in 0..<2_000 {
            let place = min(random.below(4), random.below(4), random.below(4))
            let roll = rolls[place]
            let end = random.below(4) == 0 ? roll.endOfLap : nil
            let change = try #require(end ?? roll.change(adding: [Array("\(step)".utf8)]))
            let value = try #require(
                change.applied(to: registers[roll.nextRegister]) ?? registers[roll.nextRegister])
            registers[roll.nextRegister] = value
            #expect(rolls[place].follow(value) == true)
            let run = try #require(Roll.run(value))
            if let item = run.items.first {
                #expect(holders.updateValue(item, forKey: run.first) ?? item == item)
            }
        }
        #expect(holders.count > 500 && holders.keys.max() == UInt32(holders.count))
        #expect(registers.count < 64)
    }

    @Test("A proposer whose map lacks a number of an earlier lap gives none")
    func incompleteMap() throws {
        let (fleet, identity) = (try #require(FleetName("asia")), try #require(ClusterIdentity("a")))
        var ledger = Ledger(fleet: fleet, isBehind: false)
        var view = NumberView(
            voting: VotingStatus(), candidates: [], book: NumberBook(), isSynchronised: true)
        _ = ledger.enqueue(identity, asker: NodeID(high: 0, low: 1))
        // Slot 0 begins with number 2, and the others are empty.
        for _ in 0..<2 {
            for slot in ledger.begin(at: .zero, view).map(\.register.index) {
                _ = ledger.take(slot, .decided(slot == 0 ? [1, 2, 1, 98] : nil), at: .zero)
            }
        }
        #expect(ledger.roll.base == 1)
        #expect(ledger.begin(at: .zero, view).isEmpty == true)
        _ = view.book.take(NumberKey(fleet: fleet, number: ClusterNumber(1)), holder: identity)
        #expect(ledger.takeNumbered(view.book).map(\.number.value) == [1])
    }

    @Test("A limit is a problem from 80 % on", arguments: [19_999, 20_000])
    func warning(clusters: Int) throws {
        var world = World(1)
        let time = world.hosts[0].clock.wall(at: world.time)
        let payload = RegistrationEntry(
            fleet: try #require(FleetName("asia")), isDown: true, since: time, lastSeen: time, version: "",
            scrapeTarget: "", leases: nil
        ).encoded()
        world.crash(0)
        for number in 0..<clusters {
            let key = EntryKey(space: RegistrationEntry.space, bytes: Array("\(number)".utf8))
            world.hosts[0].disk.commit(
                .entry(
                    Entry(key: key, stamp: Stamp(ticks: 1, writer: NodeID(high: 0, low: 1)), payload: payload)
                ))
        }
        world.start(0)
        let told = world.assessment(0)?.judgement.problems.filter { $0.kind == .limit }.map(\.what.plain)
        #expect(told == (clusters < 20_000 ? [] : ["The mesh uses 80 % of its 25000 clusters"]))
    }

    @Test("A rotation that cannot name all nodes to shut out is refused, until some are forgotten")
    func exclusions() throws {
        var world = World(38)
        world.run(for: .seconds(5))
        let voter = try #require(world.hosts.first { $0.voting.isVoter }).index
        let others = world.hosts.filter { !$0.voting.isVoter }.map(\.name)
        func rotate(_ byte: UInt8, without names: [String]) throws -> Answer? {
            let key = try #require(GroupKey(bytes: Array(repeating: byte, count: 32)))
            let request = world.request(at: voter) { .rotateKey($0, key, without: names) }
            world.run(for: .seconds(5))
            if case .rotation(.begun) = world.answers[request] { return nil }
            return world.answers[request] ?? .rotation(.noDecision)
        }
        for host in world.hosts where !host.voting.isVoter { world.crash(host.index) }
        world.run(for: .seconds(15))
        #expect(try rotate(1, without: Array(others.dropLast())) == nil)
        #expect(try rotate(2, without: [others[32]]) == .rotation(.tooManyExcluded))
        #expect(world.forget(voter, others[0]) == .forget(.forgotten))
        #expect(try rotate(3, without: [others[32]]) == nil)
    }
}
