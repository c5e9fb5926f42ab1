import GossipCore
import Sharding

/// A program whose cluster has gone to a successor that may not answer yet. It stays connected and holds its events, until it
/// gets the cluster back, or the successor answers on all shards (docs/concepts/repairs.md).
struct Aside: Sendable {
    enum Result {
        /// It has a new grant, or runs alone.
        case back
        /// It handles the events that nobody else has had, and ends.
        case finish
        /// Its gate may be open, so only its end can free the shards.
        case stuck
    }

    /// A successor hears of its shards within this time. One that is still loading holds no events.
    private static let lead = Instant.Span.seconds(3)
    /// Covers the error of `DiscordClock`.
    private static let margin = Instant.Span.seconds(1)
    static let closingSpan = Instant.Span.seconds(5)
    private static let offerPeriod = Instant.Span.milliseconds(500)
    private static let spanMax = Instant.Span.seconds(600)

    let since: Instant
    /// When it gets SIGTERM. Each answer to its offer moves this.
    private(set) var until: Instant
    private var offerAt = Instant.zero
    private var answeredAt: Instant
    /// No successor handles a message from before this time; zero if it has lost its lease without choosing one.
    private var leftFrom: UInt64 = 0

    init(at now: Instant) { (since, answeredAt, until) = (now, now, now + ShortLease.lapse) }

    /// Gives the grant back, once the gate is closed.
    mutating func leave(_ held: inout HeldGrant, _ gate: ProgramGate, at now: Instant) {
        if let clock = gate.clock, held.standing != .superseded, held.warrant.isExclusive(at: now + Self.lead)
        {
            leftFrom = clock.time(at: now + Self.lead)
        }
        held.surrender(from: leftFrom == 0 ? nil : held.shards.map { _ in leftFrom }, at: now)
    }

    mutating func advance(
        _ all: inout ProgramShards, _ gate: ProgramGate, _ health: ProgramHealth?, at now: Instant,
        _ outbox: inout RunnerOutbox
    ) -> Result? {
        guard gate.hasGate == nil || gate.clock != nil else { return .stuck }
        let clock = gate.clock ?? DiscordClock()
        let numbers = all.held[0].shards.map(\.number)
        switch all.offerAnswer {
        case .claimed(let grants, let absence?) where grants.map(\.shard) == numbers:
            let end = absence.endedAt > 0 ? absence.endedAt : clock.time(at: now + Self.lead)
            for case (let shard, let age?) in zip(numbers, absence.ages) where clock.isSet {
                let from = start(age, before: grants[0].end + (.zero - grants[0].span), clock)
                outbox.actions.append(.tell(.skip(shard: shard, from: from, until: end)))
            }
            all.comeBack(to: grants)
            outbox.log(
                .notice,
                "The program has \(all.held.names) back: it is ahead of any successor.")
            return .back
        case .renewed(let askedAt, _, _, .step(.finish(let absence)), _):
            guard clock.isSet else { return .stuck }
            for (shard, age) in zip(numbers, absence.ages) {
                outbox.actions.append(
                    .tell(.skip(shard: shard, from: start(age ?? 0, before: askedAt, clock), until: nil)))
            }
            outbox.log(
                .info,
                "Another process answers on all shards. The program ends when it has finished its work.")
            return .finish
        case .renewed: (answeredAt, until) = (now, min(now + ShortLease.lapse, since + Self.spanMax))
        case .refused(let refusal) where refusal.isOfNode:
            guard now - answeredAt >= Warrant.wakeSpan, clock.isSet,
                numbers.contains(where: { health?.state(of: $0) == .connected }),
                all.comeBackAlone(unservedSince: answeredAt, at: now)
            else { break }
            for shard in numbers {
                outbox.actions.append(
                    .tell(
                        .skip(
                            shard: shard, from: start(.max, before: now, clock),
                            until: clock.time(at: now + Self.margin))))
            }
            return .back
        case .some: until = now
        case nil:
            guard now >= offerAt, all.offer(health, &outbox) else { break }
            offerAt = now + Self.offerPeriod
        }
        return nil
    }

    /// The time of the first message that another process may have handled.
    private func start(_ age: UInt32, before askedAt: Instant, _ clock: DiscordClock) -> UInt64 {
        max(leftFrom, clock.time(at: askedAt + (.zero - Self.margin), minus: age))
    }
}
