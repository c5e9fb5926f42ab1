import OrderedCollections

/// Decides registers, many at the same time (CASPaxos, Rystsov 2018, 2.2). It is safe because no ballot
/// is used twice, and because a majority means more than half of all voters, the dead ones included.
///
/// The second phase is never skipped, not even if a majority reports the same accepted ballot. After a change
/// of epoch, all these copies may come from one old voter, and another new voter may have a later value.
struct Proposer: Sendable {
    let own: NodeID
    let boot: UInt64
    let timing: VotingTiming
    private var random: SeededGenerator
    /// The highest round that this node used or heard of.
    private var round: UInt64 = 0
    private var proposals: OrderedDictionary<RegisterKey, Proposal> = [:]
    /// Requests to send at the end of this step.
    private(set) var requests: [Request] = []
    private(set) var outcomes: [(key: RegisterKey, outcome: Outcome)] = []

    private var latency = Latency()
    /// Recent phases that were given up. An answer to one shows that the voters are slow, not gone.
    private var abandoned: [(ballot: Ballot, start: Instant)] = []

    /// Beyond this, a voter counts as hung.
    private static let phaseTimeMax = Instant.Span.seconds(6)
    private static let abandonedMax = 16

    /// The part of a request to all voters that concerns one register.
    struct Request: Sendable {
        var ballot: Ballot
        var key: RegisterKey
        /// Nil in phase 1.
        var value: [UInt8]?
    }

    init(own: NodeID, boot: UInt64, timing: VotingTiming, seed: UInt64) {
        self.own = own
        self.boot = boot
        self.timing = timing
        random = SeededGenerator(seed: seed)
    }

    var nextDeadline: Instant? { proposals.values.lazy.map { $0.dueAt }.min() }

    func isProposing(_ key: RegisterKey) -> Bool { proposals[key] != nil }

    /// How long a majority takes to answer: a round trip and a write.
    /// - Parameter writeTime: of this node's disk, which is the first to show that shared storage is slow.
    func phaseTime(at now: Instant, writeTime: Instant.Span) -> Instant.Span {
        min(max(latency.estimate(at: now), writeTime), Self.phaseTimeMax)
    }

    /// Another voter answered a ballot.
    mutating func onAnswer(to ballot: Ballot, at now: Instant) {
        guard let place = abandoned.firstIndex(where: { $0.ballot == ballot }) else { return }
        latency.onDone(since: abandoned.remove(at: place).start, at: now)
    }

    private mutating func abandon(_ proposal: Proposal) {
        if case .waiting = proposal.phase { return }
        guard abandoned.last?.ballot != proposal.ballot else { return }
        abandoned = abandoned.suffix(Self.abandonedMax - 1) + [(proposal.ballot, proposal.phaseStart)]
    }

    /// Starts to decide a register.
    /// - Returns: false if this node is already deciding it, or too many others.
    mutating func propose(
        _ key: RegisterKey, _ change: RegisterChange, for span: Instant.Span, at now: Instant
    ) -> Bool {
        guard proposals[key] == nil, proposals.count < Limits.proposalsMax else { return false }
        proposals[key] = Proposal(change: change, giveUpAt: now + span, dueAt: now)
        return true
    }

    /// Another voter set decides from now on. Open proposals start again there.
    mutating func restart(at now: Instant) {
        // The successor of the new epoch is another register.
        if proposals.removeValue(forKey: .successor) != nil { outcomes.append((.successor, .unknown)) }
        for index in proposals.values.indices {
            proposals.values[index].phase = .waiting
            proposals.values[index].dueAt = now
            proposals.values[index].attempts = 0
        }
        requests = []
    }

    /// Acts on every deadline that has come. `set` is nil while this node may not propose.
    mutating func wake(at now: Instant, _ set: VoterSet?, writeTime: Instant.Span) {
        let phaseTime = phaseTime(at: now, writeTime: writeTime)
        // Proposals that start together share a ballot, and so a datagram.
        let fresh = Ballot(epoch: set?.epoch ?? Epoch(0), round: round + 1, node: own, boot: boot)
        var isFreshUsed = false
        for key in Array(proposals.keys) {
            guard var proposal = proposals[key], proposal.dueAt <= now else { continue }
            let end = proposal.giveUpAt + phaseTime * 4
            if now >= end || proposal.attempts >= Limits.attemptsMax {
                abandon(proposal)
                proposals[key] = nil
                outcomes.append((key, .unknown))
                continue
            }
            switch proposal.phase {
            case .waiting:
                proposal.ballot = fresh
                isFreshUsed = true
                proposal.attempts += 1
                start(&proposal, .preparing(highest: .zero, value: nil), at: now)
                send(key, &proposal)
            case .preparing, .accepting:
                // A new ballot costs each voter another write, and helps only against a refusal.
                if proposal.sends < timing.sendsMax || proposal.no.isEmpty {
                    proposal.dueAt = min(end, now + max(timing.answerTimeout, phaseTime / 2))
                    send(key, &proposal)
                } else {
                    backOff(&proposal, at: now)
                }
            }
            if proposals[key] != nil { proposals[key] = proposal }
        }
        if isFreshUsed { round += 1 }
        if set == nil { requests = [] }
    }

    mutating func promised(
        _ key: RegisterKey, _ ballot: Ballot, _ promise: Acceptor.Promise, by voter: NodeID,
        of set: VoterSet, at now: Instant
    ) {
        guard var proposal = proposals[key], proposal.ballot == ballot else { return }
        if case .refused(.lower(let other)) = promise { exceed(other, after: ballot) }
        guard case .preparing(let highest, _) = proposal.phase else { return }
        switch promise {
        case .promised(let accepted, let theirs):
            guard proposal.yes.insert(voter).inserted else { return }
            if accepted > highest { proposal.phase = .preparing(highest: accepted, value: theirs) }
        case .refused(let refusal):
            return refused(key, &proposal, refusal, by: voter, of: set, at: now)
        }
        proposals[key] = proposal
        if proposal.yes.count >= set.majority { advance(key, &proposal, set, at: now) }
    }

    mutating func accepted(
        _ key: RegisterKey, _ ballot: Ballot, _ acceptance: Acceptor.Acceptance, by voter: NodeID,
        of set: VoterSet, at now: Instant
    ) {
        guard var proposal = proposals[key], proposal.ballot == ballot else { return }
        if case .refused(.lower(let other)) = acceptance { exceed(other, after: ballot) }
        guard case .accepting = proposal.phase else { return }
        switch acceptance {
        case .accepted: proposal.yes.insert(voter)
        case .refused(let refusal):
            return refused(key, &proposal, refusal, by: voter, of: set, at: now)
        }
        proposals[key] = proposal
        if proposal.yes.count >= set.majority { advance(key, &proposal, set, at: now) }
    }

    /// A voter has promised a higher ballot than `own`. The next one of this node exceeds it, within
    /// `skippedRoundsMax`.
    private mutating func exceed(_ promised: Ballot, after own: Ballot) {
        round = max(round, min(promised.round, own.round + Limits.skippedRoundsMax))
    }

    mutating func takeRequests() -> [Request] {
        defer { requests = [] }
        return requests
    }

    mutating func takeOutcomes() -> [(key: RegisterKey, outcome: Outcome)] {
        defer { outcomes = [] }
        return outcomes
    }

    /// Goes on when a majority has agreed in a phase.
    private mutating func advance(
        _ key: RegisterKey, _ proposal: inout Proposal, _ set: VoterSet, at now: Instant
    ) {
        latency.onDone(since: proposal.phaseStart, at: now)
        switch proposal.phase {
        case .waiting: return
        case .preparing(_, let value):
            guard let next = proposal.change.apply(value) ?? value else {
                proposals[key] = nil
                outcomes.append((key, .decided(nil)))
                return
            }
            guard !next.isEmpty, next.count <= Limits.registerBytesMax else {
                proposals[key] = nil
                outcomes.append((key, .full))
                return
            }
            start(&proposal, .accepting(value: next), at: now)
            send(key, &proposal)
            proposals[key] = proposal
        case .accepting(let value):
            proposals[key] = nil
            outcomes.append((key, .decided(value)))
        }
    }

    private mutating func refused(
        _ key: RegisterKey, _ proposal: inout Proposal, _ refusal: Acceptor.Refusal, by voter: NodeID,
        of set: VoterSet, at now: Instant
    ) {
        proposal.no.insert(voter)
        // The other voters may still be a majority.
        if proposal.no.count > set.voters.count - set.majority {
            if refusal == .limit {
                proposals[key] = nil
                outcomes.append((key, .full))
                return
            }
            backOff(&proposal, at: now)
        }
        proposals[key] = proposal
    }

    private func start(_ proposal: inout Proposal, _ phase: Proposal.Phase, at now: Instant) {
        proposal.phase = phase
        proposal.phaseStart = now
        proposal.yes = []
        proposal.no = []
        proposal.sends = 0
        proposal.dueAt = now + timing.answerTimeout
    }

    private mutating func backOff(_ proposal: inout Proposal, at now: Instant) {
        proposal.phase = .waiting
        // The competing proposer needs one more phase.
        let span =
            timing.backoff.nanoseconds << Int64(min(proposal.attempts, 6) - 1)
            + 2 * phaseTime(at: now, writeTime: .zero).nanoseconds
        proposal.dueAt = now + Instant.Span(nanoseconds: Int64(random.below(Int(max(span, 1)))))
    }

    private mutating func send(_ key: RegisterKey, _ proposal: inout Proposal) {
        proposal.sends += 1
        switch proposal.phase {
        case .waiting: break
        case .preparing: requests.append(Request(ballot: proposal.ballot, key: key, value: nil))
        case .accepting(let value):
            requests.append(Request(ballot: proposal.ballot, key: key, value: value))
        }
    }
}
