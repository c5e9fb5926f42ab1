import GossipCore
import TestTraits
import Testing

@testable import Membership
@testable import Simulation
@testable import Sharding

@Suite("A bot leaves its session at Discord to the next one")
struct HandoverStoryTests {
    private static let application = ShardApplication(shards: 1, buckets: 1)
    private let text = Array(#"{"seq":7}"#.utf8)

    private struct Grant {
        var session: SessionID
        var sleepSeconds: Double
        var handover: [UInt8]
    }

    private func world() -> World {
        var settings = Settings()
        settings.applications = [Self.application]
        var world = World(3, settings: settings)
        world.run(for: .seconds(3))
        return world
    }

    private func connect(_ world: inout World, _ node: Int, resumes: Bool) throws -> Grant {
        let request = ShardRequest.connect(Self.application.id, instance: nil, can: resumes ? .resume : [])
        let answer = world.answer(node, request)
        guard case .connected(let session, _, _, let sleep, _, let handover, _)? = answer else {
            throw Surprise(answer: answer)
        }
        return Grant(session: session, sleepSeconds: sleep, handover: handover)
    }

    private struct Surprise: Error { var answer: ShardAnswer? }

    private func leave(_ world: inout World, _ node: Int, _ session: SessionID, _ handover: [UInt8]) {
        let request = ShardRequest.disconnect(Self.application.id, session, handover: handover)
        #expect(world.answer(node, request) == .done)
    }

    @Test("The next bot gets it at any node, and need not wait for a turn to identify. It gets it once")
    func next() throws {
        var world = self.world()
        let first = try connect(&world, 0, resumes: true)
        #expect(first.handover.isEmpty)
        leave(&world, 1, first.session, text)
        let second = try connect(&world, 2, resumes: true)
        #expect(second.handover == text && second.sleepSeconds == 0)
        // This one crashed after it resumed, so what the first bot left is out of date.
        leave(&world, 2, second.session, [])
        let third = try connect(&world, 0, resumes: true)
        #expect(third.handover.isEmpty && third.sleepSeconds > 0)
    }

    @Test("A bot that cannot resume gets nothing, and a turn to identify. Nobody resumes after it")
    func stranger() throws {
        var world = self.world()
        let first = try connect(&world, 0, resumes: false)
        leave(&world, 0, first.session, text)
        let second = try connect(&world, 0, resumes: false)
        #expect(second.handover.isEmpty && second.sleepSeconds > 0)
        leave(&world, 0, second.session, [])
        #expect(try connect(&world, 0, resumes: true).handover.isEmpty)
    }

    @Test("After a minute it is too late", .slow)
    func late() throws {
        var world = self.world()
        let first = try connect(&world, 0, resumes: true)
        leave(&world, 0, first.session, text)
        world.run(for: Handovers.span)
        #expect(try connect(&world, 0, resumes: true).handover.isEmpty)
    }
}
