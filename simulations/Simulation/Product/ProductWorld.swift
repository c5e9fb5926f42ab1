import GossipCore
import Membership
import Operations
import Sharding

/// The whole product at the default timings: nodes with voters, disks and `Operations`, their bots, and Discord.
///
/// The nodes run in a `World`, event by event. Bots, operations and checkers take turns in steps of half a second. Times are
/// true seconds since the run began. A copy of this value shares its running nodes with the original.
struct ProductWorld {
    static let applicationName = "simulated"
    static let application = ApplicationID(name: applicationName)
    static let step = 0.5

    var mesh: World
    /// What runs beside each roster.
    var operations: [NodeOperations]
    /// What really is the case at each host.
    var hosts: [HostTruth]
    var bots: [GatewayBot] = []
    var calls = BotCalls()
    /// A story has either those bots, which use the routes of single shards, or this one.
    var hosted = HostedBot()
    /// Or it has these, which use their leases to the very end.
    var shardBots: [ShardBot] = []
    var shardCalls: [ShardCall] = []
    var shardChecker: ShardChecker
    var liar: ShardLiar?
    /// How often `shardBots` and the story act: `step`, divided by a power of two.
    var tick = step
    var twin: FixedShards?
    /// While set, Discord closes every connection with this code.
    var closeCode: CloseCode?
    /// Those whose requests Discord's REST API refuses.
    var bannedHosts: Set<Int> = []
    /// How long after it has connected the code crashes that is on the disks now; nil if it is healthy.
    var newCodeCrashesAfter: Double?
    /// The size of the pool, or the size that it is changing to.
    private(set) var shards: Int
    let buckets: Int
    /// Without one, the hosts take turns among three regions with no distance between them.
    let geography: Geography?
    /// The two regions that do not reach each other, while both reach the third.
    var cutRegions: [String] = []

    var checker = LivenessChecker()
    /// If set, each outage is held to the bound of its cause. A story may set `checker.bound` instead.
    var bounds: LivenessBounds?
    /// If set, the nodes' answers are held to the truth.
    var reader: Reader?

    var random: SeededGenerator
    var facts = ShardFacts()
    var sink: ((String) -> Void)?
    private(set) var now = 0.0
    var lastFaultAt = 0.0
    var lastRepairAt = 0.0

    /// Starts the nodes.
    /// - Parameters:
    ///   - hasToken: whether Discord tells its limit once. After that the token is stale.
    ///   - identifies: `--identifies-per-day`.
    ///   - prepare: changes the hosts before they start.
    init(
        seed: UInt64, hosts count: Int, shards: Int = 2, buckets: Int = 1, hasToken: Bool = false,
        identifies: Int? = nil, growsTo: Int? = nil, geography: Geography? = nil,
        level: FeatureLevel = .current,
        asksWitness: Bool = false, runsWithoutMajority: Bool = false,
        prepare: (inout World) -> Void = { _ in }
    ) {
        (self.shards, self.buckets, self.geography) = (shards, buckets, geography)
        random = SeededGenerator(seed: seed)
        var options = Options(seed: random.next(), hosts: count)
        (options.voting, options.keepsChanges) = (.lan, true)
        options.settings.applications = [
            ShardApplication(name: Self.applicationName, shards: shards, buckets: buckets, hasToken: hasToken)
        ]
        options.settings.applications[0].identifies = identifies
        options.settings.applications[0].growsTo = growsTo
        options.settings.shardTerms.asksWitness = asksWitness
        options.settings.shardTerms.runsWithoutMajority = runsWithoutMajority
        options.settings.mainRegion = geography?.main
        mesh = World(options: options)
        geography?.place(&mesh.hosts)
        for host in 0..<count { mesh.hosts[host].level = level }
        prepare(&mesh)
        mesh.startAll()
        shardChecker = ShardChecker(buckets: buckets)
        operations = Array(repeating: NodeOperations(), count: count)
        hosts = Array(repeating: HostTruth(), count: count)
    }

    /// Runs until the time is over, a check fails, or `isReached` holds after a tick.
    mutating func run(seconds: Double, until isReached: (ProductWorld) -> Bool = { _ in false }) {
        let end = now + seconds
        while now < end, checker.violation == nil {
            advance()
            if var reader = reader.take() {
                reader.step(&self)
                self.reader = reader
            }
            if isReached(self) { return }
        }
    }

    private mutating func advance() {
        now += tick
        if !shardBots.isEmpty {
            mesh.run(until: .seconds(now))
            runShardBots()
            guard now.truncatingRemainder(dividingBy: Self.step) == 0 else { return }
        } else if hosted.execs.isEmpty {
            mesh.run(for: .seconds(Self.step))
        } else {
            for _ in 0..<5 { stepExecs() }
        }
        deliverChanges()
        if hosted.execs.isEmpty, shardBots.isEmpty { runBots() }
        // Nothing reads the judges in a story of `shardBots`.
        for host in hosts.indices where shardBots.isEmpty { operations[host].step(at: host, in: &mesh) }
        observeHosts()
        checker.observe(bots, at: now)
        if var bounds = bounds.take() {
            if let violation = bounds.observe(self) { checker.fail(violation, now) }
            self.bounds = bounds
        }
        if let violation = mesh.checkers.violations.first {
            checker.fail("\(violation.invariant): \(violation.text)", now)
        }
    }

    private mutating func deliverChanges() {
        let changes = mesh.changes
        mesh.changes = []
        for (host, change) in changes where mesh.hosts[host].isUp {
            if case .history(let sender, let bytes) = change {
                operations[host].receive(bytes, from: sender, at: host, in: &mesh)
            } else if case .discordIsDue = change, now < 60 {
                let wall = mesh.wall(at: host)
                let info = GatewayInfo(
                    recommendedShards: 1, buckets: buckets, identifiesTotal: 1_000, identifiesLeft: 1_000,
                    resetAt: WallTime(milliseconds: wall.milliseconds + 86_400_000), askedAt: wall)
                mesh.input(.discord(Self.application, info), to: host)
            }
        }
    }

    mutating func resize(to shards: Int, _ mode: ResizeMode) {
        self.shards = shards
        mesh.send(.resize(Self.application, shards: shards, mode), to: hosts.count - 1)
    }

    /// Counts an event, and writes it to the trace.
    mutating func note(_ event: String, _ detail: String = "") {
        facts.count(event)
        sink?("\(now) \(event) \(detail)")
    }

    func outcome(seed: UInt64) -> ShardOutcome {
        ShardOutcome(seed: seed, violation: checker.violation, facts: facts, digest: mesh.trace.digest)
    }
}
