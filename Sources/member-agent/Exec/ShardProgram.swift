import GossipCore
import GossipRuntime
import Logging
import Synchronization
import UnixSignals

/// Runs a program on the shards that it gets, again and again, until it ends in good order or a signal comes.
struct ShardProgram {
    private enum Outcome {
        case ended(Int32, after: Instant.Span)
        /// A shard was lost, or a signal came before the program ran.
        case lost
        /// A shard was lost while the program was not connected on it.
        case lostOffline
        /// There are more shards, and the program may start on them.
        case grows([HeldShard], IdentifyPermit)
    }

    /// `exec` gives up after this many failures in a row, each within a minute of the start.
    static let failuresMax = 10
    private static let minute = Instant.Span.seconds(60)
    /// The exit code if there is no such program.
    private static let notFound: Int32 = 127
    /// How often a running program asks for a further shard. Spares ask more often, and need no restart for it.
    private static let furtherShardPeriod = Instant.Span.seconds(10)
    /// How often a spare asks. A dead bot's shard may be dark for this much longer.
    private static let sparePeriod = Instant.Span.milliseconds(400)
    /// The pause after a shard was lost while it was not connected, so that a spare gets it.
    private static let spareHeadStart = Instant.Span.seconds(5)

    let command: [String]
    /// How many shards the program gets, if so many are free.
    let shardsMax: Int
    let environment: [String: String]
    let sidecar: Sidecar
    let client: ShardClient
    let monitoring: ProgramMonitor.Context
    let signals: ReceivedSignals
    let log: Logger
    private var manager: ServiceManager { ServiceManager(environment) }

    /// - Returns: the exit code of the program; 0 if it never ran.
    func run() async -> Int32 {
        let troubles = Troubles(log: log)
        manager.tell("Waiting for a shard")
        var (code, failures, hasFailed) = (Int32(0), 0, false)
        while !signals.isEnding {
            let shards = ProgramShards(countMax: shardsMax)
            let outcome = await withTaskGroup { group in
                for place in 0..<shardsMax {
                    group.addTask { [hasFailed] in
                        await hold(place, of: shards, hasFailed: hasFailed, troubles)
                    }
                }
                let outcome = await run(on: shards)
                shards.close()
                for shard in shards.held { group.addTask { await giveBack(shard) } }
                return outcome
            }
            client.lifelines?.cut()
            hasFailed =
                switch outcome {
                case .lostOffline: true
                case .ended(_, let span): span <= Self.minute
                case .lost, .grows: false
                }
            guard case .ended(let new, let span) = outcome else {
                code = 0
                await pause(hasFailed ? Self.spareHeadStart : .seconds(1))
                continue
            }
            code = new
            if code == 0 || code == Self.notFound || signals.explain(code) { return code }
            failures = span > Self.minute ? 1 : failures + 1
            guard failures < Self.failuresMax else {
                log.error(
                    "The program failed \(failures) times in a row, each time within a minute of its start. Repair it, then start it again."
                )
                return code
            }
            let pause = Instant.Span.seconds(min(1 << failures, 60))
            log.warning("The program ended with \(code). It starts again in \(Int(pause.seconds)) s.")
            await self.pause(pause)
        }
        return code
    }

    /// Gets one of the shards, and keeps it. All are asked for at once, so that a resize counts each as a bot that waits.
    private func hold(_ place: Int, of shards: ProgramShards, hasFailed: Bool, _ troubles: Troubles) async {
        while !shards.isClosed, !signals.isEnding {
            var span = Self.furtherShardPeriod
            do throws(ShardClient.Refusal) {
                let shard = HeldShard(
                    try await client.connect(place, hasFailed: hasFailed && shards.held.isEmpty))
                if shards.add(shard) {
                    troubles.end()
                    await shard.keep(client, troubles)
                    // If the program runs on it, this round ends. Otherwise another shard can take its place.
                    if !shard.hasProgram { await giveBack(shard) }
                } else {
                    await giveBack(shard)
                }
            } catch {
                shards.refused(error)
                if shards.held.isEmpty { troubles.note(error) }
                if error.status != 401 || shards.settled == nil { span = error.retryAfter }
                if error.status == 401, place == 0, shards.held.isEmpty { span = Self.sparePeriod }
            }
            let (next, wasSpare) = (Clocks.monotonic() + span, shards.held.isEmpty)
            while Clocks.monotonic() < next, !shards.isClosed, !signals.isEnding {
                await Self.pause()
                // The shards of a dead process become free together.
                if wasSpare, !shards.held.isEmpty { break }
            }
        }
    }

    /// Gives a shard back on which no program runs.
    private func giveBack(_ shard: HeldShard) async {
        shard.lose()
        // The program may have exited before a beat carried its close code.
        if let health = shard.health, health.closeCode != nil {
            _ = try? await client.beat(shard.lease.session, health: health, within: .seconds(2))
        }
        await client.disconnect(shard.lease.session)
    }

    private func run(on all: ProgramShards) async -> Outcome {
        var settled = all.settled
        while settled == nil {
            if all.held.isLost || signals.isEnding { return .lost }
            await Self.pause()
            settled = all.settled
        }
        guard var shards = settled else { return .lost }
        log.info("Got \(shards.names). The program starts when it may identify with Discord.")
        var permit = IdentifyPermit(for: shards, client)
        while !shards.isLost, !signals.isEnding {
            switch permit.poll() {
            case .waiting: await Self.pause()
            case .expired: permit = IdentifyPermit(for: shards, client)
            case .valid:
                let outcome = await run(on: shards, of: all)
                guard case .grows(let more, let next) = outcome else { return outcome }
                for shard in shards { shard.health = nil }
                (shards, permit) = (more, next)
            }
        }
        return .lost
    }

    /// Runs the program once. It ends early if there are more shards for it.
    private func run(on shards: [HeldShard], of all: ProgramShards) async -> Outcome {
        guard shards.allSatisfy({ $0.giveToProgram() }) else { return .lost }
        let patience = shards.first?.patience ?? .zero
        let monitor = ProgramMonitor(shards, monitoring, environment: environment(for: shards), log: log)
        let program: GuardedProgram
        do throws(Failure) {
            program = try GuardedProgram(
                command, monitor.environment, patience: patience, until: shards.end,
                lifelines: client.lifelines)
        } catch {
            log.error("\(error)")
            return .ended(1, after: .zero)
        }
        let start = Clocks.monotonic()
        log.info("Started the program on \(shards.names)")
        manager.tell("Runs \(shards.names)")
        defer { manager.tell("Waiting for a shard") }
        var next: (shards: [HeldShard], permit: IdentifyPermit)?
        var isStopped = false
        while true {
            let code = program.poll(onChildExit: monitor.onChildExit)
            monitor.poll()
            if let code {
                if shards.contains(where: { $0.isLost && $0.isOffline }) { return .lostOffline }
                if shards.isLost { return .lost }
                if isStopped, let next, !signals.isEnding { return .grows(next.shards, next.permit) }
                return .ended(code, after: Clocks.monotonic() - start)
            }
            program.run(until: shards.end)
            if !isStopped, let planned = next, planned.shards.isLost || planned.permit.poll() == .expired {
                next = nil
            }
            if !isStopped, next == nil, let more = all.settled, more.count > shards.count {
                let delay = Int(patience.seconds.rounded(.up))
                next = (more, IdentifyPermit(for: more, client, startsAfter: delay))
            }
            if !isStopped, shards.isLost || next?.permit.poll() == .valid {
                isStopped = true
                log.warning(
                    shards.isLost
                        ? "Stopping the program: it has lost a shard, or no beat was accepted for too long"
                        : "Restarting the program: there is another shard for it")
            }
            if isStopped || signals.isEnding { program.stop() }
            for signal in signals.takeOthers() { program.send(signal) }
            await Self.pause()
        }
    }

    private func environment(for shards: [HeldShard]) -> [String: String] {
        let numbers = shards.numbers
        var environment = environment
        environment["SHARD_ID"] = numbers.count == 1 ? numbers[0] : nil
        environment["SHARD_COUNT"] = shards.first.map { "\($0.lease.shards)" }
        environment["SHARDS"] = "[\(numbers.joined(separator: ","))]"
        environment[ProgramSessions.variable] = ProgramSessions(shards, sidecar).json
        // So that the program finds `member-agent identify`.
        environment["PATH"] = [
            environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin", ProcessStart.ownDirectory,
        ]
        .compactMap(\.self).joined(separator: ":")
        return environment
    }

    /// Waits for this span, or until a signal ends the program.
    private func pause(_ span: Instant.Span) async {
        let end = Clocks.monotonic() + span
        while Clocks.monotonic() < end, !signals.isEnding { await Self.pause() }
    }

    /// The time between two looks at what has changed.
    static func pause() async { try? await Task.sleep(for: .milliseconds(50)) }
}

/// The signals that `exec` got.
final class ReceivedSignals: Sendable {
    private struct State {
        var isEnding = false
        var others: [Int32] = []
        var passedOn: Set<Int32> = []
    }

    private let state = Mutex(State())

    init() async {
        let signals = await UnixSignalsSequence(
            trapping: .sigterm, .sigint, .sigquit, .sighup, .sigusr1, .sigusr2)
        Task { for await signal in signals { self.take(signal) } }
    }

    private func take(_ signal: UnixSignal) {
        state.withLock { state in
            switch signal {
            case .sigterm, .sigint, .sigquit: state.isEnding = true
            default: state.others.append(signal.rawValue)
            }
        }
    }

    /// Whether somebody wants to end the program.
    var isEnding: Bool { state.withLock { $0.isEnding } }

    /// The other signals since the last call, for the program.
    func takeOthers() -> [Int32] {
        state.withLock { state in
            defer { state.others = [] }
            state.passedOn.formUnion(state.others)
            return state.others
        }
    }

    /// Whether a program ended with this code because of a signal that `exec` got, as when its terminal is closed.
    func explain(_ code: Int32) -> Bool {
        state.withLock { $0.isEnding || $0.passedOn.contains(code - 128) }
    }
}
