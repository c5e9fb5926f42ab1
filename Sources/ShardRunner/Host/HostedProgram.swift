import GossipCore
import Sharding

/// A runner as its host sees it: with a name, figures, and actions that become the host's effects.
struct HostedProgram: Sendable {
    let id: Host.ProcessID
    let index: Int
    var runner: Runner
    var fleet: String?
    /// nil while no program runs.
    var metrics: ProgramMetrics?
    private(set) var starts = 0
    /// The failures of its cluster on this host.
    private(set) var crashes: Int
    /// From the `ProgramSpec` of its last program.
    var spec = (version: "", bot: UInt64(0))
    /// The bot as which that program has logged in; zero if it has not said so.
    private(set) var loginID: UInt64 = 0
    private(set) var hasSaidHello = false
    /// nil without `--processes`.
    private let cluster: String?
    private let restLimit: Int?
    private let memoryLimit: Int
    /// `ClusterClaim.host`.
    private let host: UInt64
    private var sender = NodeCall.Sender()
    private var rounds = 0
    /// What all of its beats have in common.
    var common = SessionReport()

    init(
        _ id: Host.ProcessID, _ runner: Runner, cluster: String?, index: Int = 0, crashes: Int = 0,
        _ settings: Host.Settings, host: UInt64
    ) {
        (self.id, self.runner, self.cluster, self.index, self.crashes) = (id, runner, cluster, index, crashes)
        (self.host, restLimit, memoryLimit, fleet) = (
            host, settings.restLimit, settings.runner.memoryLimit, settings.fleet
        )
        (sender.cluster, sender.instance) = (
            cluster ?? settings.name, cluster == nil ? settings.instance : nil
        )
        sender.wantsShortLease = settings.runner.wantsShortLease || cluster != nil
        (common.cluster, common.isTrial) = (
            Shards.hash(cluster), cluster != nil && runner.held.terms.isTrial
        )
        common.canYield = cluster != nil
        if cluster != nil { common.deploy = DeployReport() }
        beginRound()
    }

    private mutating func beginRound() {
        rounds += 1
        // Two runs of `exec` in one boot are the same host.
        let name =
            cluster.map { _ in String(Shards.hash(runner.held.terms.session), radix: 36) }
            ?? "\(String(host, radix: 36))-\(id)-\(rounds)"
        (sender.process, common.process) = (name, Shards.tag(name))
    }

    mutating func handle(_ input: Runner.Input, at now: Instant, _ outbox: inout HostOutbox) {
        if case .exited = input { metrics = nil }
        if case .messages(let messages) = input {
            for message in messages {
                if case .hello(_, _, let hasAges, let hasSigns, let canReturn) = message {
                    common.deploy?.canReturn = hasAges && canReturn
                    (hasSaidHello, common.hasAges, runner.held.hasSigns) = (
                        true, hasAges, hasAges && hasSigns
                    )
                }
                if case .bot(let id) = message, loginID == 0 { loginID = id }
                if case .outcomes(let tally) = message { metrics?.commands.onOutcomes(tally, at: now) }
                if case .figures(let figures) = message { metrics?.take(figures, at: now) }
            }
        }
        carryOut(runner.handle(input, at: now), at: now, &outbox)
        if case .exited = input, runner.failure?.wasStandby == false { crashes += 1 }
    }

    mutating func measure(_ usage: ProcessTable.Usage, at now: Instant, _ outbox: inout HostOutbox) {
        let memory = usage.residentBytes >> 20
        if memoryLimit > 0, memory > memoryLimit, let former = metrics?.gauge.load.memory,
            former <= memoryLimit
        {
            carryOut(
                [.log(.warning, "The program has \(memory) MiB, which is over --max-memory.")], at: now,
                &outbox)
        }
        let stage = (hasSaidHello, runner.hasLoaded(at: now))
        metrics?.measure(usage, stage, at: now)
    }

    mutating func carryOut(_ actions: [Runner.Action], at now: Instant, _ outbox: inout HostOutbox) {
        for action in actions {
            switch action {
            case .ask(let number, let request): outbox.ask(call(number, request, at: now))
            case .start(let grants, let patience, let until):
                (metrics, starts) = (ProgramMetrics(on: grants, restarts: crashes, at: now), starts + 1)
                (loginID, hasSaidHello) = (0, false)
                let launch = Host.Launch(
                    cluster: cluster, fleet: fleet, index: index, grants: grants, patience: patience,
                    until: until, pool: outbox.facts)
                outbox.effects.append(.start(id, launch))
            case .allow(let end): outbox.effects.append(.allow(id, until: end))
            case .terminate: outbox.effects.append(.terminate(id))
            case .signal(let number): outbox.effects.append(.signal(id, number))
            case .tell(let news): outbox.effects.append(.tell(id, news))
            case .cutLifelines:
                beginRound()
                outbox.effects.append(.cutLifelines(id))
            case .log(let severity, let text):
                outbox.effects.append(.log(severity, (cluster.map { "[\($0)] " } ?? "") + text))
            case .status(let text): if cluster == nil { outbox.effects.append(.status(text)) }
            case .exit(let code): outbox.effects.append(.exit(code))
            }
        }
    }

    private func call(_ number: RequestID, _ request: NodeRequest, at now: Instant) -> NodeCall {
        var (sender, report) = (sender, common)
        (sender.hasCrashed, report.isStopping) = (runner.hasCrashed, runner.isStopping && cluster != nil)
        if case .beat(let session, let health, _, let gate) = request {
            (report.gateway, report.hasGate, report.loadingGuilds) = (
                health?.reported, gate.hasGate, gate.loadingGuilds
            )
            if cluster != nil {
                (report.hasSigns, report.ownTurns) = (
                    runner.held.hasSigns, runner.held.warrant.ownTurns
                )
                (report.progress, report.isLeaving) = (
                    gate.progress, runner.leavesBy != nil
                )
            }
            if var terms = gate.standby.map({ StandbyReport(shards: $0.shards) }) {
                (terms.instance, terms.cluster, terms.wantsShortLease) = (
                    host, common.cluster, sender.wantsShortLease
                )
                report.standby = terms
            }
            if let restLimit, let demand = runner.restDemand {
                report.rest = RestDemand(limit: UInt64(restLimit), demand: UInt64(demand))
            }
            metrics?.fill(&report, of: session)
            if var deploy = report.deploy {
                deploy.isReserve = gate.standby != nil && runner.held.terms.isOfReserve
                deploy.isQuiet = runner.run?.gate.isQuiet(at: now) == true
                metrics?.commands.fill(&deploy, at: now)
                report.deploy = deploy
            }
            if report.hostLoad != nil {
                report.load = metrics?.gauge.load ?? ClusterLoad()
                report.load?.memoryLimit = memoryLimit
            }
        }
        return NodeCall(
            id: .init(process: id, request: number), request: request, sender: sender, report: report,
            madeAt: now)
    }
}

extension ProgramHealth.State {
    fileprivate var reported: GatewayState {
        switch self {
        case .starting: .starting
        case .connected: .connected
        case .disconnected(let code): .disconnected(code.flatMap { CloseCode(UInt64(clamping: $0)) })
        case .hung(let seconds): .hung(seconds: UInt16(clamping: seconds))
        }
    }
}
