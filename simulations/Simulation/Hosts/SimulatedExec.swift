import GossipCore
import Membership
import ShardRunner
import Sharding

/// `member-agent exec --processes` on one host: the real `Host`, and what its `Supervisor` and the kernel would keep.
struct SimulatedExec {
    /// An HTTP request that the node has not answered yet.
    struct Request {
        enum Body {
            case call(NodeCall)
            case exchange(NodeExchange)
        }

        var body: Body
        var sentAt: Instant
        /// The host of the node that it goes to.
        var node: Int
        /// The run of the node that got it; nil if none ran.
        var boot: Int32?
        /// nil where the node refuses without asking the coordinator.
        var questions: [RequestID?] = []
    }

    var settings: ShardRunner.Host.Settings
    /// nil while `exec` does not run.
    var host: ShardRunner.Host?
    var programs: [(id: Int, program: GatedProgram)] = []
    var requests: [Request] = []
    /// Those whose connections were closed by the end of `exec`.
    var abandoned: [Request] = []
    /// By process: the sessions, and the run of the node that watches each.
    var lifelines: [Int: [SessionID: Int32]] = [:]
    /// Whether the programs that are loading share one processor. Otherwise each has its own.
    var hasOneProcessor = false
    /// Until then `exec` stands still, and its events wait.
    var pausedUntil: UInt64 = 0
    var waiting: [ShardRunner.Host.Event] = []
    /// When a coordinator has last given it a turn to identify.
    var permittedAt: UInt64 = 0
    /// Whether a coordinator has renewed one of its leases since it started.
    var wasServed = false
    var isUplinkSilent = false
    var isPoweredOff = false
    /// Whether its host is shutting down.
    var isStopping = false
    /// Whether its service manager starts it again as soon as it has ended.
    var isRestarting = false
    /// Replaces `HostedBot.code` on this host.
    var code: GatedProgram.Code?

    init(name: String, shards: Int, isNamed: Bool = false, fleet: String? = nil, processesMax: Int = 64) {
        var runner = Runner.Settings(
            shardsMax: shards, wantsShortLease: false, watchdog: .seconds(10), hasHealthCheck: false)
        runner.restartsAlways = true
        var settings = ShardRunner.Host.Settings(runner, limit: .automatic(cap: processesMax), name: name)
        (settings.instance, settings.fleet) = (isNamed ? name : nil, fleet)
        (settings.learnsNodes, settings.boot) = (true, 1)
        self.settings = settings
    }
}

/// A bot that runs under `exec` on all hosts of a `ProductWorld`.
struct HostedBot {
    typealias Address = (host: Int, id: Int)

    /// The moments of a switch at which a story can make something die.
    enum Step { case loaded, asked, restoring, switched, begun, recalled }

    /// By host; empty in the stories of other bots.
    var execs: [SimulatedExec] = []
    var discord = SimulatedDiscord()
    /// `--failover fast`.
    var hasShortLeases = false
    var usesArgus = false
    /// Discord refuses their connections.
    var refusedShards: [Int] = []
    /// How long the next answer with a permit takes.
    var permitLag = Instant.Span.zero
    /// Whether the nodes bind only loopback.
    var isLoopbackOnly = false
    /// How many programs have been started on each shard.
    var starts: [Int: Int] = [:]
    /// When a holder has last connected for each guild, if only for a moment. In seconds.
    var connectedAt = [Double](repeating: 0, count: SimulatedDiscord.guilds)
    /// From the logs of all hosts.
    var warnings: [String] = []
    /// What is on the disks now.
    var code = GatedProgram.Code()
    /// Replaces it for so many further starts of the program with this shard.
    var flaw: (shard: Int, code: GatedProgram.Code, starts: Int)?
    /// Is called once, when the next program reaches that step.
    var ambush: (step: Step, strike: (inout ProductWorld, Address) -> Void)?
    /// Until then, beats say that the shards connect again.
    var reconnectsUntil: UInt64 = 0

    var programs: [(at: Address, program: GatedProgram)] {
        execs.indices.flatMap { host in execs[host].programs.map { ((host, $0.id), $0.program) } }
    }

    subscript(address: Address) -> GatedProgram? {
        get { execs[address.host].programs.first { $0.id == address.id }?.program }
        set {
            guard let place = execs[address.host].programs.firstIndex(where: { $0.id == address.id }) else {
                return
            }
            execs[address.host].programs.replaceSubrange(
                place...place, with: newValue.map { [(address.id, $0)] } ?? [])
        }
    }

    /// Whether every guild has a program that is ready, and no other program runs.
    var isCalm: Bool {
        let programs = programs.map(\.program)
        return programs.allSatisfy { $0.readyAt != nil && !$0.served.isEmpty && $0.terminatedAt == nil }
            && Set(programs.flatMap { SimulatedDiscord.guilds(of: $0.served, count: $0.count) }).count
                == SimulatedDiscord.guilds
    }
}
