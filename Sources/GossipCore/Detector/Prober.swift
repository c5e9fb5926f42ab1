/// The open probes of a node. A target that does not answer is pinged several times, from the second time on also
/// through k random members (SWIM 3.1). All this takes longer while the node's own health is bad (Lifeguard 3.1).
struct Prober: Sendable {
    private(set) var health: LocalHealth
    var strain = Strain()
    private var probes = ProbeTable()
    private let timing: Timing
    private var hurriesUntil = Instant.zero

    /// How often a member is pinged before it becomes a suspect. With 30 % loss, one probe of a healthy member
    /// in 180 fails.
    static let pings = 4
    /// How often a suspect is pinged before it is declared dead.
    static let lastPings = 2

    /// The consequence of a probe's deadline.
    enum Step {
        /// Nothing yet. This process paused, and the answer may wait in the socket, so the probe got more
        /// time.
        case extended
        /// Ping the target again, and ask other members to ping it.
        case repeated(Probe)
        case failed(Probe)
    }

    init(_ timing: Timing) {
        self.timing = timing
        health = LocalHealth(max: timing.localHealthMax)
    }

    var nextDeadline: Instant? { probes.nextDeadline }

    /// The protocol period. It is longer while this node is slow itself.
    var period: Instant.Span { health.scaled(timing.probePeriod) }

    /// When to probe the next member.
    func nextProbe(after now: Instant) -> Instant { now + (now < hurriesUntil ? timing.probePeriod : period) }

    /// Whether half of the room for probes is free.
    var hasRoomForDials: Bool { probes.probes.count < Limits.probesMax / 2 }

    var isSurveying: Bool { probes.probes.contains { $0.purpose == .survey } }

    /// How long a ping may take: longer while this node is slow, or the mesh is busy.
    private func timeout(at now: Instant) -> Instant.Span {
        timing.probeTimeout * (1 + max(health.score, min(strain.points(at: now), health.max)))
    }

    func isProbing(_ target: NodeID, for purpose: Probe.Purpose) -> Bool {
        probes.index(target: target, purpose: purpose) != nil
    }

    /// Starts a probe of a member.
    /// - Returns: nil if there is no room.
    mutating func startProbe(
        _ target: MemberRecord, for purpose: Probe.Purpose, challenge: UInt64, now: Instant
    ) -> Probe? {
        insert(
            Probe(
                challenge: challenge, target: target.id, address: target.gossip, purpose: purpose,
                startedAt: now,
                deadline: now + timeout(at: now),
                pingsMax: purpose == .lastChance ? Self.lastPings : Self.pings,
                incarnation: target.incarnation))
    }

    /// Starts a probe that is a single ping: a dial, or a ping on behalf of another node.
    /// - Returns: nil if there is no room.
    mutating func startPing(
        _ target: NodeID, at address: Address, for purpose: Probe.Purpose, challenge: UInt64,
        until end: Instant,
        now: Instant
    ) -> Probe? {
        insert(
            Probe(
                challenge: challenge, target: target, address: address, purpose: purpose, startedAt: now,
                deadline: end))
    }

    private mutating func insert(_ probe: Probe) -> Probe? { probes.insert(probe) ? probe : nil }

    /// Takes the next step of a probe whose deadline has come; nil if none is due.
    mutating func nextStep(at now: Instant, members: MemberTable) -> Step? {
        guard let index = probes.due(at: now) else { return nil }
        let probe = probes[index]
        if now - probe.deadline > timing.probeTimeout {
            probes.update(index) { $0.deadline = now + timing.probeTimeout / 2 }
            return .extended
        }
        guard probe.pings < probe.pingsMax, members.find(probe.target) != nil else {
            probes.remove(at: index)
            return .failed(probe)
        }
        let next = now + timeout(at: now)
        probes.update(index) { probe in
            probe.pings += 1
            probe.deadline = next
        }
        return .repeated(probe)
    }

    /// Notes how many members were asked to ping the target. Only those of the first round count, because
    /// later nacks may come too late.
    mutating func noteRelays(_ count: Int, for challenge: UInt64) {
        guard let index = probes.index(challenge: challenge), probes[index].nacksExpected == 0 else { return }
        probes.update(index) { $0.nacksExpected = count }
    }

    /// Ends the probe that an ack answers.
    /// - Returns: the probe; nil if the ack answers none, or is not from the member that was asked.
    mutating func answered(_ challenge: UInt64, by sender: NodeID) -> Probe? {
        guard let index = probes.index(challenge: challenge),
            probes[index].target == sender || probes[index].target.isUnknown
        else { return nil }
        return probes.remove(at: index)
    }

    /// Ends the probe that a relay answers: it got an ack from the target.
    mutating func answered(_ ack: IndirectAck) -> Probe? {
        guard let index = probes.index(challenge: ack.challenge), probes[index].target == ack.target,
            probes[index].pingsMax > 1
        else { return nil }
        return probes.remove(at: index)
    }

    /// Counts a relay that got no answer from the target. It proves that this node can hear the relay.
    mutating func countNack(_ nack: Nack) {
        guard let index = probes.index(challenge: nack.challenge) else { return }
        probes.update(index) { $0.nacks = min($0.nacks + 1, $0.nacksExpected) }
    }

    // MARK: Local health

    mutating func succeeded(_ probe: Probe) {
        if probe.purpose == .period { health.probeSucceeded() }
        guard probe.purpose == .survey else { return }
        for index in probes.probes.indices where probes[index].pings < probes[index].pingsMax {
            probes.update(index) { $0.hasWitness = true }
        }
    }

    mutating func failed(_ probe: Probe) {
        if probe.purpose == .period {
            health.probeFailed(nacksExpected: probe.nacksExpected, nacks: probe.nacks)
        }
        // The silent relays were dead. If all answer a survey instead, it was this node that did not hear.
        if probe.purpose == .survey, probe.hasWitness { health.probeSucceeded() }
    }

    /// This node reaches a majority again. If it was cut off, its score is at the top though it is not slow, and would take
    /// 45 periods to fall. So it probes at the plain pace for a while. Its timeouts stay long until probes succeed.
    mutating func hurry(at now: Instant) { hurriesUntil = now + timing.probePeriod * (2 * health.max) }

    /// Others suspect this node.
    mutating func wasSuspected() { health.wasSuspected() }

    /// This process paused. Its open probes prove nothing, so they are dropped.
    mutating func paused() {
        health.paused()
        probes.removeAll { _ in true }
    }
}
