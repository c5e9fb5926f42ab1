import GossipCore
import Membership
import TestTraits
import Testing

@testable import Simulation

/// Attacks by a member that ignores the protocol, and nodes with another key or another version (docs/internals/threats.md).
@Suite("Hostile members, foreign keys and other versions")
struct HostileTests {
    /// Eight hosts with six bots. From 15 s on, each attack hits another host.
    private func run(_ attacks: [Attack], count: Int = 100) -> Run {
        let steps = attacks.enumerated().map { number, kind in
            Step(.seconds(15 + 3 * number), .attack(number % 8, kind, count: count))
        }
        let stops = (0..<6).map { Step(.seconds(60), .stopBot($0)) }
        return Run(
            title: "hostile", options: Scenario.options(9, 8),
            steps: Scenario.starts(0..<8) + Scenario.bots(6, hosts: 8, from: .seconds(3)) + steps + stops,
            faultsEnd: .seconds(60), bound: .seconds(10))
    }

    @Test("Invalid datagrams change no state", .slow, arguments: Attack.allCases.filter(\.isVoid))
    func void(attack: Attack) {
        // INV-9 compares the state before and after each datagram.
        let outcome = run([attack]).perform()
        #expect(outcome.violations == [])
        #expect(outcome.facts.forged == 100)
        #expect(outcome.facts.falseDeaths == 0)
    }

    @Test("Nobody believes that a healthy member is dead, and invented members are soon called dead", .slow)
    func accused() {
        var run = run([.accusations, .members, .counters, .accusations, .members])
        run.expectation = { world in
            let isLiving = world.hosts.contains { host in
                host.node?.members.contains { $0.record.name == "nobody" && $0.record.state == .alive }
                    ?? true
            }
            return isLiving ? "an invented member is alive" : nil
        }
        let outcome = run.perform()
        #expect(outcome.violations == [])
        #expect(outcome.facts.falseSuspicions > 0, "no accusation was heard, so nothing was tested")
        #expect(outcome.facts.falseDeaths == 0)
    }

    @Test("Forged registrations, reports and candidacies change neither numbers nor voters", .slow)
    func entries() {
        var run = run([.entries, .numbers, .entries, .numbers])
        run.expectation = { world in
            let voters = world.hosts.map { $0.process?.roster.node.voting.voters ?? [] }
            guard let first = voters.first, first.count == 5, voters.allSatisfy({ $0 == first }) else {
                return "\(voters.map(\.count)) voters"
            }
            return nil
        }
        let outcome = run.perform()
        #expect(outcome.violations == [])
        #expect(outcome.facts.numbersGiven == 6)
    }

    @Test("Unknown records are skipped, and datagrams of another wire version are not opened", .slow)
    func versions() {
        var run = run([.unknownRecords, .foreignVersion])
        run.expectation = { world in
            let newer = world.hosts[0].process?.roster.node.traffic
            let other = world.hosts[1].process?.roster.node.traffic
            if newer?[.malformed] != 0 { return "unknown records made datagrams malformed" }
            return other?[.version] == 100 ? nil : "another version was opened"
        }
        #expect(run.perform().violations == [])
    }

    @Test(
        "A host with the group key of another mesh stays alone, and joins when it gets the right one")
    func foreignKey() {
        let steps =
            Scenario.starts(0..<6) + [
                Step(.seconds(5), .crash(5)), Step(.seconds(5), .rekey(5, isForeign: true)),
                Step(.seconds(6), .start(5)), Step(.seconds(40), .crash(5)),
                Step(.seconds(40), .rekey(5, isForeign: false)), Step(.seconds(41), .start(5)),
            ]
        var run = Run(
            title: "foreign-key", options: Scenario.options(4, 6), steps: steps, faultsEnd: .seconds(41),
            bound: .seconds(10))
        run.expectation = { world in
            let unknown = world.hosts[0].process?.roster.node.traffic[.unknownKey] ?? 0
            return unknown > 0 ? nil : "no datagram with the foreign key arrived"
        }
        let outcome = run.perform()
        #expect(outcome.violations == [])
        #expect(outcome.facts.foreignKeys == 1)
    }

    @Test("A host with the group key of another mesh never becomes a member")
    func foreignKeyNeverJoins() {
        var world = World(options: Scenario.options(4, 6))
        world.schedule(
            [Step(.zero, .rekey(5, isForeign: true))] + Scenario.starts(0..<6))
        world.run(until: .seconds(60))
        #expect((0..<5).allSatisfy { world.tally.holds($0, 5) == nil })
        #expect((0..<5).allSatisfy { world.tally.holds(5, $0) == nil })
        #expect((0..<5).allSatisfy { world.tally.count($0, .alive) == 4 })
    }
}
