import DequeModule
import GossipCore
import GossipRuntime
import Logging
import ShardRunner

/// Room for one program: carries out what its `Runner` decides.
final class Place {
    let name: PlaceName
    /// Precedes its lines in the log.
    let label: String
    var runner: Runner
    var report: PlaceReport
    /// Its position in the supervisor.
    private let number: Int
    private var client: ShardClient
    private var running: RunningProgram?
    private var endedAt = Instant.zero

    private static let minute = Instant.Span.seconds(60)

    init(_ number: Int, _ name: PlaceName, _ plan: ProgramPlan) {
        (self.number, self.name, client) = (number, name, plan.client)
        let hasNeighbours = plan.limit != nil
        label = hasNeighbours ? "[\(name.text)] " : ""
        runner = Runner(plan.runner)
        report = PlaceReport(
            name: name.text, fleet: plan.environment["ARGUS_FLEET_GROUP"].flatMap { $0.isEmpty ? nil : $0 },
            isNameShared: hasNeighbours || plan.argusIdentity != nil, asksWhileFree: hasNeighbours)
        (client.cluster, client.process, client.lifelines) = (name.text, Self.newProcessName(), Lifelines())
        client.instance = plan.instance.map { hasNeighbours ? name.text : $0 }
    }

    var descriptors: [Int32] { running?.descriptors ?? [] }

    func hasRunWell(at now: Instant) -> Bool { running.map { now - $0.startedAt > Self.minute } ?? false }

    func measure(in table: ProcessTable, at now: Instant) {
        // A program that is still loading would look small.
        guard let running, now - running.startedAt > .seconds(3) else { return }
        report.measure(running.program.usage(in: table), at: now)
    }

    func listen(_ exits: [ChildProcesses.Exit], in exec: Supervisor) {
        for input in running?.poll(exits) ?? [] { handle(input, in: exec) }
    }

    func tick(in exec: Supervisor) {
        handle(.tick, in: exec)
        guard runner.activity != .ended,
            let request = report.request(
                connected: runner.connected, idle: runner.idle, looks: exec.lacksSize && number == 0,
                at: Clocks.monotonic())
        else { return }
        Task { [client, number, sink = exec.sink] in
            sink.yield(.reported(place: number, await client.report(request)))
        }
    }

    func handle(_ first: Runner.Input, in exec: Supervisor) {
        var inputs: Deque = [first]
        while let input = inputs.popFirst() {
            let now = Clocks.monotonic()
            note(input, in: exec, at: now)
            runner.mayStartEarly = exec.hasAdapter && exec.plan.limit != nil
            for action in runner.handle(input, at: now) {
                // A place whose shard went to another host is an ordinary spare after a while.
                client.hasCrashed =
                    runner.hasCrashed && (exec.plan.limit == nil || now - endedAt < Self.minute)
                if let reply = carryOut(action, in: exec) { inputs.prepend(reply) }
            }
        }
    }

    private func note(_ input: Runner.Input, in exec: Supervisor, at now: Instant) {
        switch input {
        case .exited:
            (running, endedAt) = (nil, now)
            report.onExit()
        case .messages(let messages):
            for message in messages {
                if case .hello = message { exec.hasAdapter = true }
                if case .figures(let figures) = message { report.take(figures) }
            }
        default: break
        }
    }

    private static func newProcessName() -> String { String(UInt64.random(in: 0 ... .max), radix: 36) }

    /// - Returns: an input that follows at once.
    private func carryOut(_ action: Runner.Action, in exec: Supervisor) -> Runner.Input? {
        switch action {
        case .ask(let id, let request):
            var client = client
            if case .beat(let session, _, _, _) = request {
                client.figures = report.beatFields(of: session)
                if let limit = exec.plan.restLimit, let demand = runner.restDemand {
                    client.figures += #","rest_limit":\#(limit),"rest_demand":\#(demand)"#
                }
            }
            Task { [client, number, sink = exec.sink] in
                sink.yield(.answer(place: number, id, await client.ask(request)))
            }
        case .start(let grants, let patience, let end):
            exec.hasAdapter = false
            do {
                running = try RunningProgram(
                    at: name, in: report.fleet, on: grants, patience: patience, until: end,
                    lifelines: client.lifelines,
                    in: exec)
                report.onStart(on: grants, at: Clocks.monotonic())
                return .started(canNotify: running?.canNotify == true)
            } catch {
                exec.log.error("\(label)\(error)")
                return .exited(1)
            }
        case .allow(let end): running?.program.run(until: end)
        case .signal(let number): running?.program.send(number)
        case .tell(let news): running?.channel?.tellOwner(news)
        case .cutLifelines:
            // All shards of this round are given back.
            client.process = Self.newProcessName()
            client.lifelines?.cut()
        case .log(.info, let text): exec.log.info("\(label)\(text)")
        case .log(.notice, let text): exec.log.notice("\(label)\(text)")
        case .log(.warning, let text): exec.log.warning("\(label)\(text)")
        case .log(.error, let text): exec.log.error("\(label)\(text)")
        case .status(let text): if exec.plan.limit == nil { exec.service.tell(text) }
        case .exit(let code): exec.onExit(of: self, code: code)
        }
        return nil
    }
}
