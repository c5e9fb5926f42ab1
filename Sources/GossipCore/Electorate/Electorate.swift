/// The voters of the mesh as this node knows them, and this node's part in choosing them (docs/internals/voting.md,
/// Choosing).
///
/// The electorate founds the voters, replaces those that are gone, follows their changes in the map, and
/// drives the consensus core, `Voting`. It changes only itself, and appends to `requests` what the node has
/// to do for it.
struct Electorate: Sendable {
    /// Something that the node has to do for the electorate. The order of the requests matters.
    enum Request: Sendable {
        /// Commit rows of the consensus core, then call `persisted`.
        case write([VotingRow], PersistToken)
        /// Send a record, within the quota for votes.
        case send(Record, to: Address)
        /// Ask a node to which mesh it belongs, and introduce this one.
        case ask(Call, at: Address)
        /// Write an entry to the map. With a token, peers hear of it only when it is on the disk.
        case put(EntryKey, payload: [UInt8], PersistToken?)
        /// Take an entry of a peer into the map that could not be checked when it came.
        case merge(Entry)
        /// Remove an entry from the map.
        case remove(EntryKey)
        case emit(Event)
        /// Call `choose` at this time.
        case choose(at: Instant)
        /// Go over to the mesh with these first voters. It is the last request of a step.
        case goOver(to: VoterSet)
    }

    /// The state of the voters, as far as this node knows. The domain and other parts of the node read it.
    private(set) var status = VotingStatus()
    /// Whether something changed that the status, the candidacies or the founding depend on.
    private(set) var isStale = false
    private(set) var foreigners = Foreigners()
    var departure: Departure? {
        didSet { isStale = true }
    }

    private let settings: VotingSettings?
    private let startedAt: Instant
    private let hasSeeds: Bool
    private let boot: BootID
    private let seed: UInt64
    /// Nil if the node was given no key to vote with.
    private var core: Voting?
    private var candidacies = Candidacies()
    private var choice = VoterChoice()
    private var admission = Admission()
    private var readiness: Readiness
    /// Nil if the node was given no key to vote with.
    private var founding: Founding?
    private var proofs = VoterProofs()
    /// When the first and the last of the decisions failed that this node asked for since the last success.
    private var failures: (first: Instant, last: Instant)?
    private var candidaciesWritten: UInt64 = 0
    /// Nil while there is no other mesh.
    private var meeting: Meeting?
    private var verdict = Meeting.Verdict.alone
    /// Whether this node knows that its mesh is in use. In one run this is never taken back.
    private var isInUse = false
    private var requests: [Request] = []

    /// Tokens from here on are writes of the consensus core, plus their sequence number. The domain counts
    /// its own tokens from zero.
    static let writeTokens: UInt64 = 1 << 63
    /// Tokens from here on are writes of this node's candidacy.
    static let candidacyTokens: UInt64 = 3 << 62
    /// Decisions must fail for this long before the status says that there is no majority. Single ones also fail in a healthy
    /// mesh: while the voters change, when two of them compete, or when a host stalls for a second.
    private static let failurePatience = Instant.Span.seconds(2)
    /// The status says so for this long after the last failure.
    private static let failureSpan = Instant.Span.seconds(5)

    /// A node whose stored votes are damaged never votes. (The agent refuses to start with them:
    /// `Restored.check`.)
    init(_ configuration: Configuration, rows: [VotingRow], at now: Instant) {
        settings = configuration.voting
        startedAt = now
        hasSeeds = configuration.hasSeeds
        boot = configuration.boot
        seed = configuration.seed ^ 0x766F_7465
        readiness = Readiness(isReturning: false, at: now)
        guard let settings = configuration.voting else { return }
        founding = Founding(settings, hasSeeds: hasSeeds, at: now)
        precondition(settings.key.id == configuration.id, "a node's id is the hash of its key")
        start(settings, rows: rows, at: now)
    }

    private mutating func start(_ settings: VotingSettings, rows: [VotingRow], at now: Instant) {
        core = try? Voting(
            key: settings.key, boot: boot.low, timing: settings.timing, seed: seed, rows: rows,
            lineage: settings.lineage, now: now)
        readiness = Readiness(isReturning: core?.set != nil, at: now)
    }

    var nextDeadline: Instant? { core?.nextDeadline }
    func decisionTime(at now: Instant) -> Instant.Span { core?.decisionTime(at: now) ?? .zero }
    /// The lineage of the newest voter set that this node knows.
    var lineage: Lineage? { core?.set?.lineage }

    /// Returns what the node has to do, and clears the list.
    mutating func takeRequests() -> [Request] {
        defer { requests.removeAll() }
        return requests
    }

    // MARK: What happens to the node

    /// Reads the voters from the map when the node starts.
    mutating func start(_ mesh: MeshView) {
        guard core != nil else { return }
        if let set = core?.set { publish(set, mesh) }
        followMap(mesh)
        for entry in mesh.replica.entries(in: VoterSetEntry.space) { proofs.noteFounding(entry, core?.set) }
        for entry in mesh.replica.entries(in: Admission.space) { _ = admission.take(entry) }
        isStale = true
    }

    /// The seeds were resolved. The first of them founds the voters if nobody knows any.
    mutating func noteSeeds(isFirstSeed: Bool, at now: Instant) {
        if founding?.noteSeeds(isFirstSeed: isFirstSeed, at: now) == true { isStale = true }
    }

    /// A member appeared, or its record changed.
    mutating func memberChanged() { isStale = true }

    mutating func avoid(_ members: Set<NodeID>, unable: Set<NodeID>) {
        (choice.avoided, choice.unable) = (members, unable)
    }

    mutating func prefer(region: String?) { choice.spread.main = region }

    /// A member died, left or was dropped.
    mutating func memberIsGone(_ member: NodeID) { _ = foreigners.remove(member) }

    /// A peer has the same map as this node. So it has the same lineage, even if it did not say so.
    mutating func noteSameMap(_ peer: NodeID) {
        if foreigners.remove(peer) { isStale = true }
    }

    /// A datagram named the lineage of its sender.
    mutating func noteLineage(_ lineage: Lineage, of sender: NodeID, isMember: Bool) {
        guard let own = core?.set?.lineage else { return }
        if foreigners.noteLineage(lineage, of: sender, isMember: isMember, own: own) { isStale = true }
    }

    /// Whether `learn` needs the entries of this space.
    static func reads(_ space: Keyspace) -> Bool {
        [Candidacy.space, VoterSetEntry.space, Admission.space].contains(space)
    }

    /// Learns from an entry that the map took.
    mutating func learn(from entry: Entry, _ mesh: MeshView) {
        guard core != nil else { return }
        if let candidacy = Candidacy(entry) {
            candidacies.take(candidacy)
            // The map may still know which founder this node supports, even if its disk does not.
            if candidacy.key.id == mesh.own.id, founding?.founder == nil {
                founding?.founder = candidacy.founder
            }
            isStale = true
        } else if entry.key.space == VoterSetEntry.space {
            followMap(mesh)
            proofs.noteFounding(entry, core?.set)
        } else if admission.take(entry) {
            isStale = true
        }
    }

    /// Takes a candidacy from the store.
    /// - Returns: whether the map should hold it. In any case this node keeps supporting the founder that it
    ///   chose.
    mutating func restore(_ candidacy: Candidacy, _ mesh: MeshView) -> Bool {
        if candidacy.key.id == mesh.own.id { founding?.founder = candidacy.founder }
        guard isUseful(candidacy, mesh) else { return false }
        candidacies.take(candidacy)
        return true
    }

    // MARK: Decisions

    /// Lets the voters decide a register. `Event.decided` follows.
    mutating func decide(
        _ key: RegisterKey, _ change: RegisterChange, within span: Instant.Span, _ mesh: MeshView
    ) {
        var isProposed = false
        step(mesh) { core, wants in
            // A voter that hears no majority may still be heard, and its ballots would defeat those of the others.
            guard core.isVoting, let set = core.set,
                set.voters.count(where: { !mesh.isGone($0.id) }) >= set.majority
            else { return }
            isProposed = core.propose(key, change, for: span, at: mesh.now, into: &wants)
        }
        if !isProposed { requests.append(.emit(.decided(key, .unknown))) }
    }

    /// Takes a packet that another node's consensus core sent. An invalid one has no effect.
    mutating func receive(_ bytes: [UInt8], from sender: NodeID, _ mesh: MeshView) {
        guard let packet = try? VotingPacket(bytes) else { return }
        step(mesh) { core, wants in core.receive(packet, from: sender, at: mesh.now, into: &wants) }
    }

    /// A write of the consensus core is on the disk, and so are all writes before it.
    mutating func persisted(_ token: PersistToken, _ mesh: MeshView) {
        let sequence = token.number - Self.writeTokens
        step(mesh) { core, wants in core.persisted(sequence, at: mesh.now, into: &wants) }
    }

    mutating func wake(_ mesh: MeshView) {
        guard let due = core?.nextDeadline, due <= mesh.now else { return }
        if let set = core?.set {
            for voter in set.voters where candidacies[voter.id]?.isVoting(in: set) == true {
                core?.markInformed(voter.id)
            }
        }
        step(mesh) { core, wants in core.wake(at: mesh.now, into: &wants) }
    }

    /// Runs one step of the consensus core. Its writes are requested before everything else in the step.
    private mutating func step(_ mesh: MeshView, _ body: (inout Voting, inout VotingOutbox) -> Void) {
        // Taken out of `self`, so that it is changed in place instead of copied.
        guard var core = core.take() else { return }
        var wants = VotingOutbox()
        body(&core, &wants)
        self.core = consume core
        for write in wants.writes {
            requests.append(.write(write.rows, PersistToken(Self.writeTokens + write.sequence)))
        }
        for packet in wants.packets {
            // Packets go even to members that are held dead: a mistake of the failure detector must not cost
            // a vote.
            guard let record = mesh.record(of: packet.to), record.state != .forgotten else { continue }
            requests.append(.send(.voting(packet.bytes), to: record.gossip))
        }
        for event in wants.events { take(event, mesh) }
        isStale = true
    }

    private mutating func take(_ event: VotingEvent, _ mesh: MeshView) {
        switch event {
        case .settled(.successor, _), .voting, .resigned: break
        case .settled(let key, let outcome):
            // The proposals of a former voter end without saying anything about the majority.
            let first =
                failures.flatMap { mesh.now - $0.last < Self.failureSpan ? $0.first : nil } ?? mesh.now
            failures = outcome == .unknown && core?.isVoting == true ? (first, mesh.now) : nil
            requests.append(.emit(.decided(key, outcome)))
        case .epoch(let set): publish(set, mesh)
        }
    }

    // MARK: Choosing voters

    /// Updates the candidacies and the founding after a change. The node repeats this until nothing is stale,
    /// then calls `updateStatus`.
    mutating func react(_ mesh: MeshView) {
        isStale = false
        guard core != nil else { return }
        for id in candidacies.removeUseless(for: core?.set, mesh) {
            requests.append(.remove(Candidacy.entryKey(id)))
        }
        foundIfReady(mesh)
        if let candidacy = ownCandidacy(mesh.own), candidacies[mesh.own.id] != candidacy,
            isUseful(candidacy, mesh)
        {
            candidacies.take(candidacy)
            candidaciesWritten += 1
            requests.append(
                .put(
                    Candidacy.entryKey(mesh.own.id), payload: candidacy.encoded(),
                    PersistToken(Self.candidacyTokens + candidaciesWritten)))
        }
    }

    /// - Returns: whether the status changed.
    mutating func updateStatus(_ mesh: MeshView) -> Bool {
        let former = status
        status = currentStatus(mesh)
        if !readiness.hasWaited, let attendance = attendance(mesh) { readiness.update(attendance, mesh) }
        return status != former
    }

    /// Whether the next host of a rollout has to wait for the voters (`Readiness`).
    func awaitsVoters(hasMetSeeds: Bool, _ mesh: MeshView) -> Bool {
        guard let attendance = attendance(mesh) else { return false }
        return readiness.awaitsVoters(attendance, hasMetSeeds: hasMetSeeds, mesh)
    }

    private func attendance(_ mesh: MeshView) -> Readiness.Attendance? {
        guard let settings, let set = core?.set else { return nil }
        return Readiness.Attendance(
            set: set, voting: activeVoters(mesh), mayVote: settings.mayVote,
            isAdmitted: status.admitted?.contains(mesh.own.id) ?? true)
    }

    /// Proposes other voters if a change is due. Only the living voter with the lowest id does so, because
    /// competing proposals delay each other. Any voter could do it safely.
    mutating func choose(using random: inout SeededGenerator, _ mesh: MeshView) {
        isStale = true
        guard var timing = settings?.timing, let set = core?.set else { return }
        if status.isVoter || !foreigners.isEmpty {
            requests.append(.choose(at: mesh.now + timing.choicePeriod))
        }
        meet(set, timing, mesh)
        if case .goOver(let founding) = verdict { return requests.append(.goOver(to: founding)) }
        guard status.isVoter else { return }
        // A young mesh needs its voters soon, and no node in it is old.
        timing.candidateAge = min(timing.candidateAge, (mesh.now - startedAt) / 4)
        // A new voter needs several writes before it says that it votes.
        timing.replaceAfter = timing.replaceAfter + decisionTime(at: mesh.now) * 2
        let voting = set.voters.map(\.id).filter { candidacies.votes($0, in: set, mesh) }
        choice.update(set, voting: voting, mesh)
        // A voter that leaves proposes its own replacement, and has no time to wait for a candidate to age.
        let isLeaving = departure == .handsOver
        if isLeaving { timing.candidateAge = .zero }
        choice.leaving = isLeaving ? mesh.own.id : nil
        choice.drained = Set(voting.filter { candidacies[$0]?.mayVote == false })
        choice.idle = set.voters.map(\.id).filter {
            candidacies.isIdle($0, mesh) && !foreigners.contains($0)
        }
        guard core?.isChanging == false, isLeaving || choice.leader(among: voting) == mesh.own.id,
            let next = choice.successor(
                of: set, voting: voting, timing, foreigners, admission.admitted, mesh, using: &random,
                into: &requests)
        else { return }
        step(mesh) { core, wants in _ = core.replace(with: next, at: mesh.now, into: &wants) }
    }

    /// The voters that are here, and say that they vote in the present epoch.
    func activeVoters(_ mesh: MeshView) -> [NodeID] {
        guard let set = core?.set else { return [] }
        return status.voters.filter {
            $0 == mesh.own.id ? status.isVoter : candidacies.votes($0, in: set, mesh)
        }
    }

    func dispensability(_ mesh: MeshView) -> Dispensability {
        core?.set.map { candidacies.dispensability(in: $0, after: core?.previous, mesh) } ?? .free
    }

    /// Answers a node that asks whether this one can vote, and to which mesh it belongs.
    mutating func answer(_ call: Call, to source: Address, _ mesh: MeshView) {
        guard let settings, let candidacy = ownCandidacy(mesh.own) else { return }
        requests.append(
            .send(.candidacy(CallAnswer(challenge: call.challenge, candidacy: candidacy)), to: source))
        guard let own = affiliation(mesh) else { return }
        let answer = SignedAffiliation(own, answering: call.challenge, by: settings.key)
        requests.append(.send(.affiliation(answer), to: source))
    }

    /// Takes a member's answer to a call of this voter.
    mutating func noteAnswer(_ answer: CallAnswer, from sender: NodeID, at now: Instant) {
        if choice.noteAnswer(answer, from: sender), status.isVoter { requests.append(.choose(at: now)) }
    }

    /// Whether the map should hold a candidacy, as far as this node knows.
    func isUseful(_ candidacy: Candidacy, _ mesh: MeshView) -> Bool {
        core != nil && candidacies.isUseful(candidacy, for: core?.set, mesh)
    }

    /// This node's candidacy.
    private func ownCandidacy(_ own: MemberRecord) -> Candidacy? {
        guard let settings, let core, own.state == .alive else { return nil }
        var candidacy = Candidacy(
            key: settings.key.publicKey, mayVote: settings.mayVote && departure == nil,
            expects: UInt64(max(0, settings.bootstrapExpect)))
        candidacy.founder = founding?.founder
        candidacy.lineage = core.set?.lineage
        candidacy.voting = core.isVoting ? core.set?.epoch : nil
        return candidacy
    }

    private func currentStatus(_ mesh: MeshView) -> VotingStatus {
        var status = VotingStatus()
        guard let settings, let core else { return status }
        status.quarrel = foreigners.quarrel(mesh)
        if case .stay(_, let yielding) = verdict { status.quarrel?.yielding = yielding }
        guard let set = core.set else {
            status.awaitedLineage = core.chosenLineage
            status.isFounding = core.chosenLineage == nil && founding?.isPossible == true
            return status
        }
        status.lineage = set.lineage
        status.epoch = set.epoch
        status.voters = set.voters.map(\.id)
        status.admitted = admission.admitted
        status.isVoter = core.isVoting && mesh.own.state == .alive
        status.isResigned = core.isResigned
        // Only a voter has a timer that ends this.
        let hasJustFailed =
            failures.map {
                status.isVoter && $0.last - $0.first >= Self.failurePatience
                    && mesh.now - $0.last < Self.failureSpan
            } ?? false
        // A voter that went over to another lineage is here, but it no longer votes in this one.
        let present = set.voters.count { mesh.isHere($0.id) && !foreigners.contains($0.id) }
        status.hasMajority = present >= set.majority && !hasJustFailed
        status.isYielding = isListening(set, settings, mesh)
        if case .stay(isYielding: true, _) = verdict { status.isYielding = true }
        return status
    }
}

// Meeting another mesh (docs/internals/voting.md, Quarrels).
extension Electorate {
    /// Asks members to which mesh they belong, and judges what follows for this node.
    private mutating func meet(_ set: VoterSet, _ timing: VotingTiming, _ mesh: MeshView) {
        guard !foreigners.isEmpty, let own = affiliation(mesh) else {
            meeting = nil
            verdict = .alone
            return
        }
        var meeting = meeting ?? Meeting(judgesFrom: mesh.now + timing.foundingPatience)
        for address in meeting.membersToAsk(mesh, foreigners, own: set.lineage) {
            requests.append(.ask(Call(challenge: boot.high), at: address))
        }
        let mayLead = core.map { $0.isVoting && !$0.isChanging } ?? false
        verdict = meeting.verdict(own, set, mayLead: mayLead, mesh)
        self.meeting = meeting
    }

    /// Takes what a member says about its mesh.
    mutating func noteAffiliation(_ answer: SignedAffiliation, of sender: NodeID) {
        guard meeting != nil, answer.challenge == boot.high, answer.key.id == sender, answer.isValid,
            answer.affiliation.lineage.canBegin(with: answer.affiliation.founding)
        else { return }
        meeting?.take(answer.affiliation, of: sender)
    }

    /// What this node says about its mesh; nil before it knows the first voters.
    private mutating func affiliation(_ mesh: MeshView) -> Affiliation? {
        guard let set = core?.set, let founding = proofs.founding(in: mesh.replica) else { return nil }
        isInUse = isInUse || mesh.replica.hasDecision || holdsRegisterInUse
        return Affiliation(
            founding: founding, epoch: set.epoch, isInUse: isInUse, hasMajority: status.hasMajority)
    }

    private var holdsRegisterInUse: Bool {
        guard let settings, let registers = core?.voter?.acceptor.registers else { return false }
        return registers.contains { key, state in
            key != .successor && !state.value.isEmpty && settings.isInUse(key, state.value)
        }
    }

    /// Whether this node could give out shards alone, but has just started, and other nodes may be there.
    private func isListening(_ set: VoterSet, _ settings: VotingSettings, _ mesh: MeshView) -> Bool {
        hasSeeds && set.voters.map(\.id) == [mesh.own.id]
            && mesh.now < startedAt + settings.timing.foundingPatience
    }

    /// Drops all that this node knows of its voters, and starts with the first voters of another mesh.
    /// - Returns: the rows that the disk has to hold instead of all others.
    mutating func goOver(to founding: VoterSet, at now: Instant) -> [VotingRow] {
        let rows = [VotingRows.set(founding)]
        if let settings { start(settings, rows: rows, at: now) }
        candidacies = Candidacies()
        choice = VoterChoice()
        admission = Admission()
        self.founding?.founder = nil
        proofs = VoterProofs()
        failures = nil
        isInUse = false
        verdict = .alone
        foreigners.wentOver(to: founding.lineage)
        isStale = true
        return rows
    }
}

// Founding (docs/internals/voting.md, Founding).
extension Electorate {
    private mutating func foundIfReady(_ mesh: MeshView) {
        guard mesh.own.state == .alive, core?.set == nil, core?.chosenLineage == nil else { return }
        switch founding?.next(candidacies, mesh) {
        case .found: found(mesh)
        case .ask(let time): requests.append(.choose(at: time))
        case .wait, nil: break
        }
    }

    private mutating func found(_ mesh: MeshView) {
        guard let founder = settings?.key.publicKey else { return }
        // A boot id is random, and no two runs have the same.
        let lineage = Lineage(
            founder: founder, in: Epoch(1),
            random: Blake2b256.hash([boot.high, boot.low].flatMap(VotingRows.bytes)))
        step(mesh) { core, wants in core.found(lineage, at: mesh.now, into: &wants) }
    }
}

// Voter sets in the map.
extension Electorate {
    /// Follows the successions of the voter set as far as the map has them.
    private mutating func followMap(_ mesh: MeshView) {
        if core?.set == nil { adoptFounding(mesh) }
        while let set = core?.set {
            let key = VoterSetEntry.entryKey(set.lineage, set.epoch.next)
            let early = proofs.takeEarly(key)
            if let early { requests.append(.merge(early)) }
            let entry = mesh.replica.entry(key) ?? early
            guard case .succession(let succession)? = entry.flatMap({ VoterSetEntry($0) }) else { return }
            step(mesh) { core, wants in core.take(succession, at: mesh.now, into: &wants) }
            if core?.set == set { return }
        }
    }

    /// Takes the first voter set from the map if this node knows none.
    private mutating func adoptFounding(_ mesh: MeshView) {
        for entry in mesh.replica.entries(in: VoterSetEntry.space) {
            guard case .founding(let set)? = VoterSetEntry(entry) else { continue }
            step(mesh) { core, wants in core.adopt(set, at: mesh.now, into: &wants) }
            if core?.set != nil { return }
        }
    }

    /// Writes a voter set to the map. It is on the disk already, and was either proven or founded here.
    private mutating func publish(_ set: VoterSet, _ mesh: MeshView) {
        let key = VoterSetEntry.entryKey(set.lineage, set.epoch)
        guard mesh.replica.entry(key) == nil, let value = core?.proof(of: set) else { return }
        requests.append(.put(key, payload: value.encoded(), nil))
    }

    /// The hash of the entry with the first voter set. A joiner needs it first: without it, it takes nothing
    /// else from the map.
    var foundingKeyHash: UInt64? { proofs.foundingKey?.keyHash }
}

// Which datagrams and entries this node accepts (docs/internals/voting.md, Quarrels).
extension Electorate {
    /// How much this node accepts from a datagram.
    enum Trust {
        /// Everything: the sender has the same lineage, or the datagram named none.
        case all
        /// Of the map only the entries about voters, because this node knows no voters yet.
        case votersOnly
        /// Only records of members, and nothing else of the map.
        case membershipOnly
    }

    /// - Parameter lineage: the lineage that the datagram named.
    // It is `mutating`, so that a call for each datagram copies nothing (`Node+Sending.swift`).
    mutating func trust(in lineage: Lineage?) -> Trust {
        guard let lineage, core != nil else { return .all }
        guard let own = core?.set?.lineage else {
            return core?.chosenLineage == nil || core?.chosenLineage == lineage
                ? .votersOnly : .membershipOnly
        }
        return lineage == own ? .all : .membershipOnly
    }

    /// Attests entries with this node's key; nil before the node knows voters.
    var attestor: Attestor? {
        guard let key = settings?.key, let lineage = core?.set?.lineage else { return nil }
        return Attestor(key: key, lineage: lineage)
    }

    /// Whether a voter stands behind an entry (`VoterProofs`). A node without a consensus core accepts every entry.
    func isAttested(_ key: EntryKey, _ payload: [UInt8], _ replica: Replica) -> Bool {
        core.map { proofs.isAttested(key, payload, $0, replica) } ?? true
    }

    /// Whether an entry about a voter set proves itself.
    func isProven(_ entry: Entry, _ replica: Replica) -> Bool {
        core.map { proofs.isProven(entry, $0, replica) } ?? true
    }

    /// Whether an entry is about the voters of another mesh. Version 0.3 stored such entries.
    func isForeign(_ entry: Entry) -> Bool {
        guard entry.key.space == VoterSetEntry.space, let lineage else { return false }
        return VoterSetEntry(entry)?.set.lineage != lineage
    }

    var missingProofs: [UInt64] { core?.set.map(proofs.missing(after:)) ?? [] }

    var registerCount: Int { core?.voter?.acceptor.registers.count ?? 0 }

    mutating func removeAdmission(of node: NodeID) {
        admission.remove(node)
        isStale = true
    }

    /// Keeps an entry that was not credible, if it may become so with the voter sets before it.
    mutating func keepIfEarly(_ entry: Entry) {
        if let set = core?.set { proofs.keepIfEarly(entry, set) }
    }

    /// This voter's own copy of a register. It may be old, and its value may never have been decided.
    func copy(of key: RegisterKey) -> [UInt8]? { core?.voter?.acceptor.registers[key]?.value }

    /// Whether this voter holds a register in one of these spaces.
    func holdsRegisters(in spaces: ClosedRange<UInt8>) -> Bool {
        core?.voter?.acceptor.registers.contains { spaces.contains($0.key.space) } ?? false
    }
}
