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

    @Test("A member that left stays listed for a day")
    func leaving() throws {
        let world = World()
        let (staying, leaving) = try (world.add(), world.add())
        world.run(seconds: 5)
        world.read(.leave, at: leaving)
        world.run(seconds: 5)
        for (hours, count) in [(23, 1), (1, 0)] {
            world.now = world.now + .seconds(hours * 3_600)
            world.run(seconds: 5)
            #expect(staying.board.members.count { $0.state == .left } == count)
        }
    }

    @Test(
        "A crash is found in the time of the profile", arguments: [(Timing.local, 3), (.lan, 4), (.wan, 14)])
    func detection(timing: Timing, seconds: Int) throws {
        let world = World()
        world.timing = timing
        for _ in 0..<5 { try world.add() }
        world.run(seconds: 30)
        world.members[4].crash()
        world.run(seconds: seconds)
        #expect(world.members[0].board.members.count { $0.state == .dead } == 1)
    }

    @Test("Members that took each other for dead come back, and are not synchronised meanwhile")
    func partition() throws {
        let world = World()
        let (first, second) = try (world.add(), world.add())
        for side in [0, 1, 0] {
            second.side = side
            world.run(seconds: 30)
            #expect(first.board.members.count { $0.state == .dead } == side)
            #expect(first.node.isSynchronised == (side == 0))
        }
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
