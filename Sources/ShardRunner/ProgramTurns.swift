import GossipCore

/// Gets the turns to identify that a program asks for on its channel.
struct ProgramTurns: Sendable {
    private enum Phase: Equatable {
        case due(Instant)
        case asking(RequestID)
    }

    private static let retryMax = Instant.Span.seconds(10)
    /// A longer gap between two polls is a pause of this process, in which a turn may have passed.
    private static let tolerance = Instant.Span.seconds(1)

    /// The turn of the whole program, if it was started before that came.
    private var permit: IdentifyPermit?
    private var waiting: [Int: Phase] = [:]
    /// The first question exchanges the turn of the whole program for that of one shard.
    private var isFirst = true
    private var polledAt: Instant
    private var resumedAt = Instant.zero

    init(awaiting permit: IdentifyPermit?, at now: Instant) { (self.permit, polledAt) = (permit, now) }

    mutating func want(_ shard: Int) { waiting[shard] = waiting[shard] ?? .due(.zero) }

    var wanted: [Int] { Array(waiting.keys) }

    mutating func give(to shard: Int, _ outbox: inout RunnerOutbox) {
        (waiting[shard], isFirst) = (nil, false)
        outbox.actions.append(.tell(.turn(shard: shard)))
    }

    mutating func poll(_ held: [HeldShard], at now: Instant, _ outbox: inout RunnerOutbox) {
        notePause(at: now)
        guard outbox.asksForTurns else {
            return (permit, waiting) = (nil, waiting.mapValues { _ in .due(now) })
        }
        if permit?.poll(at: now, &outbox) == .waiting { return }
        permit = nil
        guard !waiting.isEmpty else { return }
        for grant in held.map(\.grant).sorted(by: { $0.shard < $1.shard }) {
            guard case .due(let time) = waiting[grant.shard], time <= now else { continue }
            waiting[grant.shard] = .asking(
                outbox.ask(.turn(session: grant.session, isFirst: exchange(&isFirst, with: false))))
        }
    }

    mutating func take(_ answer: NodeAnswer, to id: RequestID, at now: Instant, _ outbox: inout RunnerOutbox)
    {
        permit?.take(answer, to: id, at: now)
        guard let shard = waiting.first(where: { $0.value == .asking(id) })?.key else { return }
        notePause(at: now)
        if case .refused(let refusal) = answer {
            waiting[shard] = .due(now + min(refusal.retryAfter, Self.retryMax))
        } else if now - resumedAt < Self.tolerance {
            waiting[shard] = .due(now)
        } else {
            give(to: shard, &outbox)
        }
    }

    private mutating func notePause(at now: Instant) {
        if now - polledAt >= Self.tolerance { resumedAt = now }
        polledAt = now
    }
}
