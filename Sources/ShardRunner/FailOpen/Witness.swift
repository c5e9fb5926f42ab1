import GossipCore
import Membership

/// Lets programs run on after their leases, while Discord's count of identifies shows no takeover (docs/fail-open.md).
struct Witness: Sendable {
    /// How long a reading keeps the gates open. With `WitnessTrial.lag`, that bounds doubled messages to 15 s.
    private static let span = Instant.Span.seconds(11)
    /// The readings begin this long before a lease would harm its program, and take effect at the second of these times.
    private static let lead = (reading: Instant.Span.seconds(7), effect: Instant.Span.milliseconds(1_500))
    private static let period = Instant.Span.seconds(1)
    /// After a 429, so that other hosts get readings too.
    private static let crowdedPeriod = Instant.Span.seconds(6)
    /// The daily reset hides an identify just before it. A takeover has come by this time, if one comes at all.
    private static let takeoverSpan = Instant.Span.seconds(180)

    /// `HostFacts.witness`.
    var ofPool: WitnessProof?
    /// Whether the host wants a reading for another purpose.
    var isAsked = false
    private var trial = WitnessTrial()
    private var hasToken: Bool
    /// Nobody has identified from `since` until just before `askedAt`.
    private var calm: (count: CountReading.Count, since: Instant, askedAt: Instant)?
    /// Of the request that is under way.
    private var askedAt: Instant?
    private var notBefore = Instant.zero
    private var crowdedUntil = Instant.zero
    private var neededSince: Instant?
    private var isRunningOn = false

    init(hasToken: Bool) { self.hasToken = hasToken }

    var proof: WitnessProof { hasToken ? trial.proof : .noToken }

    private var isTrusted: Bool {
        hasToken && ofPool.map { WitnessProof(ofPool: [$0, trial.proof]) } == .prompt
    }

    mutating func take(_ reading: CountReading, at now: Instant) {
        guard let askedAt = askedAt.take() else { return }
        switch reading {
        case .tokenRefused: hasToken = false
        case .silent: notBefore = now + Self.period
        case .limited(let pause): (notBefore, crowdedUntil) = (now + pause, now + Runner.minute)
        case .count(let count, let pause):
            notBefore =
                askedAt
                + max(pause, now < crowdedUntil && neededSince != nil ? Self.crowdedPeriod : Self.period)
            trial.take(count, askedAt: askedAt)
            calm = (count, isCalm(count, at: now) ? calm?.since ?? now : now, askedAt)
        }
    }

    private func isCalm(_ count: CountReading.Count, at now: Instant) -> Bool {
        guard let calm else { return false }
        if count.isOfSameDay(asEarlier: calm.count) { return count.left == calm.count.left }
        return count.isFull && now - calm.askedAt < Self.span
            && now - (neededSince ?? now) >= Self.takeoverSpan
    }

    /// Another process has answered one of this host's interactions.
    mutating func onDoubled(at now: Instant) { calm?.since = now }

    /// - Returns: `Warrant.witnessedUntil`.
    func end(for held: HeldGrant, at now: Instant) -> Instant {
        guard held.harmedAt - now < Self.lead.effect else { return .zero }
        guard isTrusted, Self.mayRunOn(held), let calm, calm.since <= held.warrant.exclusiveUntil,
            calm.askedAt + Self.span > now
        else {
            return min(held.warrant.witnessedUntil, now)
        }
        return calm.askedAt + Self.span
    }

    private static func mayRunOn(_ held: HeldGrant) -> Bool { held.hasGate && !held.isLost && !held.standsBy }

    /// Asks Discord if that is due. Call it last, since it learns of starts and turns from the outbox.
    mutating func advance(_ processes: [ClusterProcess], at now: Instant, _ outbox: inout HostOutbox) {
        guard ofPool != nil || isAsked, hasToken else { return }
        for effect in outbox.effects {
            if case .start = effect { trial.onStart(at: now) }
            if case .tell(let id, .turn(let shard)) = effect { trial.onTurn((id, shard), at: now) }
        }
        trial.review(at: now) { identify in
            processes.first { $0.program.id == identify.process && $0.takesRoom }?.program.runner.held.shards
                .contains {
                    $0.grant.shard == identify.shard && $0.health == .connected
                }
        }
        let overdue = processes.indices.map { processes[$0].program.runner.held }
            .filter { Self.mayRunOn($0) && $0.harmedAt - now < Self.lead.reading }.map(\.warrant)
        let isNeeded = isTrusted && overdue.contains { calm?.since ?? now <= $0.exclusiveUntil }
        neededSince = isNeeded ? neededSince ?? now : nil
        log(overdue, at: now, &outbox)
        guard askedAt == nil, now >= notBefore, isNeeded || isAsked || trial.wantsReading(at: now) else {
            return
        }
        (askedAt, isAsked) = (now, false)
        outbox.effects.append(.count)
    }

    private mutating func log(_ overdue: [Warrant], at now: Instant, _ outbox: inout HostOutbox) {
        let lapsed = overdue.filter { !$0.isExclusive(at: now) }
        guard exchange(&isRunningOn, with: lapsed.contains { $0.reason(at: now) == .witness }) != isRunningOn,
            !lapsed.isEmpty
        else { return }
        let text =
            if isRunningOn {
                "No majority renews the leases. The programs run on, without a leader, until another host identifies."
            } else if neededSince == nil {
                "Another host may have taken over. The programs handle no more events."
            } else {
                "Discord does not say whether another host has identified. The programs hold their events."
            }
        outbox.effects.append(.log(.warning, text))
    }
}
