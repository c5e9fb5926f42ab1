import GossipCore
import Sharding

/// The steps by which a program leaves its shards to standbys (docs/switching.md).
struct Handover: Sendable {
    enum State: Equatable {
        case open
        /// It closes its gate and saves. The counts are the standbys' and its own.
        case saving(ShardCounts, until: Instant)
        /// It keeps its events while the standbys restore.
        case saved(until: Instant)
        /// The same in a joint switch. Other holders rely on its closed gate, so the coordinator has the deadline.
        case pledged
        /// It or a standby knows no steps, so it saves and chooses its last moment at once.
        case switching(until: Instant)
        /// The shards are the standbys', and its running handlers may end.
        case finishing(since: Instant, until: Instant)
    }

    /// The bot's hooks have 5 s, and a blocked event loop is a common reason for a deploy.
    private static let saveSpan = Instant.Span.seconds(30)
    /// A resize loads the hosts, and the program is likely to be healthy.
    private static let resizeSaveSpan = Instant.Span.seconds(120)
    private static let restoreSpan = Instant.Span.seconds(10)
    /// For an adapter that does not say when it has finished: 5 s for late events, and 2 s for their handlers.
    private static let linger = Instant.Span.seconds(7)

    private(set) var state = State.open
    /// Indexes in `ProgramShards.held`.
    private let shards: [Int]
    private let finishTimeout: Instant.Span
    /// For each of `shards`.
    private var attempts: [UInt64] = []
    /// Whether it and all its standbys know lists with ages.
    private var withAges = false
    /// By its own shards, one part for each standby.
    private var closed: [Int: [HandledEvents]] = [:]

    init(of shards: [Int], finishTimeout: Instant.Span) {
        (self.shards, self.finishTimeout) = (shards, finishTimeout)
    }

    /// When a program that has left its shards gets SIGTERM.
    var lastMoment: Instant? { if case .finishing(_, let time) = state { time } else { nil } }

    /// Why the program has to be stopped.
    func trouble(at now: Instant) -> String? {
        switch state {
        case .saving(_, let end), .switching(let end):
            now > end ? "The program has not switched to its standby." : nil
        case .open, .saved, .pledged, .finishing: nil
        }
    }

    mutating func take(
        _ message: ChannelMessage, _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox
    ) {
        switch (state, message) {
        case (.saving(let counts, _), .closed(let shard, let parts)):
            guard all[shards].contains(where: { $0.grant.shard == shard }),
                parts.map(\.shard).elementsEqual(counts.successors(of: shard)),
                parts.allSatisfy({ $0.keys.count <= HandledEvents.limit(counts) })
            else { return }
            closed[shard] = parts
        case (.saving(let counts, _), .saved) where closed.count == shards.count:
            for (index, attempt) in zip(shards, attempts) {
                let page = HandledEvents.page(of: closed[all.held[index].grant.shard] ?? [])
                all.held[index].report(
                    counts.isUneven ? .pledged(attempt: attempt, page) : .saved(attempt: attempt, page))
            }
            state = counts.isUneven ? .pledged : .saved(until: now + Self.restoreSpan)
        case (.switching, .switched(let time)) where !all[shards].isLost:
            commit(&all, at: now, &outbox) { _ in time }
        case (.finishing(let since, let end), .finished):
            // An adapter of 0.6.0 says so while late messages may still come.
            let time = withAges ? now : max(now, since + ProgramGate.lateSpan)
            state = .finishing(since: since, until: min(time, end))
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
                return finish(&all, at: now, &outbox)
            }
            guard now >= end || !mayBegin || held.contains(where: { $0.order == nil }) else { return nil }
            return reopen(&all, &outbox)
        case .pledged:
            // The coordinator has decided for all shards at once.
            for (index, attempt) in zip(shards, attempts) {
                switch all.held[index].order {
                case .step(.commit(attempt)): return finish(&all, at: now, &outbox)
                case .step(.reopen(attempt)): return reopen(&all, &outbox)
                case .step(.more(attempt, let count)):
                    let rest = closed[all.held[index].grant.shard]?.dropFirst(count) ?? []
                    all.held[index].report(.pledged(attempt: attempt, HandledEvents.page(of: rest)))
                default: break
                }
            }
            return nil
        case .saving, .switching, .finishing: return nil
        }
    }

    private mutating func finish(_ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox)
        -> ChannelNews
    {
        commit(&all, at: now, &outbox) { [closed] in closed[$0.shard]?.map(\.from).max() ?? 1 }
        return .finish
    }

    private mutating func reopen(_ all: inout ProgramShards, _ outbox: inout RunnerOutbox) -> ChannelNews {
        for (index, attempt) in zip(shards, attempts) { all.held[index].report(.returned(attempt: attempt)) }
        outbox.log(
            .warning, "The standby has not taken over. The program goes on, with the events that it has kept."
        )
        state = .open
        return .reopen
    }

    private mutating func begin(_ all: inout ProgramShards, at now: Instant) -> ChannelNews? {
        let asked = all[shards].count(where: \.isAskedToSwitch)
        for index in shards { all.held[index].isAwaited = asked > 0 }
        guard asked == shards.count, let first = all[shards].first, first.hasGate else { return nil }
        attempts = all[shards].compactMap {
            if case .step(.close(let attempt, _, _)) = $0.order { attempt } else { nil }
        }
        guard attempts.count == shards.count, case .step(.close(_, let count, _)) = first.order else {
            state = .switching(until: now + Self.saveSpan)
            return .switchOver
        }
        let counts = ShardCounts(current: count, former: first.grant.shards)
        // The end of one attempt would reopen shards that have pledged to another.
        guard !counts.isUneven || Set(attempts).count == 1 else { return nil }
        let span = count == first.grant.shards ? Self.saveSpan : Self.resizeSaveSpan
        (state, closed) = (.saving(counts, until: now + span), [:])
        withAges = zip(all[shards], attempts).allSatisfy {
            $0.order == .step(.close(attempt: $1, shards: count, withAges: true))
        }
        for index in shards { all.held[index].report(.idle) }
        return .close(shards: count, limit: HandledEvents.limit(counts), withAges: withAges)
    }

    private mutating func commit(
        _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox,
        from time: (ShardGrant) -> UInt64
    ) {
        state = .finishing(
            since: now, until: now + (all.held[shards[0]].progress == nil ? Self.linger : finishTimeout))
        for index in shards { all.held[index].switchOver(from: time(all.held[index].grant), at: now) }
        outbox.log(
            .info, "Left \(all[shards].names) to the standby. The program ends when it has finished its work."
        )
    }
}
