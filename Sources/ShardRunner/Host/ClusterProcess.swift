import GossipCore
import Membership
import Sharding

/// One attempt to run a cluster, from its grant until its shards are given back. It says whether the cluster is up.
struct ClusterProcess: Sendable {
    /// Why its program may not run the cluster.
    enum Objection {
        /// It has logged in as another bot than the pool's.
        case otherBot
        /// `HostFacts.needsSigns`.
        case noSigns
    }

    /// A program that does not report counts as up after this time. Argus in it has registered by then.
    static let trustSpan = Instant.Span.seconds(10)
    private static let reportPatience = Instant.Span.seconds(30)

    let identity: String
    let shards: [Int]
    var program: HostedProgram
    /// Whether it has been up for a minute, which ends a row of failures.
    var hasRunWell = false
    /// Whether `member-agent stop` ends it. The bot may be resumed before it has exited.
    var wasStopped = false
    var objection: Objection?
    /// What its program has printed before its end.
    var lastLines = ""
    /// Whether it is up, and nothing is about to change.
    var isSteady: Bool {
        isUp && !program.runner.isStopping && !program.runner.held.shards.contains { $0.order != nil }
    }
    /// Whether its program runs, or is about to.
    var takesRoom: Bool { program.runner.outcome == nil }
    /// Whether its cluster waits for its program to reach the login.
    var isUnloaded: Bool {
        takesRoom && !program.hasSaidHello && !program.runner.hasRun
            && !program.runner.held.shards.allSatisfy(\.grant.isStandby)
    }
    private var told: (state: HostedCluster.State, hasFigures: Bool)?
    private var upSince: Instant?
    /// As the log has it.
    private var reason = Warrant.Reason?.some(.lease)
    private var toldOfAdapter = false
    private var due = (state: Instant.zero, figures: Instant.zero)
    /// Whether its program has run for long, and has reported nothing.
    private(set) var isMute = false

    init(_ identity: String, shards: [Int], _ program: HostedProgram) {
        (self.identity, self.shards, self.program) = (identity, shards, program)
    }

    var sessions: [SessionID] { program.runner.held.shards.compactMap { SessionID($0.grant.session) } }
    /// Whether it has the right to its events.
    var holdsCluster: Bool { told.map { $0.state != .lost && $0.state != .standby } ?? false }
    var isDown: Bool { [.down, .lost, .aloneAndDown].contains(told?.state) }
    /// Whether its adapter waits for the login.
    var isAttached: Bool { program.runner.run?.health.map { $0.isAttached && $0.isSilent } == true }
    private var isUp: Bool { told?.state == .up || told?.state == .unreported }

    /// Tells the node of a change at once, and otherwise along with the beats.
    mutating func report(
        figuresEvery period: Instant.Span, at now: Instant, _ outbox: inout HostOutbox
    ) {
        warnIfSilent(at: now, &outbox)
        logWarrant(at: now, &outbox)
        upSince = connection(at: now) == .down || program.runner.held.standsBy ? nil : upSince ?? now
        if now - (upSince ?? now) >= Runner.minute { hasRunWell = true }
        guard let state = state(at: now), let fleet = program.fleet else { return told = nil }
        let hasFigures = program.metrics?.figures != nil
        let isChange = told?.state != state || state == .up && told?.hasFigures != hasFigures
        // Other hosts start their programs ahead of their turns as soon as they hear of an adapter.
        let hasAdapter = state == .down && (program.runner.held.hasGate || isAttached)
        guard
            exchange(&toldOfAdapter, with: hasAdapter) != hasAdapter || isChange
                || holdsCluster && now >= min(due.state, due.figures)
        else { return }
        told = (state, hasFigures)
        due.state = now.nextMultiple(of: HeldGrant.beatPeriod)
        var cluster = HostedCluster(identity: identity, fleet: fleet, shards: shards, state: state)
        cluster.hasAdapter = hasAdapter
        cluster.adapter =
            (state == .up || isMute && outbox.facts?.needsSigns != true) && !program.runner.held.hasGate
                && !isAttached
            ? .missing : program.runner.held.hasSigns ? .withSigns : .other
        (cluster.version, cluster.bot) = (
            program.metrics == nil ? "" : program.spec.version,
            program.loginID == 0 ? program.spec.bot : program.loginID
        )
        if isChange || now >= due.figures {
            cluster.figures = ProgramMetrics.heartbeat(as: identity, program.metrics, program.runner, at: now)
            due.figures = isChange ? due.state : now.nextMultiple(of: period)
        }
        outbox.pending.message.clusters.append(cluster)
        if program.runner.held.warrant.mandate != nil { outbox.hasHadMandate = true }
    }

    /// - Returns: nil while another process speaks for the cluster.
    private func state(at now: Instant) -> HostedCluster.State? {
        let held = program.runner.held
        if program.runner.state.hasSwitched {
            return told?.state.isUnleased == true && holdsCluster ? .lost : nil
        }
        if held.standsBy { return .standby }
        if !held.isLost, held.warrant.reason(at: now) == .alone, !held.shards.contains(where: \.hasGivenWay) {
            return connection(at: now) == .up
                ? .alone : told == nil ? nil : connection(at: now) == .down ? .aloneAndDown : .alone
        }
        if held.isLost || !held.warrant.isExclusive(at: now) { return told == nil ? nil : .lost }
        return connection(at: now)
    }

    private func connection(at now: Instant) -> HostedCluster.State {
        guard let run = program.runner.run else { return .down }
        let held = program.runner.held
        if held.shards.allSatisfy({ $0.health == .connected }) { return .up }
        return held.shards.allSatisfy { $0.health == nil } && now - run.startedAt >= Self.trustSpan
            && !isAttached
            ? .unreported : .down
    }

    private mutating func logWarrant(at now: Instant, _ outbox: inout HostOutbox) {
        let held = program.runner.held
        guard exchange(&reason, with: held.warrant.reason(at: now)) != reason, !held.isLost, !held.standsBy,
            reason == nil || reason == .alone
        else { return }
        let end = held.warrant.mandate?.kind == .witness ? ", until it sees a successor answer" : ""
        let text =
            reason == nil
            ? "The lease has run out. The program answers nothing until a node renews it."
            : "No majority renews the lease. The cluster runs on, without a leader\(end)."
        program.carryOut([.log(.warning, text)], at: now, &outbox)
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
