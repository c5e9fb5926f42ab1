import GossipCore
import Sharding

/// Tells the gate in a program's adapter until when it may be open, and that of a standby when to open (docs/internals/switching.md).
struct ProgramGate: Sendable {
    /// How long Discord may take to deliver an event to a session (docs/internals/assumptions.md).
    static let lateSpan = Instant.Span.seconds(5)
    /// A standby has held its events for so long when it says that it has loaded.
    private static let calmSpan = Instant.Span.seconds(1)
    /// The gate of a program that can stand aside closes so long after its watchdog, so that a standby can take over.
    private static let wakeSpan = Instant.Span.seconds(15)

    /// The shards on which the program has not been told to begin.
    private var waiting: Set<Int>
    private let startsAsStandby: Bool
    /// nil before the program has said hello.
    private(set) var hasGate: Bool?
    /// The last lease that it was told, and the latest end.
    private var lease: (last: ChannelNews?, latest: Instant) = (nil, .zero)
    /// nil unless the program can stand aside.
    private(set) var clock: DiscordClock?
    var isAside = false
    private let watchdog: Instant.Span
    private var heardAt = Instant.zero
    /// A standby that has loaded is ready only when its holder has received all events that it did not hold.
    private var readyAt: Instant?

    init(_ held: [HeldShard], watchdog: Instant.Span) {
        waiting = Set(held.filter(\.isStandby).map(\.number))
        (startsAsStandby, self.watchdog) = (!waiting.isEmpty, watchdog)
    }

    /// A health check can call a program hung that still speaks, and answers.
    func isSilent(at now: Instant) -> Bool { clock != nil && now - heardAt > watchdog + .seconds(2) }

    /// Adapters send their figures every 5 s.
    func isQuiet(at now: Instant) -> Bool { clock != nil && now - heardAt > .seconds(6) }

    mutating func standByAgain(_ held: inout HeldGrant, _ outbox: inout RunnerOutbox) {
        (waiting, lease.last, readyAt) = (Set(held.shards.map(\.number)), nil, nil)
        if held.shards.allSatisfy(\.isStandby) { held.program?.loadingGuilds = 1 }
        for index in held.shards.indices { held.report(.idle, of: index) }
        outbox.actions.append(.tell(.standBy))
    }

    /// Whether the program would find its lease expired if it woke.
    func hasRunOut(at now: Instant) -> Bool { now - lease.latest > .milliseconds(500) }

    /// Whether that is so, or the program has confirmed the end of its lease.
    func isClosed(at now: Instant) -> Bool {
        isAside && (lease.last == .lease(until: .zero) && clock?.isAnswered == true || hasRunOut(at: now))
    }

    mutating func take(
        _ message: ChannelMessage, _ grants: [Int], of all: inout ProgramShards, at now: Instant
    ) {
        heardAt = now
        switch message {
        case .hello(let hasGate, let hasSteps, let hasAges, _, _):
            (self.hasGate, lease.last, readyAt) = (hasGate, nil, nil)
            clock = hasGate && hasSteps && hasAges && all.host != nil ? DiscordClock() : nil
            if startsAsStandby { waiting = Set(all[grants].shards.map(\.number)) }
            for index in grants {
                all.held[index].program = HeldGrant.Program(hasGate: hasGate, loadingGuilds: hasGate ? 1 : 0)
            }
            all.updateShards(of: grants) { $0.progress = hasGate && hasSteps ? .idle : nil }
        case .clock(let time): clock?.take(time, at: now)
        case .loading(let guilds):
            let isDelayed =
                guilds == 0
                && all[grants].contains { $0.standsBy && !$0.terms.isTrial && $0.program?.loadingGuilds != 0 }
            readyAt = isDelayed ? readyAt ?? now + (Self.lateSpan - Self.calmSpan) : nil
            for index in grants { all.held[index].program?.loadingGuilds = isDelayed ? 1 : guilds }
        case .restored(let number):
            for (index, shard) in all.held[grants[0]].shards.enumerated() where shard.number == number {
                guard case .restoring(let attempt, let last) = shard.progress else { continue }
                all.held[grants[0]].report(.restored(attempt: attempt, through: last), of: index)
            }
        default: break
        }
    }

    /// Why the program has to be stopped.
    func trouble(hasNotified: Bool) -> String? {
        guard startsAsStandby, !(hasGate ?? !hasNotified) else { return nil }
        return "The program cannot stand by, since it has no adapter of 0.5.0 or later. Use --no-standby."
    }

    /// Tells the program what has changed.
    /// - Parameter limit: `ProgramStop.gateEnd`.
    mutating func advance(
        _ grants: [Int], of all: inout ProgramShards, until limit: Instant?, at now: Instant,
        _ outbox: inout RunnerOutbox
    ) {
        if let time = readyAt, now >= time {
            readyAt = nil
            for index in grants { all.held[index].program?.loadingGuilds = 0 }
        }
        guard hasGate == true, !all.state.isReserve,
            var end = all[grants].lazy.map({ $0.warrant.gateEnd(at: now) }).min()
        else {
            return
        }
        if clock != nil {
            end = min(
                end,
                isSilent(at: now)
                    ? lease.latest
                    : (heardAt + watchdog + Self.wakeSpan).nextMultiple(of: HeldGrant.beatPeriod))
        }
        end = isAside ? .zero : min(end, limit ?? end)
        let warrant = all.held[grants[0]].warrant
        let rank = isAside ? 0 : warrant.mandate?.rank ?? 0
        // It would otherwise take back the shards on which it has given way.
        if warrant.mandate == nil, !isAside { end = min(end, warrant.exclusiveUntil) }
        let news = ChannelNews.lease(until: end, rank: rank, isAlone: rank > 0 && warrant.isAlone(at: now))
        if lease.last != news {
            lease = (news, max(lease.latest, end))
            outbox.actions.append(.tell(news))
            if isAside { clock?.ask(&outbox) }
        }
        clock?.askIfDue(at: now, &outbox)
        for index in grants where !waiting.isEmpty { follow(&all.held[index], &outbox) }
    }

    /// Passes the steps of a switch to a standby.
    private mutating func follow(_ held: inout HeldGrant, _ outbox: inout RunnerOutbox) {
        for (index, shard) in held.shards.enumerated() where waiting.contains(shard.number) {
            if !shard.grant.isStandby {
                waiting.remove(shard.number)
                held.shards[index].progress = shard.progress.map { _ in .idle }
                outbox.actions.append(.tell(.begin(shard: shard.number, from: shard.beginsAt)))
                outbox.log(.info, "Took over shard \(shard.number)")
            } else if case .step(.reopen) = shard.order, case .restored = shard.progress {
                held.report(.idle, of: index)
                outbox.actions.append(.tell(.forget(shard: shard.number)))
            } else if case .step(.restore(let attempt, let count, let parts)) = shard.order,
                let last = parts.last?.shard
            {
                switch shard.progress {
                case .idle: break
                case .restored(attempt, let known) where known < last: break
                default: continue
                }
                held.report(.restoring(attempt: attempt, through: last), of: index)
                outbox.actions.append(.tell(.restore(shard: shard.number, shards: count, parts)))
            }
        }
    }
}
