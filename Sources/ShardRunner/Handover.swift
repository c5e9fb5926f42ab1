import GossipCore
import Sharding

/// The steps by which a program leaves its shards to standbys (docs/switching.md).
struct Handover: Sendable {
    enum State: Equatable {
        case open
        /// It closes its gate and saves. The standbys have this number of shards.
        case saving(shards: Int, until: Instant)
        /// It keeps its events while the standbys restore.
        case saved(until: Instant)
        /// It or a standby knows no steps, so it saves and chooses its last moment at once.
        case switching(until: Instant)
        /// The shards are the standbys', and its running handlers may end.
        case finishing(until: Instant)
    }

    /// The bot's hooks have 5 s, and a blocked event loop is a common reason for a deploy.
    private static let saveSpan = Instant.Span.seconds(30)
    private static let restoreSpan = Instant.Span.seconds(10)
    /// For an adapter that does not say when it has finished: 5 s for late events, and 2 s for their handlers.
    private static let linger = Instant.Span.seconds(7)

    private(set) var state = State.open
    /// Indexes in `ProgramShards.held`.
    private let shards: [Int]
    private let finishTimeout: Instant.Span
    /// For each of `shards`.
    private var attempts: [UInt64] = []
    /// By the shard of a standby.
    private var closed: [Int: (events: HandledEvents, from: UInt64)] = [:]

    init(of shards: [Int], finishTimeout: Instant.Span) {
        (self.shards, self.finishTimeout) = (shards, finishTimeout)
    }

    /// When a program that has left its shards gets SIGTERM.
    var lastMoment: Instant? { if case .finishing(let time) = state { time } else { nil } }

    /// Why the program has to be stopped.
    func trouble(at now: Instant) -> String? {
        switch state {
        case .saving(_, let end), .switching(let end):
            now > end ? "The program has not switched to its standby." : nil
        case .open, .saved, .finishing: nil
        }
    }

    mutating func take(
        _ message: ChannelMessage, _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox
    ) {
        switch (state, message) {
        case (.saving(let count, _), .closed(let events, let time)) where (0..<count).contains(events.shard):
            closed[events.shard] = (events, time)
        case (.saving(let count, _), .saved):
            let offers = all[shards].map { offer(of: $0.grant, toCount: count) }
            guard !offers.contains(nil) else { return }
            for (index, (attempt, offer)) in zip(shards, zip(attempts, offers)) {
                all.held[index].report(.saved(attempt: attempt, offer ?? []))
            }
            state = .saved(until: now + Self.restoreSpan)
        case (.switching, .switched(let time)) where !all[shards].isLost:
            commit(&all, at: now, &outbox) { _ in time }
        case (.finishing, .finished): state = .finishing(until: now)
        default: break
        }
    }

    /// All shards of a program switch together, so each step needs the word for all of them.
    /// - Parameter mayBegin: false for a program that is being stopped.
    /// - Returns: what to tell the program.
    mutating func advance(
        _ all: inout ProgramShards, mayBegin: Bool, at now: Instant, _ outbox: inout RunnerOutbox
    ) -> ChannelNews? {
        switch state {
        case .open: return mayBegin ? begin(&all, at: now) : nil
        case .saved(let end):
            let held = all[shards]
            if !held.isLost, zip(held, attempts).allSatisfy({ $0.order == .step(.commit(attempt: $1)) }) {
                commit(&all, at: now, &outbox) { [closed] grant in
                    closed.filter { $0.key % grant.shards == grant.shard }.map(\.value.from).max() ?? 1
                }
                return .finish
            }
            guard now >= end || !mayBegin || held.contains(where: { $0.order == nil }) else { return nil }
            for (index, attempt) in zip(shards, attempts) {
                all.held[index].report(.returned(attempt: attempt))
            }
            outbox.log(
                .warning,
                "The standby has not taken over. The program goes on, with the events that it has kept.")
            state = .open
            return .reopen
        case .saving, .switching, .finishing: return nil
        }
    }

    private mutating func begin(_ all: inout ProgramShards, at now: Instant) -> ChannelNews? {
        let asked = all[shards].count(where: \.isAskedToSwitch)
        for index in shards { all.held[index].isAwaited = asked > 0 }
        guard asked == shards.count, let first = all[shards].first, first.hasGate else { return nil }
        attempts = all[shards].compactMap {
            if case .step(.close(let attempt, _)) = $0.order { attempt } else { nil }
        }
        guard attempts.count == shards.count, case .step(.close(_, let count)) = first.order else {
            state = .switching(until: now + Self.saveSpan)
            return .switchOver
        }
        (state, closed) = (.saving(shards: count, until: now + Self.saveSpan), [:])
        for index in shards { all.held[index].report(.idle) }
        return .close(shards: count, limit: HandledEvents.limit(standbys: count / first.grant.shards))
    }

    /// - Returns: nil unless the program has named the events for each standby, within the limit.
    private func offer(of grant: ShardGrant, toCount count: Int) -> [HandledEvents]? {
        let parts = stride(from: grant.shard, to: count, by: grant.shards).map { closed[$0]?.events }
        let limit = HandledEvents.limit(standbys: parts.count)
        return parts.allSatisfy { $0?.keys.count ?? .max <= limit } ? parts.compactMap(\.self) : nil
    }

    private mutating func commit(
        _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox,
        from time: (ShardGrant) -> UInt64
    ) {
        state = .finishing(until: now + (all.held[shards[0]].progress == nil ? Self.linger : finishTimeout))
        for index in shards { all.held[index].switchOver(from: time(all.held[index].grant), at: now) }
        outbox.log(
            .info, "Left \(all[shards].names) to the standby. The program ends when it has finished its work."
        )
    }
}
