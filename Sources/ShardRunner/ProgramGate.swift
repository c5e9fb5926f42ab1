import GossipCore
import Sharding

/// Tells the gate in a program's adapter until when it may be open, and that of a standby when to open (docs/switching.md).
struct ProgramGate: Sendable {
    /// How long Discord may take to deliver an event to a session (docs/assumptions.md).
    static let lateSpan = Instant.Span.seconds(5)
    /// A standby has held its events for so long when it says that it has loaded.
    private static let calmSpan = Instant.Span.seconds(1)

    /// The shards on which the program has not been told to begin.
    private var waiting: Set<Int>
    private let startsAsStandby: Bool
    /// nil before the program has said hello.
    private var hasGate: Bool?
    private var leaseEnd: Instant?
    /// A standby that has loaded is ready only when its holder has received all events that it did not hold.
    private var readyAt: Instant?

    init(_ held: [HeldShard]) {
        waiting = Set(held.filter(\.grant.isStandby).map(\.grant.shard))
        startsAsStandby = !waiting.isEmpty
    }

    mutating func take(
        _ message: ChannelMessage, _ shards: [Int], of all: inout ProgramShards, at now: Instant
    ) {
        switch message {
        case .hello(let hasGate, let hasSteps, _):
            (self.hasGate, leaseEnd, readyAt) = (hasGate, nil, nil)
            if startsAsStandby { waiting = Set(all[shards].map(\.grant.shard)) }
            for index in shards {
                (all.held[index].hasGate, all.held[index].loadingGuilds) = (hasGate, hasGate ? 1 : 0)
                all.held[index].progress = hasGate && hasSteps ? .idle : nil
            }
        case .loading(let guilds):
            let isDelayed =
                guilds == 0
                && all[shards].contains { $0.grant.isStandby && !$0.grant.isTrial && $0.loadingGuilds > 0 }
            readyAt = isDelayed ? readyAt ?? now + (Self.lateSpan - Self.calmSpan) : nil
            for index in shards { all.held[index].loadingGuilds = isDelayed ? 1 : guilds }
        case .restored(let shard):
            for index in shards where all.held[index].grant.shard == shard {
                if case .restoring(let attempt, let last) = all.held[index].progress {
                    all.held[index].report(.restored(attempt: attempt, through: last))
                }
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
        _ shards: [Int], of all: inout ProgramShards, until limit: Instant?, at now: Instant,
        _ outbox: inout RunnerOutbox
    ) {
        if let time = readyAt, now >= time {
            readyAt = nil
            for index in shards { all.held[index].loadingGuilds = 0 }
        }
        guard hasGate == true,
            let end = all[shards].lazy.map({ min($0.openUntil, limit ?? $0.openUntil) }).min()
        else { return }
        if exchange(&leaseEnd, with: end) != end { outbox.actions.append(.tell(.lease(until: end))) }
        for index in shards where waiting.contains(all.held[index].grant.shard) {
            let shard = all.held[index]
            if !shard.grant.isStandby {
                waiting.remove(shard.grant.shard)
                all.held[index].progress = shard.progress.map { _ in .idle }
                outbox.actions.append(.tell(.begin(shard: shard.grant.shard, from: shard.beginsAt)))
                outbox.log(.info, "Took over shard \(shard.grant.shard)")
            } else if case .step(.reopen) = shard.order, case .restored = shard.progress {
                all.held[index].report(.idle)
                outbox.actions.append(.tell(.forget(shard: shard.grant.shard)))
            } else if case .step(.restore(let attempt, let count, let parts)) = shard.order,
                let last = parts.last?.shard
            {
                switch shard.progress {
                case .idle: break
                case .restored(attempt, let known) where known < last: break
                default: continue
                }
                all.held[index].report(.restoring(attempt: attempt, through: last))
                outbox.actions.append(.tell(.restore(shard: shard.grant.shard, shards: count, parts)))
            }
        }
    }
}
