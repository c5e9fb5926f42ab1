import Membership
import Operations
import Testing

@testable import Simulation

struct StopRefusalTests {
    @Test("A stop is refused until the mesh is upgraded", arguments: [5, 6])
    func upgrade(level: UInt8) throws {
        var world = ProductWorld(seed: 1, hosts: 2, level: FeatureLevel(level))
        world.run(seconds: 20)
        let picture = try #require(world.operations[0].assessment?.picture)
        let objection = StopProgress.objection(to: try #require(picture.pools.first), picture)
        #expect(objection?.contains("Upgrade host-0 and host-1 first") == (level == 5 ? true : nil))
    }
}
