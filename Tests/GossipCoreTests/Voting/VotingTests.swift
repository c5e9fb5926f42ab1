import Testing

@testable import GossipCore
@testable import Simulation

@Suite("Voting core")
struct VotingTests {
    let now = Instant(nanoseconds: 1)
    let key = VotingFixture.register

    @Test("A founder reports its set, and votes, only when the set is on its disk")
    func founding() throws {
        var core = try VotingFixture.core(1)
        var outbox = VotingOutbox()
        core.found(VotingFixture.lineage, at: now, into: &outbox)
        #expect(outbox.events.isEmpty)
        let write = try #require(outbox.writes.last)
        outbox.removeAll()
        core.persisted(write.sequence, at: now, into: &outbox)
        #expect(outbox.events == [.epoch(VotingFixture.set([1])), .voting])
    }

    @Test("A single voter decides only when its promise and its vote are on the disk")
    func durable() throws {
        var core = try VotingFixture.core(1)
        var outbox = VotingOutbox()
        core.found(VotingFixture.lineage, at: now, into: &outbox)
        #expect(core.propose(key, .ifEmpty([1]), for: .seconds(1), at: now, into: &outbox) == true)
        var settled: [VotingEvent] = []
        var commits = 0
        while settled.isEmpty, commits < outbox.writes.count {
            let sequence = outbox.writes[commits].sequence
            commits += 1
            core.persisted(sequence, at: now, into: &outbox)
            settled = outbox.events.filter { if case .settled = $0 { true } else { false } }
        }
        #expect(commits == 3)
        #expect(settled == [.settled(key, .decided([1]))])
    }

    @Test("A decision survives a restart from the rows alone")
    func restart() throws {
        var core = try VotingFixture.core(1)
        var outbox = VotingOutbox()
        core.found(VotingFixture.lineage, at: now, into: &outbox)
        _ = core.propose(key, .ifEmpty([1]), for: .seconds(1), at: now, into: &outbox)
        var disk = VotingDisk()
        var done = 0
        func flush() {
            while done < outbox.writes.count {
                disk.write(outbox.writes[done])
                done += 1
                if let sequence = disk.commit() { core.persisted(sequence, at: now, into: &outbox) }
            }
        }
        flush()
        core = try VotingFixture.core(1, rows: disk.allRows)
        outbox.removeAll()
        done = 0
        core.wake(at: now, into: &outbox)
        #expect(core.propose(key, .ifEmpty([2]), for: .seconds(1), at: now, into: &outbox) == true)
        flush()
        #expect(outbox.events.contains(.settled(key, .decided([1]))))
    }

    @Test("A core does not start from a number of writes that no disk can have had")
    func impossibleSequence() throws {
        _ = try VotingRestored([VotingRows.sequence(Limits.votingWritesMax)])
        #expect(throws: VotingRestoreError.damaged([4])) {
            _ = try VotingRestored([VotingRows.sequence(Limits.votingWritesMax + 1)])
        }
    }

    @Test("A core does not start from damaged rows")
    func damaged() {
        #expect(throws: VotingRestoreError.damaged([6, 1])) {
            try VotingFixture.core(1, rows: [VotingRow(key: [6, 1], value: [1])])
        }
    }

    @Test(
        "A voter ignores ballots that skip too many rounds",
        arguments: [false, true])
    func highestRound(isHostile: Bool) throws {
        var core = try VotingFixture.core(1)
        var outbox = VotingOutbox()
        core.found(VotingFixture.lineage, at: now, into: &outbox)
        for write in outbox.writes { core.persisted(write.sequence, at: now, into: &outbox) }
        outbox.removeAll()
        let ballot = VotingFixture.ballot(isHostile ? 1 << 62 : 5)
        let packet = VotingPacket.encode(
            .accept(ballot, witnessed: [0], [AcceptItem(key: key, value: [6])]),
            set: VotingFixture.set([1]), key: VotingFixture.key(1))
        core.receive(try VotingPacket(packet), from: VotingFixture.key(1).id, at: now, into: &outbox)
        #expect(outbox.writes.isEmpty == isHostile)
    }

    @Test("A proposer follows a hostile voter only so far that the others still answer")
    func highestRefusal() throws {
        let set = VotingFixture.set([1, 2, 3])
        var proposer = Proposer(own: set.voters[0].id, boot: 7, timing: .lan, seed: 1)
        _ = proposer.propose(key, .ifEmpty([1]), for: .seconds(9), at: now)
        proposer.wake(at: now, set, writeTime: .zero)
        let first = try #require(proposer.takeRequests().first).ballot
        for voter in set.voters.dropFirst() {
            let refusal = Acceptor.Refusal.lower(
                than: VotingFixture.ballot(voter == set.voters[1] ? 1 << 62 : 40))
            proposer.promised(key, first, .refused(refusal), by: voter.id, of: set, at: now)
        }
        proposer.wake(at: now + .seconds(5), set, writeTime: .zero)
        let next = try #require(proposer.takeRequests().first).ballot
        #expect(next.round > 40)
        #expect(Acceptor(registers: [key: RegisterState(promised: first)]).isPlausible(next))
    }

    @Test("A node that is no voter proposes nothing, and its packets change nothing")
    func strangers() throws {
        var stranger = try VotingFixture.core(9)
        var outbox = VotingOutbox()
        stranger.adopt(VotingFixture.set([1]), at: now, into: &outbox)
        #expect(stranger.propose(key, .read, for: .seconds(1), at: now, into: &outbox) == false)

        var voter = try VotingFixture.core(1)
        voter.found(VotingFixture.lineage, at: now, into: &outbox)
        outbox.removeAll()
        let ballot = VotingFixture.ballot(1, by: 9)
        let forged = VotingPacket.encode(
            .accept(ballot, witnessed: [0], [AcceptItem(key: key, value: [6])]),
            set: VotingFixture.set([1]), key: VotingFixture.key(9))
        voter.receive(try VotingPacket(forged), from: VotingFixture.key(9).id, at: now, into: &outbox)
        #expect(outbox.writes.isEmpty)
        #expect(outbox.packets.isEmpty)
    }
}
