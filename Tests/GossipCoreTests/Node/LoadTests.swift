import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Load and deaf hosts cause few false alarms", .slow)
struct LoadTests {
    private func settled(_ hosts: Int) -> World {
        var world = World.joined(hosts, seed: 1)
        world.startAll()
        world.run(for: .seconds(40))
        return world
    }

    private func isDead(_ host: Int, in world: World) -> Bool {
        world.hosts.contains { $0.node?.member(world.hosts[host].id)?.record.state == .dead }
    }

    @Test(
        "A node that is 4 s behind is called dead in a quiet mesh, but not in a burst of changes",
        arguments: [0, 150])
    func burst(bots: Int) throws {
        var world = settled(12)
        let slow = try #require(world.hosts.last { !$0.voting.isVoter }).index
        for bot in 0..<bots {
            _ = world.addBot(identity: "bot-\(bot)", fleet: "asia", home: (slow + 1 + bot % 11) % 12)
        }
        world.run(for: .seconds(1))
        world.perform(.pause(slow, for: .seconds(4)))
        #expect(world.run(atMost: .seconds(10)) { isDead(slow, in: $0) } == (bots == 0))

        world.run(for: .seconds(20))
        world.crash(slow)
        #expect(world.run(atMost: .seconds(5)) { isDead(slow, in: $0) })
    }

    @Test("A survey that a deaf host began makes few suspects when it hears again")
    func deafHost() {
        var study = StallStudy(hosts: 32, stalled: 1, stall: .deaf, hasLifeguard: true)
        study.perform(seed: 1, seconds: 200)
        #expect(study.falseSuspicions < 2_500 && study.allFalseDeaths == 0)
    }

    @Test("A restarted node lists 60 others within a quarter of a second")
    func restart() {
        var world = settled(61)
        world.crash(7)
        world.run(for: .seconds(8))
        world.start(7)
        world.run(for: .milliseconds(250))
        #expect(world.hosts[7].node?.members.count { $0.record.state == .alive } == 61)
    }
}
