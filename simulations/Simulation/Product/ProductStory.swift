import GossipCore
import Sharding

/// The runs of `ProductWorld`, by their names for `--shards --story`.
enum ProductStory: String, CaseIterable {
    /// Random installations, with every kind of fault.
    case product
    /// The commands of operators, two at a time.
    case actions
    /// Two or three regions with real distances, under the invariants of both.
    case regions
    /// Faults of the bots and of Discord, and resizes.
    case liveness
    /// Slow disks, long round trips and shrinking.
    case hosts
    /// Short leases.
    case failover
    /// Discord's REST API bans one host, and then most.
    case bans
    /// Planned moves under the real logic of `exec`, with a death halfway.
    case standbys
    /// Actions that move several clusters at once.
    case deploys
    /// Bad versions, the way back from them, and a second fault on that way.
    case canaries
    /// Good versions that fail some commands, as the old ones did.
    case goodDeploys
    /// Deploys that meet another push, a crash of the old version, or a host that is away.
    case generations
    /// `member-agent stop` and `resume`, with faults and reboots.
    case stops
    /// Actions whose node restarts.
    case resumes
    /// Faults and actions under the real logic of `exec`, judged by what Discord sees.
    case clusters
    /// Outages of nodes, hosts and their network, compared with fixed shards.
    case outages
    /// Overlapping faults of all kinds, compared with fixed shards.
    case twin
    /// Faults whose repair could cost more than they do.
    case repairs
    /// Faults that only a repair ends.
    case lastingFaults
    /// `AloneScene`.
    case alone
    /// `IncidentScene`.
    case incidents
    /// Hosts that are full, busy or empty, and programs that leak or lag.
    case load
    /// All of that, for seven days.
    case week
    /// Moments of a host that random faults seldom meet.
    case gaps
    /// What users expect of a process manager and of a deploy.
    case care
    /// A scheduler's rollouts of good and broken images.
    case rollouts
    /// Bots with up to 4,096 shards: their start, their traffic, and a coordinator that is short of time.
    case large
    /// The traffic after all hosts were cut off from each other.
    case cuts
    /// Rare moments of a live resize under `exec`.
    case growth
    /// Standbys that hang in a switch, or are only busy.
    case hangs
    /// Switches while Discord delivers events seconds late, in another order to each session.
    case disorder
    /// The gates of adapters, without nodes.
    case gates
    /// The grant to a healthy spare comes too late, while a broken one waits.
    case lateSpare
    /// A pool shrinks while its only spare is broken.
    case brokenSpare
    /// Brief moments in which a judge could err.
    case scenes

    func perform(seed: UInt64, sink: ((String) -> Void)? = nil) -> ShardOutcome {
        SignatureScheme.$current.withValue(.double) {
            switch self {
            case .product: ProductRun.run(seed: seed, sink: sink)
            case .actions: ActionsRun.run(seed: seed, sink: sink)
            case .regions: RegionsRun.run(seed: seed, sink: sink)
            case .liveness: LivenessRun.run(seed: seed, sink: sink)
            case .hosts: HostsRun.run(seed: seed, sink: sink)
            case .failover: FailoverRun.run(seed: seed, sink: sink)
            case .bans: BansRun.run(seed: seed, sink: sink)
            case .standbys: StandbysRun.run(seed: seed, sink: sink)
            case .deploys: DeployScene.run(seed: seed, sink: sink)
            case .canaries: CanaryScene.run(seed: seed, sink: sink)
            case .goodDeploys: CanaryScene.runGoodDeploys(seed: seed, sink: sink)
            case .generations: GenerationScene.run(seed: seed, sink: sink)
            case .stops: StopScene.run(seed: seed, sink: sink)
            case .resumes: ResumeScene.run(seed: seed, sink: sink)
            case .clusters: ClustersRun.run(seed: seed, sink: sink)
            case .alone: AloneScene.run(seed: seed, sink: sink)
            case .incidents: IncidentScene.run(seed: seed, sink: sink)
            case .load: LoadScene.run(seed: seed, sink: sink)
            case .week: WeekRun.run(seed: seed, sink: sink)
            case .outages: OutagesRun.run(seed: seed, sink: sink)
            case .twin: TwinRun.run(.draw(seed: seed), seed: seed, sink: sink)
            case .repairs:
                TwinRun.run(TwinPlan.repairs[Int(seed) % TwinPlan.repairs.count], seed: seed, sink: sink)
            case .lastingFaults: RepairScene.run(seed: seed, sink: sink)
            case .gaps: GapScene.run(seed: seed, sink: sink)
            case .care: CareScene.run(seed: seed, sink: sink)
            case .rollouts: RolloutScene.run(seed: seed, sink: sink)
            case .large: LargeRun.run(seed: seed, sink: sink)
            case .cuts: CutRun.run(seed: seed, sink: sink)
            case .growth: GrowthScene.run(seed: seed, sink: sink)
            case .hangs: HangScene.run(seed: seed, sink: sink)
            case .disorder: DisorderScene.run(seed: seed, sink: sink)
            case .gates: GatesRun.run(seed: seed, sink: sink)
            case .scenes: JudgeScene.run(seed: seed, sink: sink)
            case .brokenSpare: Self.brokenSpare(seed: seed, sink: sink)
            case .lateSpare: Self.lateSpare(seed: seed, sink: sink)
            }
        }
    }

    private static func brokenSpare(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var world = ProductWorld(seed: seed, hosts: 3, shards: 2)
        world.sink = sink
        world.run(seconds: 15)
        for host in 0..<2 { world.addProcess(at: host, isNamed: true) }
        world.settle(within: 30)
        world.addProcess(at: 2, isNamed: true)
        world.breakProcess(of: 2, .neverStarts)
        world.bots[2].hasFailed = true
        world.checker.bound = 20
        world.resize(to: 1, .stepwise)
        // The broken spare asks first when the healthy bots have given their shards back.
        for _ in 0..<30 where world.bots[..<2].contains(where: { $0.run?.shard.count == 2 }) {
            world.run(seconds: ProductWorld.step)
            for bot in 0..<3 { world.bots[bot].due[.connect] = world.now + (bot == 2 ? 0 : 2) }
        }
        world.settle(within: 20)
        return world.outcome(seed: seed)
    }

    private static func lateSpare(seed: UInt64, sink: ((String) -> Void)?) -> ShardOutcome {
        var world = ProductWorld(seed: seed, hosts: 3, shards: 1)
        world.sink = sink
        world.run(seconds: 15)
        let home = world.coordinator ?? 0
        let away = (home + 1) % 3
        let (broken, healthy) = (0, 1)
        world.addProcess(at: home, isNamed: true)
        world.settle(within: 30)
        world.addProcess(at: away, isNamed: true)
        world.checker.bound = 45
        world.breakProcess(of: broken, .refused)
        world.run(seconds: 45) { $0.bots[broken].run == nil }
        // The spare's node hears of the grant only after it has answered 503, and gives the shard back.
        world.mesh.perform(.lose(away, out: 0, into: 1))
        world.bots[healthy].due[.connect] = 0
        world.run(seconds: 3.5)
        world.mesh.perform(.lose(away, out: 0, into: 0))
        (world.bots[broken].due[.connect], world.bots[healthy].due[.connect]) = (
            world.now + 1.5, world.now + 3
        )
        world.settle(within: 45)
        return world.outcome(seed: seed)
    }
}
