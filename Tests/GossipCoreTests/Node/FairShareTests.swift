import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("What one member can take from the others")
struct FairShareTests {
    private let space = Keyspace(rawValue: 1)

    /// One of three members, and the keys of the other two.
    private struct Mesh {
        var node: Node
        let others: [SigningKey]
        private var outbox = Outbox()

        init() throws {
            var world = World(3)
            world.startAll()
            world.settle(voters: 3)
            node = try #require(world.hosts[0].node)
            others = world.hosts[1...].map(\.key)
        }

        mutating func hear(_ entry: Entry) {
            node.mergeEntry(entry, isReconciliation: false, into: &outbox)
            outbox.removeAll()
        }

        mutating func hear(_ record: MemberRecord) {
            node.mergeRecord(record, from: others[0].id, isReconciliation: false, into: &outbox)
            outbox.removeAll()
        }
    }

    /// - Parameter writer: who wrote it, as the entry says.
    private func entry(_ number: Int, writer: SigningKey, signer: SigningKey) -> Entry {
        var entry = Entry(
            key: EntryKey(space: space, bytes: Array("\(number)".utf8)),
            stamp: Stamp(ticks: 5, writer: writer.id), payload: [1])
        entry.sign(by: signer)
        return entry
    }

    @Test("Nobody can write an entry in the name of another member")
    func names() throws {
        try SignatureScheme.$current.withValue(.double) {
            var mesh = try Mesh()
            let (victim, liar) = (mesh.others[0], mesh.others[1])
            mesh.hear(entry(1, writer: victim, signer: liar))
            var unsigned = entry(1, writer: victim, signer: victim)
            unsigned.proof = []
            mesh.hear(unsigned)
            #expect(mesh.node.entries(in: space).isEmpty)
            mesh.hear(entry(1, writer: victim, signer: victim))
            #expect(mesh.node.entries(in: space).count == 1)
        }
    }

    @Test("A member that writes as much as it can leaves half of the map to the others", .slow)
    func entries() throws {
        try SignatureScheme.$current.withValue(.double) {
            var mesh = try Mesh()
            let (other, flooder) = (mesh.others[0], mesh.others[1])
            for number in 0..<Limits.entriesMax { mesh.hear(entry(number, writer: flooder, signer: flooder)) }
            let count = mesh.node.entries(in: space).count
            #expect((Limits.entriesMax / 2 - 100...Limits.entriesMax / 2).contains(count))
            mesh.hear(entry(-1, writer: other, signer: other))
            #expect(mesh.node.entries(in: space).count == count + 1)
        }
    }

    @Test("One host can invent a thousand members at most")
    func members() throws {
        try SignatureScheme.$current.withValue(.double) {
            var mesh = try Mesh()
            func record(_ number: UInt32, at ipv4: UInt32) throws -> MemberRecord {
                let seed = withUnsafeBytes(of: number) { Array($0) } + [UInt8](repeating: 0, count: 28)
                let key = try #require(SigningKey(seed: seed))
                var record = MemberRecord(
                    id: key.id, incarnation: Incarnation(1), state: .alive, bootTag: 1,
                    gossip: Address(ipv4: ipv4, port: UInt16(number)), http: nil, name: "n", region: "")
                record.sign(by: key)
                return record
            }
            for number in 0..<UInt32(Limits.membersAtHostMax + 10) { mesh.hear(try record(number, at: 7)) }
            #expect(mesh.node.members.count == 3 + Limits.membersAtHostMax)
            mesh.hear(try record(9_999, at: 8))
            #expect(mesh.node.members.count == 4 + Limits.membersAtHostMax)
        }
    }
}
