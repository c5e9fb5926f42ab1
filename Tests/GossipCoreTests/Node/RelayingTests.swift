import GossipCore
import TestTraits
import Testing

@testable import Simulation

@Suite("How an entry reaches all nodes", .slow)
struct RelayingTests {
    private static let hosts = 100
    private static let payload = [UInt8](repeating: 7, count: 500)

    private func quietWorld() -> World {
        var world = World.settled(Self.hosts)
        world.settle(voters: 5)
        world.run(for: .seconds(20))
        return world
    }

    private func write(_ number: Int, in world: inout World) -> EntryKey {
        let key = EntryKey(space: Keyspace(rawValue: 64), bytes: [UInt8(number)])
        world.command(.put(key, payload: Self.payload, token: nil), at: number)
        return key
    }

    private func lacking(_ key: EntryKey, in world: World) -> Int {
        world.hosts.count { $0.isUp && $0.node?.entry(key) == nil }
    }

    private func receivedBytes(_ world: World) -> UInt64 {
        world.hosts.reduce(0) { $0 + ($1.node?.traffic.receivedBytes ?? 0) }
    }

    @Test("All have it before any comparison of maps could help, and each node gets fewer than three copies")
    func twoCopies() {
        var world = quietWorld()
        let before = receivedBytes(world)
        for number in 0..<10 {
            let key = write(number, in: &world)
            world.run(for: .milliseconds(100))
            #expect(lacking(key, in: world) == 0)
            world.run(for: .milliseconds(400))
        }
        // A datagram with the entry has 710 bytes.
        #expect((receivedBytes(world) - before) / UInt64(10 * Self.hosts) < 3 * 710)
    }

    @Test("Loss and nodes that have just crashed delay it only by seconds")
    func gapsInTheRing() {
        var world = quietWorld()
        world.lose(0.1)
        for number in 0..<5 {
            for host in 0..<3 { world.crash(50 + 3 * number + host) }
            let key = write(number, in: &world)
            world.run(for: .milliseconds(100))
            #expect(lacking(key, in: world) < 20)
            #expect(world.run(atMost: .seconds(10)) { lacking(key, in: $0) == 0 })
            world.run(for: .seconds(10))
        }
    }
}
