import Testing

@testable import GossipCore
@testable import Simulation

@Suite("A member forges voter sets")
struct ForgedVotersTests {
    /// What a member with the group key can write about the voters of this lineage: a set of its own in each epoch, sealed by
    /// itself, and the founder as the first voter of another epoch.
    private func forgeries(_ lineage: Lineage, _ founder: VoterKey, by liar: SigningKey) throws -> [[UInt8]] {
        try (1...30).flatMap { (number: UInt64) -> [[UInt8]] in
            let set = try #require(
                VoterSet(lineage: lineage, epoch: Epoch(number), voters: [liar.publicKey]))
            let former = try #require(
                VoterSet(lineage: lineage, epoch: Epoch(number - 1), voters: [liar.publicKey]))
            let seal = Succession.Seal(
                voter: liar.id, signature: liar.sign(Succession.statement(former.id, set.id)))
            let first = try #require(VoterSet(lineage: lineage, epoch: Epoch(number), voters: [founder]))
            let values: [VoterSetEntry] = [
                .succession(Succession(previous: former.id, next: set, seals: [seal])), .founding(set),
            ]
            return (number == 1 ? values : values + [.founding(first)]).map { value in
                // Of two entries with the same key, the earlier one stays.
                Forgery.bytes(of: liar.id) + [0]
                    + Forgery.entry(
                        130, key: value.entryKey.bytes, ticks: 1, writer: liar.id, by: nil,
                        payload: value.encoded())
            }
        }
    }

    @Test("Neither members nor new nodes believe it, also if the voters have changed often")
    func forged() throws {
        var world = World(8)
        world.placeInOneRegion()
        for host in 0..<5 { world.start(host) }
        world.settle(voters: 5)
        let founder = world.hosts[0].key.publicKey
        let lineage = try #require(world.hosts[0].voting.lineage)
        let forgeries = try forgeries(lineage, founder, by: world.hostileKey)
        for forgery in forgeries { for host in 0..<5 { world.inject(forgery, into: host) } }
        world.run(for: .seconds(2))

        world.checkers.faulted()
        for (lost, new) in [(1, 5), (2, 6)] {
            world.start(new)
            for forgery in forgeries { world.inject(forgery, into: new) }
            world.run(for: .seconds(5))
            world.crash(lost)
            world.run(for: .seconds(30))
            world.settle(voters: 5, atMost: .seconds(60))
        }
        let epoch = try #require(world.hosts[0].voting.epoch)
        #expect(epoch > Epoch(4))
        world.start(7)
        for forgery in forgeries { world.inject(forgery, into: 7) }
        let isConverged = world.run(atMost: .seconds(20)) { world in
            MapsConverge.difference(in: world) == nil && world.hosts[7].voting.epoch == epoch
        }
        #expect(isConverged)
        #expect(world.hosts[7].voting.lineage == lineage && world.hosts[7].voting.hasMajority)
    }

    @Test("A node that was set up with the code of a mesh believes in no invented one")
    func invented() throws {
        var world = World(4)
        for host in 0..<3 { world.start(host) }
        world.settle(voters: 3)
        let liar = world.hostileKey
        let invented = Lineage(founder: liar.publicKey, in: Epoch(1), random: [1, 2, 3, 4, 5, 6])
        let set = try #require(VoterSet(lineage: invented, epoch: Epoch(1), voters: [liar.publicKey]))
        let founding = VoterSetEntry.founding(set)
        let lie =
            Forgery.bytes(of: liar.id) + [0]
            + Forgery.entry(
                130, key: founding.entryKey.bytes, ticks: 1, writer: liar.id, by: nil,
                payload: founding.encoded())
        // It hears of the invented mesh before it reaches its own.
        world.cut([3])
        world.start(3)
        for _ in 0..<10 { world.inject(lie, into: 3) }
        world.run(for: .seconds(3))
        world.heal()
        world.run(for: .seconds(10))
        #expect(world.hosts[3].voting.lineage == world.hosts[0].voting.lineage)
    }
}
