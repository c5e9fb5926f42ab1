import GossipCore

/// A story: a fixed sequence of faults that random faults rarely produce. Without one rule of the core it loses a
/// decision (docs/internals/voting.md, What was checked). Random runs begin with a story now and then.
enum VotingStory: String, CaseIterable, Sendable {
    /// A voter is cut off while its epoch is sealed and the next one begins. When it is back, it does not learn of
    /// that, and proposes in the old epoch.
    case lateProposer
    /// One voter alone accepts a value at a high round, and the epoch ends. Two new voters decide another value at a
    /// low round. Then the third new voter is asked, which copied the first value.
    case loneAcceptance
    /// A voter answers, and dies before its vote is written.
    case deathBeforeCommit
    /// Three voters are cut off from each other, and each is asked for the same register.
    case allAlone
    /// Two of three voters accept a value. The two new voters of the next epoch first reach only the third.
    case oneOldVoter
    /// A voter's disk is rolled back to before a decision, and another voter that has it is cut off.
    case oldDisk
    /// Two voters propose one after the other. The second does not know of the first proposal.
    case secondProposer
    /// A member sends answers in the names of voters that are cut off.
    case falseWitness

    /// The number of hosts that the story needs.
    var hosts: Int {
        switch self {
        case .lateProposer: 4
        case .loneAcceptance, .oneOldVoter: 5
        case .deathBeforeCommit, .allAlone, .oldDisk, .secondProposer, .falseWitness: 3
        }
    }
}

extension VotingWorld {
    /// Runs a story.
    /// - Returns: whether it went as written.
    mutating func play(_ story: VotingStory) -> Bool {
        facts.stories += 1
        trace.note("story: \(story)", at: time)
        guard form([0, 1, 2]) else { return false }
        let isPlayed =
            switch story {
            case .lateProposer: playLateProposer()
            case .loneAcceptance: playLoneAcceptance()
            case .deathBeforeCommit: playDeathBeforeCommit()
            case .allAlone: playAllAlone()
            case .oneOldVoter: playOneOldVoter()
            case .oldDisk: playOldDisk()
            case .secondProposer: playSecondProposer()
            case .falseWitness: playFalseWitness()
            }
        heal()
        return isPlayed
    }

    /// Changes the voters to these hosts, and waits until all of them, or those in `awaiting`, vote.
    mutating func form(_ voters: [Int], by host: Int = 0, awaiting: [Int]? = nil) -> Bool {
        elect(voters, by: host) { world in (awaiting ?? voters).allSatisfy { world.isVoter($0, in: voters) } }
    }

    /// Changes the voters to these hosts, and waits until all of them know it.
    mutating func elect(_ voters: [Int], by host: Int) -> Bool {
        elect(voters, by: host) { world in
            voters.allSatisfy { world.hosts[$0].core?.set.map(world.names) == voters.sorted() }
        }
    }

    private func isVoter(_ host: Int, in voters: [Int]) -> Bool {
        guard let core = hosts[host].core, let set = core.set else { return false }
        return core.isVoting && names(set) == voters.sorted()
    }

    private mutating func elect(
        _ voters: [Int], by host: Int, until isDone: (borrowing VotingWorld) -> Bool
    ) -> Bool {
        let deadline = now + .milliseconds(3_000)
        while !isDone(self), now < deadline, checker.violation == nil {
            replaceVoters(with: voters, by: host)
            run(until: now + .milliseconds(400), or: isDone)
        }
        return isDone(self)
    }

    /// Appends to the first list at a host, and waits for the answer.
    /// - Returns: whether it was decided.
    mutating func decide(at host: Int, within milliseconds: Int = 700) -> Bool {
        let before = facts.decided
        append(to: 0, at: host)
        run(until: now + .milliseconds(milliseconds)) {
            $0.hosts[host].core?.isProposing(VotingClient.lists[0]) != true
        }
        return facts.decided > before
    }

    /// Splits the network into groups. A host that is in none of them is alone.
    mutating func partition(_ groups: [Int]...) {
        for host in hosts.indices {
            sides[host] = groups.firstIndex { $0.contains(host) } ?? 100 + host
        }
        facts.partitions += 1
        trace.note("parted: \(groups)", at: time)
    }

    mutating func lose(_ kind: SelectiveLoss.Kind?, from: Int? = nil, to: Int? = nil) {
        selective.append(
            SelectiveLoss(kind: kind, from: from, to: to, until: now + .milliseconds(3_600_000)))
    }
}
