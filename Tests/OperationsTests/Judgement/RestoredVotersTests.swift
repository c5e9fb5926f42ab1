import GossipCore
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("What is said about restored voters")
struct RestoredVotersTests {
    /// Backs up the three voters in turn, with decisions in between, and restores some of them.
    private func world(restoring restored: [Int]) -> World {
        var options = Options(seed: 1, hosts: 3)
        options.expects = 3
        var world = World(options: options)
        world.startAll()
        world.run(for: .seconds(12))
        for host in 0..<3 {
            world.perform(.backUp(host))
            for proposer in 0..<3 where host < 2 {
                let key = RegisterKey(space: 1, name: [UInt8(host), UInt8(proposer)], index: 0)
                world.command(.decide(key, .ifEmpty([1]), within: .seconds(1)), at: proposer)
                world.run(for: .seconds(1))
            }
        }
        for host in restored { world.crash(host) }
        for host in restored { world.perform(.rollBack(host)) }
        world.startAll()
        world.run(for: .seconds(5))
        return world
    }

    private func problems(_ world: World) -> [[Problem]] {
        (0..<3).map { world.assessment($0)?.judgement.problems.filter { $0.severity > .notice } ?? [] }
    }

    @Test("For one of three, waiting is enough")
    func minority() {
        var world = world(restoring: [0])
        for found in problems(world) {
            #expect(found.map(\.kind) == [.oldCopy])
            #expect(found.first?.remedy.plain.hasPrefix("Wait a minute") == true)
        }
        world.run(for: .seconds(30))
        #expect(problems(world) == [[], [], []])
        #expect(world.hosts.allSatisfy { $0.voting.isVoter })
    }

    @Test("For all of them, every node names the one with the newest backup, where the recovery is accepted")
    func all() throws {
        var world = world(restoring: [0, 1, 2])
        world.run(for: .seconds(30))
        for found in problems(world) {
            let remedy = found.first { $0.kind == .noMajority }?.remedy.plain
            #expect(remedy?.contains("On host-2, run member-agent recover-voters") == true)
        }
        let newest = world.hosts[2]
        #expect(try !VoterRecovery([.init(owner: newest.id, restored: newest.disk.restored)]).mayGoOn)
    }
}
