import GossipCore
import Logging
import Synchronization
import Testing

@testable import GossipRuntime

/// Members of a mesh in virtual time, on a network without delay.
private final class World {
    final class Warnings: Sendable {
        let lines = Mutex<[String]>([])
    }

    struct Handler: LogHandler {
        let warnings: Warnings
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { warnings.lines.withLock { $0.append("\(event.message)") } }
    }

    var now = Instant.zero + .seconds(1)
    var members: [(address: Address, machine: MeshMachine, board: MeshBoard)] = []
    let warnings = Warnings()

    func add(key: GroupKey) throws {
        let address = Address(ipv4: 0x0A00_0001 + UInt32(members.count), port: 1)
        let seeds = members.prefix(1).map(\.address)
        let plan = try MeshPlan(
            name: "\(members.count)", key: key, bind: "\(address)", seeds: seeds.map(\.description),
            advertise: nil,
            stateDirectory: nil, timing: .lan)
        let identity = NodeIdentity(
            key: NodeKey.random().signingKey, incarnation: Incarnation(1), restored: Restored())
        let node = Node(
            configuration: try plan.configuration(identity, AddressChoice(address)), restored: Restored(),
            now: now)
        let (board, handler) = (MeshBoard(node), Handler(warnings: warnings))
        let machine = MeshMachine(
            node, board: board, log: Logger(label: "test") { _ in handler },
            clock: { [unowned self] in
                Moment(now: now, wall: WallTime(milliseconds: now.nanoseconds / 1_000_000))
            },
            resolveSeeds: {})
        members.append((address, machine, board))
        step(from: address) { machine.read(.seeds(seeds, isFirstSeed: false), into: &$0) }
    }

    func run(seconds: Int) {
        for _ in 0..<seconds * 20 {
            now = now + .milliseconds(50)
            for member in members { step(from: member.address) { member.machine.handle(.wake, into: &$0) } }
        }
    }

    private func step(from sender: Address, _ act: (inout Outbox) -> Void) {
        var outbox = Outbox()
        act(&outbox)
        for datagram in outbox.datagrams {
            guard let receiver = members.first(where: { $0.address == datagram.to }) else { continue }
            var bytes = Array(outbox.bytes[datagram.range])
            step(from: receiver.address) { outbox in
                bytes.withUnsafeMutableBytes {
                    receiver.machine.handle(.datagram($0, from: sender), into: &outbox)
                }
            }
        }
    }
}

@Suite("A mesh in virtual time")
struct MeshStoryTests {
    @Test(
        "A member that has been dead for three days is forgotten, but not by one that is alone",
        arguments: [2, 3])
    func forgetting(count: Int) throws {
        let (world, key) = (World(), GroupKey.random())
        for _ in 0..<count { try world.add(key: key) }
        world.run(seconds: 5)
        world.members.removeLast()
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
