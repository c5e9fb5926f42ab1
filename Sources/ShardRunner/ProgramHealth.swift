import GossipCore
import Sharding

/// Derives the state of each shard from one program's notifications and health checks. It does no input or output.
package struct ProgramHealth {
    /// The `gateway_state` of a beat.
    package enum State: Hashable, Sendable {
        case starting
        case connected
        case disconnected(closeCode: Int?)
        /// `seconds` count from the last sign of life.
        case hung(seconds: Int)

        var closeCode: Int? { if case .disconnected(let code) = self { code } else { nil } }

        fileprivate var severity: Int {
            switch self {
            case .connected: 0
            case .starting: 1
            case .disconnected(let code): code == nil ? 2 : 3
            case .hung: 4
            }
        }
    }

    package enum CheckResult: Hashable, Sendable {
        case passed
        case failed(closeCode: Int?)
        case timedOut
    }

    /// The health check, or the notifications about one shard.
    private struct Source {
        var state: State?
        /// The `uptime` of the last sign of life; nil while none is expected.
        var aliveAt: Instant.Span?

        /// A report without a code keeps the previous code, because libraries report one disconnect several times.
        mutating func disconnect(code: Int?) {
            let code = code.flatMap { ProgramHealth.closeCodes.contains($0) ? $0 : nil }
            state = .disconnected(closeCode: code ?? state?.closeCode)
        }
    }

    /// RFC 6455, section 7.4.2.
    static let closeCodes = 1_000...4_999
    /// Covers a late timer in the program, and the pause between two health checks.
    private static let slack = Instant.Span.seconds(2)
    /// A longer gap between two calls of `advance` means that `exec` was paused, and could not listen.
    private static let stepMax = Instant.Span.seconds(1)

    private let watchdog: Instant.Span
    private let expectsNotifications: Bool
    private var notified: [Int: Source]
    private var check: Source
    /// The time since the program's start, without the pauses of `exec`.
    private(set) var uptime = Instant.Span.zero
    private var advancedAt: Instant
    private(set) var hasNotified = false
    /// The `uptime` at which the program closed its channel.
    private var closedAt: Instant.Span?
    private var isBanned = false
    /// Whether it has connected to the channel. Adapters do so once when they are attached, and say hello at the login.
    var isAttached = false
    /// nil until the program has loaded, and for one that sends no `alive`.
    private var pulse: StandbyPulse?

    /// - Parameter expectsNotifications: whether the shards count as starting even before the first notification.
    init(shards: [Int], watchdog: Instant.Span, hasCheck: Bool, expectsNotifications: Bool, at now: Instant) {
        self.watchdog = watchdog
        self.expectsNotifications = expectsNotifications
        notified = Dictionary(shards.map { ($0, Source()) }) { first, _ in first }
        check = Source(state: hasCheck ? .starting : nil)
        advancedAt = now
    }

    mutating func advance(to now: Instant) {
        uptime = uptime + min(now - advancedAt, Self.stepMax)
        advancedAt = now
        // A program that exits closes its channel a moment before.
        guard let closed = closedAt, uptime - closed > Self.stepMax else { return }
        closedAt = nil
        for shard in notified.keys { notified[shard]?.disconnect(code: nil) }
    }

    /// Whether nothing tells how the program is.
    var isSilent: Bool { !hasNotified && check.state == nil }

    /// Only of use for a standby that switches in steps. Other programs send `alive` less often.
    var isPulseOverdue: Bool { pulse?.isOverdue(at: uptime) ?? false }

    mutating func onChannelEnd() { closedAt = uptime }

    mutating func take(_ message: ChannelMessage) {
        hasNotified = true
        if case .hello = message { (closedAt, isBanned, pulse) = (nil, false, nil) }
        if case .loading(guilds: 0) = message, pulse == nil, notified.values.first?.aliveAt != nil {
            pulse = StandbyPulse(at: uptime)
        }
        pulse?.onMessage(at: uptime)
        if case .rest(_, let isBanned) = message { self.isBanned = isBanned }
        for (shard, var source) in notified {
            switch message {
            case .hello: source.state = .starting
            case .state(shard, .disconnected(let code)), .state(nil, .disconnected(let code)):
                source.disconnect(code: code)
            case .state(shard, let state), .state(nil, let state): source.state = state
            default: break
            }
            if message == .alive || source.aliveAt != nil { source.aliveAt = uptime }
            notified[shard] = source
        }
    }

    /// Applies one datagram. Unknown lines are ignored, as sd_notify(3) demands.
    mutating func onNotification(_ text: String) {
        let lines = text.split(whereSeparator: \.isNewline).map { $0.split(separator: "=", maxSplits: 1) }
        let scope = lines.last { $0.first == "X_SHARD" }
        for (shard, var source) in notified {
            if let scope, scope.last.flatMap({ Int($0) }) != shard { continue }
            for line in lines where line.count == 2 {
                switch (line[0], line[1]) {
                case ("READY", "1"): source.state = .connected
                case ("WATCHDOG", "1"): source.aliveAt = uptime
                case ("X_DISCONNECTED", let code): source.disconnect(code: Int(code))
                default: continue
                }
                hasNotified = true
                if source.aliveAt != nil { source.aliveAt = uptime }
            }
            notified[shard] = source
        }
    }

    mutating func onCheck(_ result: CheckResult) {
        switch result {
        case .timedOut: return
        case .passed: check.state = .connected
        case .failed(let code):
            // Every check fails while the program starts. Only a close code shows that something went wrong.
            guard check.state != .starting || Self.closeCodes.contains(code ?? 0) else { return }
            check.disconnect(code: code)
        }
        check.aliveAt = uptime
    }

    /// - Returns: the worse of what notifications and the health check say; nil if the program does not report.
    func state(of shard: Int) -> State? {
        let states = [notified[shard], check].compactMap { source -> State? in
            guard let aliveAt = source?.aliveAt, uptime - aliveAt > watchdog + Self.slack else {
                return source?.state
            }
            return .hung(seconds: Int((uptime - aliveAt).seconds))
        }
        return (states + (isBanned ? [.disconnected(closeCode: CloseCode.banned)] : [])).max {
            $0.severity < $1.severity
        }
            ?? (hasNotified || expectsNotifications ? .starting : nil)
    }
}
