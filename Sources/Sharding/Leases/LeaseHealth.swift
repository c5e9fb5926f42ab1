import GossipCore

/// What a coordinator knows about the connection of one lease's bot to Discord.
struct LeaseHealth: Sendable {
    private var reported: GatewayState?
    /// The shard's state in the last Argus snapshot of the bot's cluster.
    private var snapshot: (isUp: Bool, at: Instant)?
    private(set) var firstBeatAt: Instant?
    /// Whether the bot is still starting. A set-up that blocks its event loop looks like a hang.
    private(set) var isStarting = false
    /// Whether the last beat was the first to say `connected`.
    private(set) var hasJustConnected = false
    /// When it first said so.
    private(set) var connectedAt: Instant?
    /// When the bot's turn to identify is expected.
    private(set) var waitsUntil = Instant.zero
    /// Whether it waits because of `IdentifyBackoff`.
    private(set) var isSlowed = false
    /// The bot's first turn since it was last connected. A reserved one may lie ahead.
    private var firstTurn: Instant?
    /// Whether its last try fell into an outage of Discord, so that waiting for the next one is no failure.
    private var isOwedTurn = false
    /// Whether it has lost its connection in an outage of Discord, and has not asked to identify since.
    var mayResume: Bool { isOwedTurn && !hasAskedForTurn && !isHung && !isBanned }
    private var hasAskedForTurn = true
    /// When the bot was first seen without a connection.
    private(set) var darkSince: Instant?
    /// The part of that time that counts towards a move.
    private(set) var darkFor = Instant.Span.zero

    /// When the shard was last proven connected, if an earlier process has failed on it and none has been connected since.
    private(set) var failedSince: Instant?

    /// Three Argus heartbeats.
    private static let snapshotLife = Instant.Span.seconds(45)
    /// A bot asks for its turn again within this time after it was told to.
    private static let askingMargin = Instant.Span.seconds(2)
    /// A bot that neither reports nor identifies is taken as started after this time. It may have resumed.
    private static let startSpan = Instant.Span.seconds(20)

    /// nil if nothing is known.
    var gateway: GatewayState? { reported ?? snapshot.map { $0.isUp ? .connected : .disconnected(nil) } }
    var isFromSnapshot: Bool { reported == nil && snapshot != nil }
    var mayBeBeforeIdentify: Bool { reported == nil || isStarting }
    var isDark: Bool { gateway != nil && gateway != .connected }
    var isHung: Bool { if case .hung = gateway { true } else { false } }
    var isBanned: Bool { reported?.closeCode?.isBan == true }
    /// Whether the bot has had a turn to identify, and says that it did not get in.
    var hasFailedTurn: Bool { if case .disconnected = reported { firstTurn != nil } else { false } }

    func isWaiting(at now: Instant) -> Bool { now < waitsUntil + Self.askingMargin }

    /// Whether the bot starts, and waits for an ordinary turn.
    func isInLine(at now: Instant) -> Bool { gateway == .starting && isWaiting(at: now) && !isSlowed }

    /// A bot that waits for its first turn has not failed.
    func shown(at now: Instant) -> GatewayState? {
        if case .disconnected = gateway, isExcused(at: now) { .starting } else { gateway }
    }

    /// Whether the shard is connected, or as far along as a bot that does not report can be known to be.
    func hasStarted(at now: Instant) -> Bool {
        guard gateway == nil else { return gateway == .connected }
        return !isWaiting(at: now)
            && (firstTurn != nil || firstBeatAt.map { now - $0 > Self.startSpan } ?? false)
    }

    private func isExcused(at now: Instant) -> Bool {
        guard let firstTurn, gateway != .starting else { return isWaiting(at: now) }
        return now < firstTurn + Self.askingMargin
    }

    mutating func onBeat(_ state: GatewayState?, at now: Instant) {
        firstBeatAt = firstBeatAt ?? now
        if case .hung(let seconds) = state, !isDark {
            darkFor = .seconds(Int(seconds))
            darkSince = now + (.zero - darkFor)
        }
        hasJustConnected = state == .connected && reported != .connected
        if hasJustConnected { connectedAt = now }
        if case .hung = state {} else { isStarting = state == .starting }
        reported = state
        settle(at: now)
    }

    mutating func onSnapshot(isUp: Bool, at now: Instant) {
        snapshot = (isUp, now)
        settle(at: now)
    }

    mutating func onWait(until turn: Instant, isSlowed: Bool = false) {
        (waitsUntil, self.isSlowed, hasAskedForTurn) = (turn, isSlowed, true)
    }

    mutating func onTurn(at turn: Instant) {
        (waitsUntil, firstTurn, isOwedTurn) = (turn, firstTurn ?? turn, false)
    }

    mutating func pass(_ span: Instant.Span, at now: Instant) {
        if let snapshot, now - snapshot.at > Self.snapshotLife { self.snapshot = nil }
        settle(at: now)
        if isDark, !isExcused(at: now), !(isOwedTurn && isWaiting(at: now)) { darkFor = darkFor + span }
    }

    /// The shard has been dark since before this lease.
    mutating func retry(since: Instant) {
        (failedSince, reported, isStarting) = (since, .starting, true)
    }

    mutating func restartClock() { (darkFor, isOwedTurn) = (.zero, true) }

    private mutating func settle(at now: Instant) {
        if isDark {
            darkSince = darkSince ?? now
        } else {
            (darkSince, darkFor, failedSince) = (nil, .zero, nil)
        }
        if gateway == .connected {
            (firstTurn, isSlowed, isOwedTurn, hasAskedForTurn) = (nil, false, false, false)
        }
    }
}
