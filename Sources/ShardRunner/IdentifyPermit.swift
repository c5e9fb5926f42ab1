import GossipCore

/// Asks for the turn of a program to identify with Discord, and says when the program may start.
struct IdentifyPermit: Sendable {
    enum Status {
        case waiting
        case valid
        /// The turn may be over, and another bot's may have begun.
        case expired
    }

    private enum Phase: Equatable {
        case due(Instant)
        case asking(RequestID)
        case given
    }

    /// The time from the permit to the first identify, and to each further one: what docs/reference/writing-a-client.md allows the program, and
    /// a second more.
    private static let startSeconds = 4
    private static let nextShardSeconds = 7
    /// The turn may come sooner than the node says.
    private static let retryMax = Instant.Span.seconds(10)
    /// How late the program may start. A longer gap between two polls is a pause of this process.
    private static let tolerance = Instant.Span.seconds(1)

    /// Indexes in `ProgramShards.held`.
    let grants: [Int]
    private let request: NodeRequest
    private let delay: Instant.Span
    private var phase = Phase.due(.zero)
    private var polledAt: Instant
    /// When the last pause of this process ended.
    private var resumedAt = Instant.zero
    /// The turn began after this.
    private var earliest: Instant

    /// - Parameter delay: the seconds until the program can start.
    init(for grants: [Int], of all: ProgramShards, startsAfter delay: Int = 0, at now: Instant) {
        self.grants = grants
        self.delay = .seconds(delay)
        request = .identify(
            sessions: all[grants].shards.map(\.grant.session),
            seconds: delay + Self.seconds(for: all[grants].shards.count))
        (polledAt, earliest) = (now, now)
    }

    static func seconds(for shards: Int) -> Int { startSeconds + (shards - 1) * nextShardSeconds }

    /// Asks if that is due, and says whether the program may start now.
    mutating func poll(at now: Instant, _ outbox: inout RunnerOutbox) -> Status {
        if phase == .given { return now < earliest + delay + Self.tolerance ? .valid : .expired }
        if now - polledAt >= Self.tolerance { resumedAt = now }
        polledAt = now
        // Right after a pause, an old answer may still wait in the socket.
        if now - resumedAt >= Self.tolerance { earliest = now }
        if !outbox.asksForTurns { phase = .due(now) }
        if outbox.asksForTurns, case .due(let time) = phase, time <= now {
            phase = .asking(outbox.ask(request))
        }
        return .waiting
    }

    mutating func onOwnTurn(at now: Instant) { (phase, earliest) = (.given, now) }

    mutating func take(_ answer: NodeAnswer, to id: RequestID, at now: Instant) {
        guard phase == .asking(id) else { return }
        if case .refused(let refusal) = answer {
            phase = .due(now + min(refusal.retryAfter, Self.retryMax))
        } else {
            phase = .given
        }
    }
}
