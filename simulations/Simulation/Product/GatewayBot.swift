import Membership
import Sharding

/// A bot that reports its connection, and keeps the rules of docs/reference/writing-a-client.md. A process has one for each shard that it can
/// take. Times are seconds.
struct GatewayBot {
    enum Fault: CaseIterable {
        /// The gateway closes its connection after each identify.
        case refused
        /// It handles no events, and its watchdog notices after 10 s.
        case hangs
        /// It crashes a second after each READY, and is restarted under its instance name.
        case crashLoops
        /// It is restarted, and never gets as far as an identify.
        case neverStarts
        case killed

        /// How long its shard may be without a bot (docs/internals/invariants.md, Liveness).
        var bound: Double { self == .killed ? 80 : self == .neverStarts ? 135 : 45 }
    }

    enum Call: Hashable { case connect, beat, identify }

    /// A lease, and what the bot does with it.
    struct Run {
        var session: SessionID
        var shard: ShardChecker.Shard
        var grantedAt: Double
        var isShort: Bool
        var endsAt: Double
        var gateway = GatewayState.starting
        var switching: Switching
        var preparesFor: UInt64 = 0
        var connectedAt = 0.0
        /// When the process will have closed its connection, after it was told to stop.
        var stopsAt: Double?
        /// Whether it holds its events, because its short lease has lapsed.
        var hasLapsed = false
        var leave: LeaveReason?
    }

    /// A process that names itself, and restarts as a whole. Each of its bots has a copy.
    struct Program {
        enum Kind: CaseIterable {
            /// It gives all shards back when it loses one, and starts the code anew for each further shard.
            case exec
            /// Its shards come and go one by one.
            case package
        }

        var kind: Kind
        var name: UInt32
        /// When it loaded its code.
        var startedAt: Double
        var crashesAfter: Double?
    }

    let host: Int
    let instance: String?
    /// The bots of its process; nil if it is the only one.
    var process: Range<Int>?
    /// Its process as an Argus cluster, in `World.bots`.
    var cluster: Int?
    var program: Program?
    /// Whether it lost its last shard while it was not connected.
    var hasFailed = false
    var wantsShortLease = false
    var obeysLeave = true
    /// Whether its beats have the state of its connection.
    var reports = true
    var fault: (kind: Fault, since: Double)?
    var run: Run?
    /// When each call is due. While its answer is awaited, this is its timeout.
    var due: [Call: Double] = [:]
    /// Rises with each lease, so that answers about a former one are ignored.
    var life = 0
    /// When its last lease ended.
    var heldAt = -Double.infinity

    /// The shard whose events it handles.
    var serves: ShardChecker.Shard? {
        guard let run, !run.hasLapsed, run.gateway == .connected, run.switching.shards > 0 else { return nil }
        return run.shard
    }

    func report(at now: Double) -> SessionReport {
        var report = SessionReport()
        (report.gateway, report.switching) = (run?.gateway, run?.switching)
        report.process = program?.name ?? 0
        if !reports { report.gateway = nil }
        if let fault, fault.kind == .hangs, now - fault.since >= 10 {
            report.gateway = .hung(seconds: UInt16(clamping: Int(now - fault.since)))
        }
        return report
    }

    mutating func set(_ gateway: GatewayState) {
        run?.gateway = gateway
        due[.beat] = 0
    }

    mutating func restart(at time: Double) {
        if run != nil { heldAt = time }
        (run, due) = (nil, [.connect: time])
        life += 1
    }

    /// Follows an order of a live resize. `ShardBot` has the timing of the switch; here it takes no time.
    mutating func follow(_ order: Switching.Order, at now: Double) {
        guard var run else { return }
        if case .leave(let reason) = order {
            if obeysLeave { (run.stopsAt, run.leave) = (now, reason) }
        } else if case .prepare(let shards) = order {
            if run.switching.readyFor != shards { run.preparesFor = shards }
        } else if run.switching.readyFor > 0 {
            run.shard.count = Int(run.switching.readyFor)
            run.switching = Switching(shards: run.switching.readyFor)
            run.switching.since = UInt64(now * 1_000)
        }
        self.run = run
    }
}
