import TestTraits
import Testing

@testable import GossipCore
@testable import Membership
@testable import Simulation

@Suite("An operator chooses who may vote")
struct AdmissionStoryTests {
    /// Nine hosts, of which five vote.
    private func world() throws -> (World, voters: [Int]) {
        var world = World(9)
        world.run(for: .seconds(5))
        let voters = world.hosts.filter(\.voting.isVoter).map(\.index)
        #expect(voters.count == 5)
        return (world, voters)
    }

    /// The voters after two of them were off for a minute.
    private func votersAfterLoss(_ world: inout World, of hosts: ArraySlice<Int>) -> Set<Int> {
        world.checkers.faulted()
        for host in hosts {
            world.crash(host)
            world.run(for: .seconds(60))
        }
        let voters = world.hosts.first { $0.voting.isVoter }?.voting.voters ?? []
        return Set(voters.compactMap { world.hostOfID[$0] })
    }

    @Test("Without a choice, any node can replace a voter", .slow)
    func open() throws {
        var (world, voters) = try world()
        #expect(!votersAfterLoss(&world, of: voters.suffix(2)).isSubset(of: voters))
    }

    @Test("After the choice, only admitted nodes replace lost voters", .slow)
    func closed() throws {
        var (world, voters) = try world()
        let region = world.hosts[voters[3]].region
        let guest = try #require((0..<9).first { !voters.contains($0) && world.hosts[$0].region == region })
        let name = world.hosts[guest].name
        let request = world.request(at: voters[0]) { .admit($0, names: [name]) }
        world.run(for: .seconds(2))
        let admitted = Set(voters + [guest])
        #expect(world.answers[request] == .admission(.done))
        #expect(world.hosts.allSatisfy { $0.voting.admitted == Set(admitted.map { world.hosts[$0].id }) })
        let next = votersAfterLoss(&world, of: voters[3...3])
        #expect(next.contains(guest) && next.isSubset(of: admitted))
        #expect(votersAfterLoss(&world, of: voters[4...]).isSubset(of: admitted))
        #expect(world.hosts[voters[0]].voting.hasMajority)
    }

    @Test("Only a voter can admit nodes, and only those with a name of their own")
    func refused() throws {
        var (world, voters) = try world()
        let other = try #require((0..<9).first { !voters.contains($0) })
        let name = world.hosts[other].name
        let byOther = world.request(at: other) { .admit($0, names: [name]) }
        let unknown = world.request(at: voters[0]) { .admit($0, names: [name, "nobody"]) }
        world.run(for: .seconds(2))
        #expect(world.answers[byOther] == .admission(.isNoVoter))
        #expect(world.answers[unknown] == .admission(.notFound("nobody")))
        #expect(world.hosts.allSatisfy { $0.voting.admitted == nil })
    }

    @Test("The first host closes the mesh, and hosts with a join code of a voter can still vote")
    func invited() throws {
        var options = Options(seed: 1, hosts: 6)
        options.report = { Issue.record("\($0)") }
        var world = World(options: options)
        world.start(0)
        world.run(for: .seconds(5))
        let closing = world.request(at: 0) { .admit($0, names: []) }
        world.startAll()
        world.run(for: .seconds(20))
        #expect(world.answers[closing] == .admission(.done))
        #expect(world.hosts.allSatisfy { $0.voting.voters == [world.hosts[0].id] })

        let lineage = try #require(world.hosts[0].voting.lineage)
        let code = try #require(Invitation(bytes: Invitation(by: world.hosts[0].key, in: lineage).bytes))
        let byStranger = Invitation(by: world.hosts[5].key, in: lineage)
        let forOther = code.admit(world.hosts[4].id, in: lineage)
        let refused = [
            world.request(at: 5) { [id = world.hosts[5].id] in
                .beAdmitted($0, proof: byStranger.admit(id, in: lineage))
            },
            world.request(at: 5) { .beAdmitted($0, proof: forOther) },
        ]
        for host in 1...4 {
            let proof = code.admit(world.hosts[host].id, in: lineage)
            world.request(at: host) { .beAdmitted($0, proof: proof) }
        }
        world.run(for: .seconds(20))
        #expect(refused.allSatisfy { world.answers[$0] == .admission(.notInvited) })
        #expect(world.hosts.allSatisfy { Set($0.voting.voters) == Set(world.hosts.prefix(5).map(\.id)) })

        // All have it on their disks.
        for host in 0..<6 { world.crash(host) }
        world.startAll()
        world.run(for: .seconds(10))
        #expect(world.hosts.allSatisfy { $0.voting.admitted?.count == 5 })
    }

    @Test("Somebody else's node with the name of one that is off is not admitted in its place")
    func sameName() throws {
        var (world, voters) = try world()
        let others = (0..<9).filter { !voters.contains($0) }
        world.checkers.faulted()
        for host in others.prefix(2) { world.crash(host) }
        let name = world.hosts[others[0]].name
        world.hosts[others[1]].name = name
        world.run(for: .seconds(20))
        world.start(others[1])
        world.run(for: .seconds(5))
        let byName = world.request(at: voters[0]) { .admit($0, names: [name]) }
        let byID = world.request(at: voters[0]) { [id = world.hosts[others[0]].id] in
            .admit($0, names: [id.description])
        }
        world.run(for: .seconds(2))
        #expect(world.answers[byName] == .admission(.ambiguous(name)))
        #expect(world.answers[byID] == .admission(.done))
    }
}
