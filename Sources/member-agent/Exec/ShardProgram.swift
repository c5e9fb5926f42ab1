import DequeModule
import GossipCore
import GossipRuntime
import Logging
import ShardRunner
import UnixSignals

/// Drives a `Runner` with the real clock, node, signals and processes.
struct ShardProgram {
    let command: [String]
    /// How many shards the program gets, if so many are free.
    let shardsMax: Int
    let watchdog: Instant.Span
    let check: HealthCheck.Target?
    let environment: [String: String]
    let sidecar: Sidecar
    let client: ShardClient
    let log: Logger

    /// - Returns: the exit code of the program; 0 if it never ran.
    func run() async -> Int32 {
        let (arrivals, sink) = AsyncStream<Runner.Input>.makeStream()
        await Self.forwardSignalsAndTicks(to: sink)
        var runner = Runner(
            Runner.Settings(
                shardsMax: shardsMax, wantsShortLease: client.wantsShortLease, watchdog: watchdog,
                hasHealthCheck: check != nil))
        var running: RunningProgram?
        var client = client
        client.process = Self.newProcessName()
        for await arrival in arrivals {
            var inputs: Deque = [arrival] + (running?.poll() ?? [])
            while let input = inputs.popFirst() {
                if case .exited = input { running = nil }
                for action in runner.handle(input, at: Clocks.monotonic()) {
                    if case .exit(let code) = action { return code }
                    // All shards of this round are given back.
                    if case .cutLifelines = action { client.process = Self.newProcessName() }
                    client.hasCrashed = runner.hasCrashed
                    if let reply = carryOut(action, &running, client, answering: sink) {
                        inputs.prepend(reply)
                    }
                }
            }
        }
        preconditionFailure("the ticks never end")
    }

    private static func newProcessName() -> String { String(UInt64.random(in: 0 ... .max), radix: 36) }

    /// - Returns: an input that follows at once.
    private func carryOut(
        _ action: Runner.Action, _ running: inout RunningProgram?, _ client: ShardClient,
        answering sink: AsyncStream<Runner.Input>.Continuation
    ) -> Runner.Input? {
        switch action {
        case .ask(let id, let request):
            Task { sink.yield(.answer(id, await client.ask(request))) }
        case .start(let grants, let patience, let end):
            do {
                running = try RunningProgram(
                    self, environment: environment(for: grants), patience: patience, until: end)
                return .started(canNotify: running?.canNotify == true)
            } catch {
                log.error("\(error)")
                return .exited(1)
            }
        case .allow(let end): running?.program.run(until: end)
        case .signal(let number): running?.program.send(number)
        case .cutLifelines: client.lifelines?.cut()
        case .log(.info, let text): log.info("\(text)")
        case .log(.notice, let text): log.notice("\(text)")
        case .log(.warning, let text): log.warning("\(text)")
        case .log(.error, let text): log.error("\(text)")
        case .status(let text): ServiceManager(environment).tell(text)
        case .exit: break
        }
        return nil
    }

    private static func forwardSignalsAndTicks(to sink: AsyncStream<Runner.Input>.Continuation) async {
        let signals = await UnixSignalsSequence(
            trapping: .sigterm, .sigint, .sigquit, .sighup, .sigusr1, .sigusr2)
        Task {
            for await signal in signals {
                sink.yield([.sigterm, .sigint, .sigquit].contains(signal) ? .end : .signal(signal.rawValue))
            }
        }
        Task {
            while case .enqueued = sink.yield(.tick) {
                try? await Task.sleep(for: .nanoseconds(Runner.tickPeriod.nanoseconds))
            }
        }
    }

    private func environment(for grants: [ShardGrant]) -> [String: String] {
        let numbers = grants.map(\.shard).sorted().map { "\($0)" }
        var environment = environment
        environment["SHARD_ID"] = numbers.count == 1 ? numbers[0] : nil
        environment["SHARD_COUNT"] = grants.first.map { "\($0.shards)" }
        environment["SHARDS"] = "[\(numbers.joined(separator: ","))]"
        environment[ProgramSessions.variable] = ProgramSessions(grants, sidecar).json
        // So that the program finds `member-agent identify`.
        environment["PATH"] = [
            environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin", ProcessStart.ownDirectory,
        ]
        .compactMap(\.self).joined(separator: ":")
        return environment
    }
}
