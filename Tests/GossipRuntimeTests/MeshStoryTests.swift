import GossipCore
import Synchronization
import Testing

@testable import GossipRuntime

@Suite("A mesh in virtual time")
struct MeshStoryTests {
    @Test(
        "A member that has been dead for three days is forgotten, but not by one that is alone",
        arguments: [2, 3])
    func forgetting(count: Int) throws {
        let world = World()
        for _ in 0..<count { try world.add() }
        world.run(seconds: 5)
        world.members[count - 1].crash()
        world.run(seconds: 60)
        world.now = world.now + .seconds(71 * 3_600)
        world.run(seconds: 30)
        #expect(world.members[0].board.members.count { $0.state == .dead } == 1)
        world.now = world.now + .seconds(3_600)
        world.run(seconds: 30)
        #expect(world.members[0].board.members.count { $0.state == .dead } == (count == 2 ? 1 : 0))
    }

    @Test("A member with another key does not get in, and both sides say why, once")
    func wrongKey() throws {
        let world = World()
        for _ in 0..<2 { try world.add(key: .random()) }
        world.run(seconds: 30)
        #expect(world.members.allSatisfy { $0.board.members.count == 1 })
        let lines = world.warnings.lines.withLock { $0 }
        #expect(
            lines.count == 2 && lines[0].contains("another key")
                && lines[1].contains("no other member answers"))
    }
}
