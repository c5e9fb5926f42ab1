import TestTraits
import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Candidacies")
struct CandidacyTests {
    @Test("Once there are voters, every map has only their candidacies, and each node stores only its own")
    func votersAlone() {
        var world = World(9, expecting: 9)
        world.startAll()
        world.settle(voters: 5)
        world.run(for: .seconds(5))
        for host in world.hosts {
            #expect(host.candidates == Set(host.voting.voters))
            let stored = host.disk.committed.entries.keys.filter { $0.space == Candidacy.space }
            #expect(stored.allSatisfy { $0.bytes == host.id.encoded() })
        }
        #expect(world.isConverged)
    }

    @Test("The candidacy of a replaced voter leaves every map, and does not return with a node that was away")
    func replaced() throws {
        var world = World(5, expecting: 5)
        world.hosts[4].mayVote = false
        world.startAll()
        world.settle(voters: 3)
        world.run(for: .seconds(3))
        let gone = try #require(world.hosts.last { $0.voting.isVoter })
        // Host 4 is cut off, and still has the candidacy in its map.
        world.cut([4])
        world.crash(gone.index)
        let others = (0..<4).filter { $0 != gone.index }
        #expect(
            world.run(atMost: .seconds(60)) { world in
                others.allSatisfy { !world.hosts[$0].voting.voters.contains(gone.id) }
            })
        world.run(for: .seconds(2))
        #expect(others.allSatisfy { !world.hosts[$0].candidates.contains(gone.id) })
        #expect(world.hosts[4].candidates.contains(gone.id))
        world.heal()
        #expect(world.run(atMost: .seconds(30)) { $0.isConverged })
        for host in world.hosts where host.isUp { #expect(host.candidates == Set(host.voting.voters)) }
    }

    @Test("With fifty nodes that may found, the map has only eight candidacies", .slow)
    func foundersAreFew() {
        // All of them wait for a fifty-first node, so none founds voters.
        var world = World(50, expecting: 51)
        world.startAll()
        world.run(for: .seconds(10))
        #expect(world.hosts.allSatisfy { $0.candidates.count == 50 })
        for host in 0..<50 {
            world.crash(host)
            world.hosts[host].expects = 4
            world.hosts[host].mayVote = false
        }
        world.startAll()
        world.run(for: .seconds(10))
        let lowest = Set(world.hosts.map(\.id).sorted().prefix(8))
        #expect(world.hosts.allSatisfy { $0.candidates == lowest && $0.voting.lineage == nil })
    }

    @Test("The candidacies of nodes that may vote come before those of nodes that may not")
    func willingOnesGoFirst() throws {
        var world = World(1, expecting: 3)
        world.start(0)
        let view = try #require(world.hosts[0].node).view
        var candidacies = Candidacies()
        candidacies.take(Candidacy(key: world.hosts[0].key.publicKey, mayVote: true, expects: 3))
        var others = (0..<20).map {
            Candidacy(key: VotingFixture.key($0).publicKey, mayVote: false, expects: 3)
        }
        others.sort { $0.key.id < $1.key.id }
        for candidacy in others where candidacies.isUseful(candidacy, for: nil, view) {
            candidacies.take(candidacy)
        }
        _ = candidacies.removeUseless(for: nil, view)
        #expect(candidacies[view.own.id] != nil)
        let kept = others.indices.filter { candidacies[others[$0].key.id] != nil }
        #expect(kept == Array(0..<7))
        #expect(!candidacies.isUseful(others[19], for: nil, view))
        others[19].mayVote = true
        #expect(candidacies.isUseful(others[19], for: nil, view))
    }

    @Test("The map takes no forged candidacy")
    func forged() throws {
        var world = World(1)
        world.startAll()
        world.settle(voters: 1)
        let node = try #require(world.hosts[0].node)
        let stranger = VotingFixture.key(1).publicKey
        var candidacy = Candidacy(key: stranger, mayVote: true, expects: 3)
        candidacy.lineage = node.voting.lineage
        candidacy.voting = node.voting.epoch
        let entry = Entry(
            key: Candidacy.entryKey(stranger.id), stamp: Stamp(ticks: 1, writer: stranger.id),
            payload: candidacy.encoded())
        #expect(Candidacy(entry) == candidacy)
        #expect(!node.isCredible(entry))
        candidacy.lineage = nil
        candidacy.voting = nil
        #expect(!node.electorate.isUseful(candidacy, node.view))
    }

    @Test("An answer to no call, or to another call, makes nobody a voter")
    func unasked() throws {
        var world = World(3)
        world.hosts[1].mayVote = false
        world.hosts[2].mayVote = false
        world.startAll()
        world.run(for: .seconds(5))
        let view = try #require(world.hosts[0].node).view
        let lineage = try #require(world.hosts[0].voting.lineage)
        let set = try #require(
            VoterSet(lineage: lineage, epoch: Epoch(1), voters: [world.hosts[0].key.publicKey]))
        var choice = VoterChoice()
        var random = SeededGenerator(seed: 1)
        func next() -> (voters: [VoterKey]?, calls: [Call]) {
            var requests: [Electorate.Request] = []
            choice.update(set, voting: [view.own.id], view)
            let voters = choice.successor(
                of: set, voting: [view.own.id], .lan, Foreigners(), nil, view, using: &random, into: &requests
            )
            return (
                voters, requests.compactMap { if case .send(.call(let call), _) = $0 { call } else { nil } }
            )
        }
        let answers = world.hosts[1...2].map { host in
            var candidacy = Candidacy(key: host.key.publicKey, mayVote: true, expects: 3)
            candidacy.lineage = lineage
            return candidacy
        }
        let (first, second) = (world.hosts[1].id, world.hosts[2].id)
        func answer(_ challenge: UInt64, _ candidacy: Candidacy, from sender: NodeID) -> Bool {
            choice.noteAnswer(CallAnswer(challenge: challenge, candidacy: candidacy), from: sender)
        }
        var isTaken = answer(0, answers[0], from: first)
        #expect(!isTaken, "nobody was called yet")
        let challenges = next().calls.map(\.challenge)
        #expect(challenges.count == 2)
        isTaken = answer(0, answers[0], from: first)
        #expect(!isTaken, "this is no challenge")
        for challenge in challenges {
            isTaken = answer(challenge, answers[0], from: second)
            #expect(!isTaken, "this is the candidacy of another member")
        }
        #expect(next().voters == nil)
        for (candidacy, sender) in zip(answers, [first, second]) {
            // Each of the two calls is for one of them.
            let taken = challenges.filter { answer($0, candidacy, from: sender) }
            #expect(taken.count == 1)
        }
        #expect(next().voters?.count == 3)
    }

    @Test("A host that is replaced again and again leaves no candidacies behind", .slow)
    func replacedAgainAndAgain() {
        var world = World(4, expecting: 4)
        world.hosts[3].mayVote = false
        world.startAll()
        world.settle(voters: 3)
        for _ in 0..<20 {
            world.crash(3)
            world.perform(.loseIdentity(3))
            world.start(3)
            world.run(for: .seconds(5))
        }
        #expect(world.hosts.allSatisfy { $0.candidates.count == 3 })
    }
}

extension Host {
    /// The nodes whose candidacies are in the host's map.
    fileprivate var candidates: Set<NodeID> {
        Set((node?.entries(in: Candidacy.space) ?? []).compactMap { Candidacy($0)?.key.id })
    }
}
