import GossipCore
import GossipRuntime
import Logging
import Synchronization

/// A shard that `exec` holds. One task keeps it by beats, another one runs the program on it.
final class HeldShard: Sendable {
    private struct State {
        var end: Instant
        var isLost = false
        var hasProgram = false
        var health: ProgramHealth.State?
    }

    private static let beatPeriod = Instant.Span.seconds(5)
    private static let retryPeriod = Instant.Span.seconds(1)
    /// Limits the beats of a program whose state flaps.
    private static let beatGapMin = Instant.Span.milliseconds(250)
    private static let beatTimeout = Instant.Span.seconds(4)

    let lease: ShardClient.Lease
    private let state: Mutex<State>

    init(_ lease: ShardClient.Lease) {
        self.lease = lease
        state = Mutex(State(end: lease.end))
    }

    /// Until when the program may run.
    var end: Instant { state.withLock { $0.end } }

    /// How long the program has to end after SIGTERM.
    var patience: Instant.Span { min(.seconds(5), lease.span / 4) }

    /// Whether the program has to end: the shard is gone, or no beat was accepted for too long. This is final, because
    /// the guard may have told the program already.
    var isLost: Bool { state.withLock { isOver($0) } }

    private func isOver(_ state: State) -> Bool {
        state.isLost || state.end - Clocks.monotonic() <= patience + .milliseconds(500)
    }

    /// - Returns: false if the shard is lost.
    private func extend(to end: Instant) -> Bool {
        state.withLock { state in
            if isOver(state) { return false }
            state.end = end
            return true
        }
    }

    func lose() { state.withLock { $0.isLost = true } }

    /// Whether a program was started on it.
    var hasProgram: Bool { state.withLock { $0.hasProgram } }

    /// Notes that a program is started on it.
    /// - Returns: false if the shard is lost. Another bot may have it then.
    func giveToProgram() -> Bool {
        state.withLock { state in
            if isOver(state) { return false }
            state.hasProgram = true
            return true
        }
    }

    /// The state that the beats carry; nil unless a program that reports runs on the shard.
    var health: ProgramHealth.State? {
        get { state.withLock { $0.health } }
        set { state.withLock { $0.health = newValue } }
    }

    /// Whether the program reports, and is not connected.
    var isOffline: Bool { health.map { $0 != .connected } ?? false }

    /// Sends beats until the shard is lost.
    func keep(_ client: ShardClient, _ troubles: Troubles) async {
        while !isLost {
            let (sent, sentAt) = (health, Clocks.monotonic())
            var pause = isOffline || client.wantsShortLease ? Self.retryPeriod : Self.beatPeriod
            do throws(ShardClient.Refusal) {
                let left = end - Clocks.monotonic()
                let new = try await client.beat(
                    lease.session, health: sent, within: min(Self.beatTimeout, left))
                guard extend(to: new.end) else { return }
                troubles.end()
                if new.isAskedToLeave {
                    troubles.noteReleased(lease.shard)
                    return lose()
                }
            } catch {
                // The program has ended, and gave the shard back.
                if isLost { return }
                if error.status == 404, isOffline {
                    troubles.noteRevoked(lease.shard)
                } else {
                    troubles.note(error)
                }
                if error.status == 401 || error.status == 404 { return lose() }
                pause = Self.retryPeriod
            }
            let next = sentAt + min(pause, (end - Clocks.monotonic()) / 3)
            while !isLost, Clocks.monotonic() < (health == sent ? next : sentAt + Self.beatGapMin) {
                await ShardProgram.pause()
            }
        }
    }
}

extension [HeldShard] {
    /// Until when a program may run on all of them.
    var end: Instant { map(\.end).min() ?? .zero }

    /// Whether the program has to end. It knows only one list of shards, so one lost shard is enough.
    var isLost: Bool { contains { $0.isLost } }

    var numbers: [String] { map(\.lease.shard).sorted().map { "\($0)" } }

    /// Such as `shards 0, 1 of 4`.
    var names: String {
        "shard\(count == 1 ? "" : "s") \(numbers.joined(separator: ", ")) of \(first?.lease.shards ?? 0)"
    }
}

/// The shards for one program. A task for each takes them, and another one runs the program.
final class ProgramShards: Sendable {
    private struct State {
        var held: [HeldShard] = []
        /// When the last one came.
        var lastAt = Instant.zero
        /// How long to wait for a further one.
        var patience = ProgramShards.freePatience
        var isClosed = false
    }

    /// Those of a dead process become free some seconds apart.
    private static let freePatience = Instant.Span.seconds(15)
    /// During a resize, a node does not know yet whether there will be a shard.
    private static let resizePatience = Instant.Span.seconds(60)

    let countMax: Int
    private let state = Mutex(State())

    init(countMax: Int) { self.countMax = countMax }

    var held: [HeldShard] { state.withLock { $0.held } }

    /// The shards to run on; nil while a further one may come soon.
    ///
    /// During a resize, a process may get shards of both sizes of the pool. It runs those of one size and holds the rest,
    /// because the resize goes on only when all new shards are held.
    var settled: [HeldShard]? {
        let now = Clocks.monotonic()
        return state.withLock { state in
            let held = state.held.filter { !$0.isLost }
            guard let first = held.first, held.count == countMax || now - state.lastAt >= state.patience
            else {
                return nil
            }
            return held.filter { $0.lease.shards == first.lease.shards }
        }
    }

    /// - Returns: false if the program has ended, and needs it no more.
    func add(_ shard: HeldShard) -> Bool {
        state.withLock { state in
            guard !state.isClosed else { return false }
            state.held.append(shard)
            state.lastAt = Clocks.monotonic()
            return true
        }
    }

    /// There was no further shard.
    func refused(_ refusal: ShardClient.Refusal) {
        state.withLock { $0.patience = refusal.status == 401 ? Self.freePatience : Self.resizePatience }
    }

    var isClosed: Bool { state.withLock { $0.isClosed } }

    /// The program has ended, and needs no more shards.
    func close() { state.withLock { $0.isClosed = true } }
}

/// Says when a program may identify with Discord.
final class IdentifyPermit: Sendable {
    /// The time from the permit to the first identify, and to each further one: what docs/bots.md allows the program, and
    /// a second more.
    private static let startSeconds = 4
    private static let nextShardSeconds = 7
    /// The turn may come sooner than the node says.
    private static let retryMax = Instant.Span.seconds(10)

    /// How late the program may start. A longer gap between two polls is a pause of this process.
    private static let tolerance = Instant.Span.seconds(1)

    enum Status {
        case waiting
        case valid
        /// The turn may be over, and another bot's may have begun.
        case expired
    }

    private struct State {
        var isGiven = false
        var polledAt = Clocks.monotonic()
        /// When the last pause of this process ended.
        var resumedAt = Instant.zero
        /// The turn began after this.
        var earliest = Clocks.monotonic()
    }

    private let state = Mutex(State())
    private let delay: Instant.Span

    /// Asks for a permit for all of these shards, until it is here or one of them is lost.
    /// - Parameter delay: how long it takes until the program can start.
    init(for shards: [HeldShard], _ client: ShardClient, startsAfter delay: Int = 0) {
        self.delay = .seconds(delay)
        let seconds = delay + Self.startSeconds + (shards.count - 1) * Self.nextShardSeconds
        Task {
            while !shards.isLost {
                do throws(ShardClient.Refusal) {
                    try await client.identify(shards.map(\.lease.session), seconds: seconds)
                    return state.withLock { $0.isGiven = true }
                } catch {
                    let next = Clocks.monotonic() + min(error.retryAfter, Self.retryMax)
                    while !shards.isLost, Clocks.monotonic() < next { await ShardProgram.pause() }
                }
            }
        }
    }

    /// Says whether the program may start now. Call it several times a second.
    func poll() -> Status {
        state.withLock { state in
            let now = Clocks.monotonic()
            if state.isGiven { return now < state.earliest + delay + Self.tolerance ? .valid : .expired }
            if now - state.polledAt >= Self.tolerance { state.resumedAt = now }
            state.polledAt = now
            // Right after a pause, an old answer may still wait in the socket.
            if now - state.resumedAt >= Self.tolerance { state.earliest = now }
            return .waiting
        }
    }
}

/// Logs a problem with the sidecar when it begins and when it is over, not at each retry.
final class Troubles: Sendable {
    private let log: Logger
    private let last = Mutex("")

    init(log: Logger) { self.log = log }

    private static let lost =
        "A shard is lost. If this repeats, another program may have the same --instance."

    func noteReleased(_ shard: Int) { log.notice("An operator has asked for shard \(shard) back.") }

    func note(_ refusal: ShardClient.Refusal) {
        let text =
            switch refusal.status {
            case 401: "No shard is free. This program waits as a spare."
            case 503 where refusal.isHostDrained:
                "The node on this host is drained. This program gets no shard meanwhile."
            case 403: "The node refuses the secret. Set SECRET_KEY to the shard secret of the nodes."
            case 404: Self.lost
            case 503: "The node gives out no shards now. If this lasts, run `member-agent doctor`."
            case nil: refusal.text
            case let status?: "The node answered with status \(status): \(refusal.text)"
            }
        guard
            last.withLock({ last in
                defer { last = text }
                return last != text
            })
        else { return }
        log.warning("\(text)")
    }

    func noteRevoked(_ shard: Int) {
        log.warning("Shard \(shard) was taken away while it was not connected.")
    }

    func end() {
        let had = last.withLock { last in
            defer { last = "" }
            // The program has to end, also if its other shards are well.
            return !last.isEmpty && last != Self.lost
        }
        if had { log.info("All is well: the program has its shard.") }
    }
}
