import GossipCore
import Sharding
import Testing

@testable import Membership
@testable import Simulation

@Suite("A fleet whose voters lost their majority for good")
struct RecoveryTests {
    /// Three hosts and six numbered clusters.
    private func fleet() -> (World, bots: [RequestID]) {
        var world = World(3)
        let bots = (0..<6).map { world.register($0 % 3, "bot-\($0)") }
        world.run(for: .seconds(5))
        #expect(bots.compactMap(world.number).sorted() == Array(1...6))
        return (world, bots)
    }

    private func state(_ host: Host) -> VoterRecovery.State {
        .init(owner: host.id, restored: host.disk.restored)
    }

    /// Does the same to a stopped node as `member-agent recover-voters`.
    private func recover(_ host: inout Host) throws -> Lineage {
        let recovery = try VoterRecovery([state(host)])
        #expect(!recovery.mayGoOn)
        let numbers = NumberRecovery(registers: recovery.registers, entries: recovery.entries)
        let lineage = Lineage(high: 0xAB, low: 1)
        host.disk.replace(with: recovery.founding(lineage, by: host.key, registers: numbers.registers))
        return lineage
    }

    /// Checks that each cluster gets its old number again at this node. A checker notices a number with two clusters.
    private func check(_ world: inout World, _ bots: [RequestID], at host: Int) {
        let again = bots.indices.map { world.register(host, "bot-\($0)", lease: world.lease(bots[$0])) }
        world.run(for: .seconds(5))
        #expect(again.map(world.number) == bots.map(world.number))
    }

    @Test("Pending clusters get the next numbers at the survivor, and what was told before is still true")
    func survivor() throws {
        var (world, bots) = fleet()
        world.crash(1)
        world.crash(2)
        world.register(0, "late")
        world.run(for: .seconds(60))
        let late = try #require(world.cluster(0, "late"))
        #expect(late.number == nil)
        world.crash(0)
        _ = try recover(&world.hosts[0])
        world.start(0)
        #expect(world.run(atMost: .seconds(10)) { $0.cluster(0, "late")?.number?.value == 7 })
        check(&world, bots, at: 0)
    }

    @Test("A lost voter that returns is refused, decides nothing, and comes over with adopt")
    func returned() throws {
        var (world, bots) = fleet()
        for host in 0..<3 { world.crash(host) }
        let lineage = try recover(&world.hosts[0])
        world.start(0)
        world.run(for: .seconds(5))
        world.start(1)
        let isSeen = world.run(atMost: .seconds(30)) {
            $0.hosts[0].voting.quarrel != nil && $0.hosts[1].voting.quarrel?.lineage == lineage
        }
        #expect(isSeen)
        let refused = world.register(1, "there")
        let settled = world.register(0, "here")
        world.run(for: .seconds(30))
        #expect(world.number(refused) == nil)
        #expect(world.number(settled) == 7)
        #expect(!world.hosts[1].voting.hasMajority)
        for host in 1...2 {
            world.crash(host)
            world.hosts[host].disk.replace(with: Restored(rows: [.adopting(lineage)]))
            world.start(host)
        }
        world.run(for: .seconds(20))
        let there = world.register(1, "there")
        world.run(for: .seconds(5))
        #expect(world.number(there) == 8)
        for host in 0..<3 {
            #expect(world.hosts[host].voting.quarrel == nil)
            #expect(world.hosts[host].voting.voters.count == 3)
            check(&world, bots, at: host)
        }
    }

    @Test(
        "A shard that a lost voter may have promised stays taken, even if the survivor had no register of its pool"
    )
    func promises() throws {
        let application = ShardApplication(shards: 1)
        var settings = Settings()
        settings.applications = [application]
        var world = World(3, settings: settings)
        world.run(for: .seconds(5))
        for host in 0..<3 { world.crash(host) }
        let recovery = try VoterRecovery([state(world.hosts[0])])
        let known = recovery.registers.filter { !ShardRegisters.owns($0.key) }
        #expect(known.count < recovery.registers.count)
        let registers = NumberRecovery(registers: known, entries: recovery.entries).registers
        let founded = recovery.founding(
            Lineage(high: 0xAB, low: 1), by: world.hosts[0].key, registers: registers)
        world.hosts[0].disk.replace(with: founded)
        world.start(0)
        let start = world.now
        var isConnected = false
        while !isConnected, world.now - start < .seconds(120) {
            world.run(for: .seconds(1))
            if case .connected? = world.answer(0, .connect(application.id, instance: nil)) {
                isConnected = true
            }
        }
        #expect(isConnected)
        #expect(world.now - start > .seconds(70))
    }

    @Test("Where a majority of the voters is at hand, nothing is to be recovered")
    func needless() throws {
        var world = World(3)
        world.run(for: .seconds(5))
        for host in 0..<3 { world.crash(host) }
        let two = try VoterRecovery([state(world.hosts[0]), state(world.hosts[2])])
        #expect(two.mayGoOn)
        #expect(two.survivors.count == 2)
        let one = try VoterRecovery([state(world.hosts[1])])
        #expect(!one.mayGoOn)
        #expect(one.survivors == [world.hosts[1].id])
    }
}
