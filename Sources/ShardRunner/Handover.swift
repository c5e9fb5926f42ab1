import GossipCore
import Sharding

/// The steps by which a running program leaves its shards to others (docs/internals/switching.md). Only a cluster goes through `saving`
/// or `aside`, and it has exactly one grant.
struct Handover: Sendable {
    /// The bot's hooks have 5 s, and a blocked event loop is a common reason for a deploy.
    private static let saveSpan = Instant.Span.seconds(30)
    /// A resize loads the hosts, and the program is likely to be healthy.
    private static let resizeSaveSpan = Instant.Span.seconds(120)
    private static let restoreSpan = Instant.Span.seconds(10)
    /// For an adapter that does not say when it has finished: 5 s for late events, and 2 s for their handlers.
    private static let linger = Instant.Span.seconds(7)

    /// Indexes in `ProgramShards.held`.
    private let grants: [Int]
    private let finishTimeout: Instant.Span
    /// For each shard.
    private var attempts: [UInt64] = []
    /// Whether it and all its standbys know lists with ages.
    private var withAges = false
    /// By its own shards, one part for each standby.
    private var closed: [Int: [HandledEvents]] = [:]

    init(of grants: [Int], finishTimeout: Instant.Span) {
        (self.grants, self.finishTimeout) = (grants, finishTimeout)
    }

    /// Why the program has to be stopped.
    func trouble(_ all: ProgramShards, at now: Instant) -> String? {
        switch all.state {
        case .saving(_, let end), .switching(let end):
            now > end ? "The program has not switched to its standby." : nil
        default: nil
        }
    }

    mutating func take(
        _ message: ChannelMessage, _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox
    ) {
        switch (all.state, message) {
        case (.saving(let counts, _), .closed(let shard, let parts)):
            guard all[grants].shards.contains(where: { $0.number == shard }),
                parts.map(\.shard).elementsEqual(counts.successors(of: shard)),
                parts.allSatisfy({ $0.keys.count <= HandledEvents.limit(counts) })
            else { return }
            closed[shard] = parts
        case (.saving(let counts, _), .saved) where closed.count == attempts.count:
            for (index, attempt) in attempts.enumerated() {
                let page = HandledEvents.page(of: closed[all.held[0].shards[index].number] ?? [])
                all.held[0].report(
                    counts.isUneven ? .pledged(attempt: attempt, page) : .saved(attempt: attempt, page),
                    of: index)
            }
            all.state = counts.isUneven ? .pledged : .saved(until: now + Self.restoreSpan)
        case (.switching, .switched(let time)) where !all[grants].isLost:
            commit(&all, at: now, &outbox) { _ in time }
        case (.reserve(var reserve), .finished):
            reserve.finishesAt = now
            all.state = .reserve(reserve)
        case (.finishing(let since, let end), .finished):
            // An adapter of 0.6.0 says so while late messages may still come.
            let time = withAges ? now : max(now, since + ProgramGate.lateSpan)
            all.state = .finishing(since: since, until: min(time, end))
        default: break
        }
    }

    /// Sets the program aside when a successor has got its cluster, or is about to. One that cannot do that loses its grant.
    mutating func yield(
        _ all: inout ProgramShards, _ gate: inout ProgramGate, at now: Instant, _ outbox: inout RunnerOutbox
    ) {
        guard !all.state.hasSwitched else { return }
        let held = all.held[grants[0]]
        if case .step(.yield(let rival, let hasFailed)) = held.shards[0].order, !held.isLost {
            // It may have recovered since its last beat.
            guard held.shards.count(where: { $0.health == .connected }) < rival else { return }
            // A hung program confirms nothing, so its gate has to run out first.
            if hasFailed, gate.isSilent(at: now), !gate.hasRunOut(at: now) { return }
            outbox.log(
                hasFailed ? .warning : .notice, "Another process answers on more shards, and takes over.")
            if !hasFailed { all.held[0].dismiss() }
            all.held[0].giveUp()
        } else if held.standing != .superseded {
            return
        }
        // A program that has started alone, and has not logged in yet, waits for its first lease.
        let isEarly = gate.hasGate == nil && held.hasSigns && held.warrant.unservedSince != nil
        guard all.state.isOpen, gate.clock?.isSet == true || isEarly, !held.standsBy else { return }
        all.state = .withdrawing(Aside(at: now))
        gate.isAside = true
        outbox.log(
            .notice, "The program stands aside: it holds its events until it is clear which process stays.")
    }

    /// All shards of a program switch together, so each step needs the word for all of them.
    /// - Parameter mayBegin: false for a program that is being stopped.
    /// - Returns: what to tell the program.
    mutating func advance(
        _ all: inout ProgramShards, _ gate: inout ProgramGate, _ health: ProgramHealth?, mayBegin: Bool,
        at now: Instant,
        _ outbox: inout RunnerOutbox
    ) -> ChannelNews? {
        let shards = all[grants].shards
        switch all.state {
        case .open where mayBegin: return begin(&all, at: now)
        case .saved(let end):
            if !all[grants].isLost,
                zip(shards, attempts).allSatisfy({ $0.isTold(toCommit: $1) })
            {
                return finish(&all, at: now, &outbox)
            }
            if now >= end || !mayBegin || shards.contains(where: { $0.order == nil }) {
                return reopen(&all, &outbox)
            }
        case .pledged:
            // The coordinator has decided for all shards at once.
            for (index, attempt) in attempts.enumerated() {
                switch shards[index].order {
                case .step(.commit(attempt, _)): return finish(&all, at: now, &outbox)
                case .step(.reopen(attempt)): return reopen(&all, &outbox)
                case .step(.more(attempt, let count)):
                    let rest = closed[shards[index].number]?.dropFirst(count) ?? []
                    all.held[0].report(.pledged(attempt: attempt, HandledEvents.page(of: rest)), of: index)
                default: break
                }
            }
        case .withdrawing(var aside) where mayBegin:
            if gate.isClosed(at: now) {
                aside.leave(&all.held[0], gate, at: now)
                all.state = .aside(aside)
            } else if now - aside.since > Aside.closingSpan {
                all.state = .finishing(since: aside.since, until: now)
            }
        case .reserve(var reserve):
            all.state =
                mayBegin
                ? reserve.advance(&all, &gate, at: now, &outbox) : reserve.dismiss(&all.held[0], at: now)
        case .aside(var aside) where mayBegin:
            switch aside.advance(&all, gate, health, at: now, &outbox) {
            case nil: all.state = .aside(aside)
            case .stuck: all.state = .finishing(since: aside.since, until: now)
            case .back:
                all.state = .open
                gate.isAside = false
            case .finish:
                all.state = .finishing(since: aside.since, until: now + finishTimeout)
                return .finish
            }
        default: break
        }
        return nil
    }

    private mutating func finish(_ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox)
        -> ChannelNews
    {
        commit(&all, at: now, &outbox) { [closed] in closed[$0.number]?.map(\.from).max() ?? 1 }
        switch all.held[0].shards[0].order {
        case .step(.commit(_, .reserve)):
            all.state = .reserve(Reserve(finishesAt: now + finishTimeout, at: now))
            outbox.log(.info, "It stays connected until the new version has proved itself.")
        case .step(.commit(_, .rejected)):
            all.held[0].isRejected = true
            outbox.log(.warning, "The deploy has rejected this version.")
        default: break
        }
        return .finish
    }

    private mutating func reopen(_ all: inout ProgramShards, _ outbox: inout RunnerOutbox) -> ChannelNews {
        for (index, attempt) in attempts.enumerated() {
            all.held[0].report(.returned(attempt: attempt), of: index)
        }
        outbox.log(
            .warning, "The standby has not taken over. The program goes on, with the events that it has kept."
        )
        all.state = .open
        return .reopen
    }

    private mutating func begin(_ all: inout ProgramShards, at now: Instant) -> ChannelNews? {
        let shards = all[grants].shards
        guard shards.allSatisfy(\.isAskedToSwitch), all[grants].allSatisfy(\.hasGate) else { return nil }
        attempts = shards.compactMap {
            if case .step(.close(let attempt, _, _)) = $0.order { attempt } else { nil }
        }
        guard grants == [0], attempts.count == shards.count,
            case .step(.close(_, let count, _)) = shards[0].order
        else {
            all.state = .switching(until: now + Self.saveSpan)
            return .switchOver
        }
        let counts = ShardCounts(current: count, former: shards[0].grant.shards)
        // The end of one attempt would reopen shards that have pledged to another.
        guard !counts.isUneven || Set(attempts).count == 1 else { return nil }
        let span = count == counts.former ? Self.saveSpan : Self.resizeSaveSpan
        (all.state, closed) = (.saving(counts, until: now + span), [:])
        withAges = zip(shards, attempts).allSatisfy {
            $0.order == .step(.close(attempt: $1, shards: count, withAges: true))
        }
        for index in shards.indices { all.held[0].report(.idle, of: index) }
        return .close(shards: count, limit: HandledEvents.limit(counts), withAges: withAges)
    }

    private mutating func commit(
        _ all: inout ProgramShards, at now: Instant, _ outbox: inout RunnerOutbox,
        from time: (HeldShard) -> UInt64
    ) {
        all.state = .finishing(
            since: now, until: now + (all[grants].shards[0].progress == nil ? Self.linger : finishTimeout))
        for index in grants {
            all.held[index].dismiss()
            all.held[index].surrender(from: all.held[index].shards.map(time), at: now)
        }
        outbox.log(
            .info, "Left \(all[grants].names) to the standby. The program ends when it has finished its work."
        )
    }
}
