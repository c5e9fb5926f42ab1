@testable import GossipCore
import Membership
import TestTraits
import Testing

@testable import Simulation

/// `scripts/test-more` runs the scenarios themselves, with a release build.
@Suite("Named scenarios")
struct ScenarioTests {
    @Test("The scenarios for known failures of other systems exist")
    func complete() {
        let named = [
            "never-heals", "resurrection", "incarnation-reset", "flapping-link", "replaced-host-same-name",
            "left-state-grows", "reports-starve-membership", "mass-join", "clock-in-2038", "seed-gone",
            "one-way-loss", "slow-node",
        ]
        #expect(Set(named).isSubset(of: Scenario.all.map(\.name)))
    }

    @Test("The disk of a host that left during a commit goes on when the host is back")
    func leftDuringCommit() {
        var disk = VirtualDisk()
        disk.enqueue(PersistRequest(change: .incarnation(Incarnation(7)), token: nil))
        disk.beginCommit()
        disk.close()
        #expect(disk.committed.incarnation == Incarnation(7))
        #expect(disk.isResting)
    }

    @Test("No voters are founded while a backup knows the former ones, and the backup brings them back")
    func votersInBackup() {
        var world = World(options: Scenario.options(1, 3))
        world.startAll()
        world.run(for: .seconds(10))
        let lineage = world.hosts[0].voting.lineage
        world.perform(.backUp(0))
        for host in 0..<3 {
            world.crash(host)
            world.perform(.loseState(host))
        }
        world.startAll()
        world.run(for: .seconds(10))
        #expect(world.hosts.allSatisfy { $0.voting.lineage == nil })
        world.crash(0)
        world.perform(.rollBack(0))
        world.start(0)
        world.run(for: .seconds(10))
        #expect(world.hosts.allSatisfy { $0.voting.lineage == lineage })
    }

    @Test("Twelve random runs have faults and violate no invariant", .slow)
    func swarm() {
        var total = Facts()
        for seed in 1...12 as ClosedRange<UInt64> {
            let outcome = Swarm.run(seed: seed).perform()
            #expect(outcome.violations == [], "seed \(seed)")
            total.add(outcome.facts)
        }
        #expect(total.lost > 0 && total.blocked > 0 && total.tampered > 0 && total.crashes > 0)
    }
}
