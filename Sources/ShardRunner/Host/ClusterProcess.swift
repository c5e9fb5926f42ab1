import GossipCore
import Membership

/// One attempt to run a cluster, from its grant until its shards are given back. It says whether the cluster is up.
struct ClusterProcess: Sendable {
    /// A program that does not report counts as up after this time. Argus in it has registered by then.
    static let trustSpan = Instant.Span.seconds(10)
    private static let reportPatience = Instant.Span.seconds(30)

    let identity: String
    let shards: [Int]
    var program: HostedProgram
    /// Whether it has been up for a minute, which ends a row of failures.
    var hasRunWell = false
    /// Whether its program has logged in as another bot than the pool's.
    var isOtherBot = false
    /// What its program has printed before its end.
    var lastLines = ""
    /// Whether it is up, and nothing is about to change.
    var isSteady: Bool {
        isUp && !program.runner.isStopping && !program.runner.held.shards.contains { $0.order != nil }
    }
    /// Whether its program runs, or is about to.
    var takesRoom: Bool { program.runner.outcome == nil }
    private var told: (state: HostedCluster.State, since: Instant, hasFigures: Bool)?
    private var toldOfAdapter = false
    private var due = (state: Instant.zero, figures: Instant.zero)
    /// Whether its program has run for long, and has reported nothing.
    private(set) var isMute = false

    init(_ identity: String, shards: [Int], _ program: HostedProgram) {
        (self.identity, self.shards, self.program) = (identity, shards, program)
    }

    /// Whether it has the right to its events.
    var holdsCluster: Bool { told.map { $0.state != .lost && $0.state != .standby } ?? false }
    var isDown: Bool { told?.state == .down || told?.state == .lost }
    private var isUp: Bool { told?.state == .up || told?.state == .unreported }

    /// Tells the node of a change at once, and otherwise along with the beats.
    mutating func report(
        figuresEvery period: Instant.Span, _ proof: WitnessProof, at now: Instant, _ outbox: inout HostOutbox
    ) {
        warnIfSilent(at: now, &outbox)
        guard let state = state(at: now), let fleet = program.fleet else { return told = nil }
        if let told, isUp, now - told.since >= Runner.minute { hasRunWell = true }
        let hasFigures = program.metrics?.figures != nil
        let isChange = told?.state != state || state == .up && told?.hasFigures != hasFigures
        // Other hosts start their programs ahead of their turns as soon as they hear of an adapter.
        let hasAdapter = state == .down && program.runner.held.hasGate
        guard
            exchange(&toldOfAdapter, with: hasAdapter) != hasAdapter || isChange
                || holdsCluster && now >= min(due.state, due.figures)
        else { return }
        if state == .lost, !program.runner.held.isLost, program.runner.held.warrant.reason(at: now) == nil {
            program.carryOut(
                [
                    .log(
                        .warning, "The lease has run out. The program answers nothing until a node renews it."
                    )
                ], at: now, &outbox)
        }
        told = (state, told?.state == state ? told?.since ?? now : now, hasFigures)
        due.state = now.nextMultiple(of: HeldGrant.beatPeriod)
        var cluster = HostedCluster(identity: identity, fleet: fleet, shards: shards, state: state)
        cluster.hasAdapter = hasAdapter
        cluster.witness =
            (state == .up || isMute) && !program.runner.held.hasGate ? .noGate : proof
        (cluster.version, cluster.bot) = (
            program.metrics == nil ? "" : program.spec.version,
            program.loginID == 0 ? program.spec.bot : program.loginID
        )
        if isChange || now >= due.figures {
            cluster.figures = ProgramMetrics.heartbeat(as: identity, program.metrics, program.runner, at: now)
            due.figures = isChange ? due.state : now.nextMultiple(of: period)
        }
        outbox.pending.message.clusters.append(cluster)
    }

    /// - Returns: nil while another process speaks for the cluster.
    private func state(at now: Instant) -> HostedCluster.State? {
        let (held, run) = (program.runner.held, program.runner.run)
        if program.runner.state.hasSwitched { return nil }
        if held.standsBy { return .standby }
        if held.isLost || !held.warrant.isExclusive(at: now) { return told == nil ? nil : .lost }
        guard let run else { return .down }
        if held.shards.allSatisfy({ $0.health == .connected }) { return .up }
        return held.shards.allSatisfy { $0.health == nil } && now - run.startedAt >= Self.trustSpan
            ? .unreported : .down
    }

    private mutating func warnIfSilent(at now: Instant, _ outbox: inout HostOutbox) {
        if program.runner.run?.health?.isSilent == false { isMute = false }
        guard !isMute, !program.hasSaidHello, let run = program.runner.run, run.health?.isSilent == true,
            now - run.startedAt >= Self.reportPatience
        else { return }
        isMute = true
        let text = """
            The program has reported nothing for \(Int(Self.reportPatience.seconds)) s. It hangs before its login, or lacks \
            Rollcall's adapter. Without the adapter, it must run only the shards in SHARDS, or messages are answered several times.
            """
        program.carryOut([.log(.warning, text)], at: now, &outbox)
    }
}
