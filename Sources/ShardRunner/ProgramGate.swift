import GossipCore

/// Tells the gate in a program's adapter which events are its own (docs/standbys.md).
struct ProgramGate: Sendable {
    private enum Switch: Equatable {
        case asked(at: Instant)
        case made(at: Instant)
    }

    /// After a switch: 5 s for the events from before it that come late, and 2 s for their handlers.
    private static let linger = Instant.Span.seconds(7)
    /// The bot's hooks have 5 s.
    private static let switchPatience = Instant.Span.seconds(15)
    private static let helloPatience = Instant.Span.seconds(60)

    private let startedAt: Instant
    /// The shards on which the program has not been told to begin.
    private var waiting: Set<Int>
    private let startsAsStandby: Bool
    /// nil before the program has said hello.
    private var hasGate: Bool?
    private var leaseEnd: Instant?
    private var change: Switch?

    init(_ held: [HeldShard], at now: Instant) {
        waiting = Set(held.filter(\.grant.isStandby).map(\.grant.shard))
        (startedAt, startsAsStandby) = (now, !waiting.isEmpty)
    }

    /// Whether the program has been told to switch. It is not the leader from then on.
    var isSwitching: Bool { change != nil }

    /// When a program that has switched gets SIGTERM.
    var lastMoment: Instant? { if case .made(let time) = change { time + Self.linger } else { nil } }

    mutating func take(
        _ message: ChannelMessage, _ shards: [Int], of all: inout ProgramShards, at now: Instant,
        _ outbox: inout RunnerOutbox
    ) {
        switch message {
        case .hello(let hasGate):
            (self.hasGate, leaseEnd) = (hasGate, nil)
            if startsAsStandby { waiting = Set(all[shards].map(\.grant.shard)) }
            for index in shards {
                (all.held[index].hasGate, all.held[index].loadingGuilds) = (hasGate, hasGate ? 1 : 0)
            }
        case .loading(let guilds): for index in shards { all.held[index].loadingGuilds = guilds }
        case .switched(let time) where isSwitching && lastMoment == nil && !all[shards].isLost:
            change = .made(at: now)
            for index in shards { all.held[index].switchOver(from: time, at: now) }
            outbox.log(.info, "Left \(all[shards].names) to the standby. The program ends in a moment.")
        default: break
        }
    }

    /// Why the program has to be stopped.
    func trouble(hasNotified: Bool, at now: Instant) -> String? {
        if case .asked(let time) = change, now - time > Self.switchPatience {
            return "The program has not switched to its standby."
        }
        guard startsAsStandby, !(hasGate ?? (!hasNotified && now - startedAt < Self.helloPatience)) else {
            return nil
        }
        return "The program cannot stand by, since it has no adapter of 0.5.0 or later. Use --no-standby."
    }

    /// Tells the program what has changed, apart from the switch.
    mutating func advance(_ held: [HeldShard], until limit: Instant?, _ outbox: inout RunnerOutbox) {
        guard hasGate == true, let end = held.lazy.map({ min($0.openUntil, limit ?? $0.openUntil) }).min()
        else { return }
        if exchange(&leaseEnd, with: end) != end { outbox.actions.append(.tell(.lease(until: end))) }
        for shard in held where !shard.grant.isStandby && waiting.remove(shard.grant.shard) != nil {
            outbox.actions.append(.tell(.begin(shard: shard.grant.shard, from: shard.beginsAt)))
            outbox.log(.info, "Took over shard \(shard.grant.shard)")
        }
    }

    /// All shards of a program switch together, so all of their standbys have to be ready.
    /// - Returns: whether the program is to be told now.
    mutating func beginSwitch(_ shards: [Int], of all: inout ProgramShards, at now: Instant) -> Bool {
        let asked = all[shards].count(where: \.isAskedToSwitch)
        for index in shards { all.held[index].isAwaited = asked > 0 }
        guard hasGate == true, change == nil, asked == shards.count else { return false }
        change = .asked(at: now)
        return true
    }
}
