import GossipCore
package import Membership
import Sharding

/// Decides what is wrong, and since when. It is the only place that does (docs/reference/problems.md, INV-17).
package struct Judge: Sendable {
    // The onsets of problems, by what this node must see to witness them.
    private var own = OnsetLog()
    private var mesh = OnsetLog()
    private var reports = OnsetLog()
    private var pools: [ApplicationID: PoolWatch] = [:]
    /// The problems with the setup, and the picture that has them. Comparing all nodes is the most expensive check, and only
    /// a new version of the picture can change its result.
    private var setupProblems: (version: UInt64, at: Instant, found: [Problem])?
    private var similarFleets = SimilarFleets()
    /// The last answer from when this node knew which shards run.
    private var lastAnswer: (answer: Headline.Answer, at: Instant)?
    private var clock = ClockWatch()
    private var last = Judgement()
    /// How often the judgement has changed.
    private var revision: UInt64 = 0

    /// A change of coordinator takes up to 8 s. News count as new for the first 5 s of them (`Follower.liveSpan`), and
    /// then the last answer is repeated for this long.
    private static let handoverSpan = Instant.Span.seconds(4)
    private static let setupPeriod = Instant.Span.seconds(2)
    /// A problem that is found this soon after the start may be older than this run of the node.
    private static let warmUpSeconds = 10.0

    package init() {}

    /// Call it with every picture of a node, at least once a second, and give the roster the testimony.
    package mutating func assess(_ picture: FleetPicture) -> Assessment {
        var assessment = Assessment(picture, judge(picture))
        if assessment.judgement != last { (last, revision) = (assessment.judgement, revision + 1) }
        assessment.picture.version += revision
        assessment.picture.phases = assessment.judgement.phases
        assessment.testimony = testimony(of: picture)
        return assessment
    }

    private mutating func judge(_ picture: FleetPicture) -> Judgement {
        var evidence = Evidence(picture)
        look(at: &evidence)
        var judgement = Judgement()
        (judgement.margin, judgement.phases) = (Margin(evidence), evidence.phases)
        // The reason may change, as when a restored voter is stopped.
        if judgement.margin.votingCount < judgement.margin.voters.count {
            mesh.note(MarginProblems.missingVoters.onsetKey)
        }
        var found =
            VoterProblems.find(evidence, judgement.margin) + findPoolProblems(evidence)
            + NodeProblems.find(evidence) + RegionProblems.links(evidence)
            + ClusterProblems.find(evidence) + OwnProblems.find(evidence) + HostProblems.find(evidence)
            + MarginProblems.find(judgement.margin, evidence) + findSetupProblems(evidence)
            + similarFleets.find(evidence)
        found += evidence.stoppedBots.compactMap(\.problem)
        var isStarting = false
        for problem in found {
            if let dated = date(problem, evidence) {
                judgement.problems.append(dated)
            } else if problem.kind == .botDown || problem.kind == .shardDisconnected {
                isStarting = true
            }
        }
        if let problem = Doubt(evidence)?.problem(evidence, beside: judgement.problems) {
            if let dated = date(problem, evidence) {
                judgement.problems.append(dated)
            } else {
                judgement.isPending = true
            }
        }
        // Stable, so causes stay before their consequences.
        judgement.problems.sort { $0.severity > $1.severity }
        let former = lastAnswer.flatMap { picture.now - $0.at < Self.handoverSpan ? $0.answer : nil }
        let answer = Headline.of(evidence, judgement.problems, isStarting: isStarting, former: former)
        if evidence.findings.knowsShards, !evidence.isHandover, !evidence.isAllStopped {
            lastAnswer = (answer, picture.now)
        }
        (judgement.bots, judgement.headline) = Headline.addingStops(to: answer, evidence)
        for bot in evidence.stoppedBots { judgement.stops[bot.pool.name] = bot.headline }
        if !evidence.blocks.isEmpty { judgement.setImpliedAside(evidence) }
        return judgement
    }

    /// Begins a look in each log, and adds what they remember to the evidence.
    private mutating func look(at evidence: inout Evidence) {
        let (picture, testimonies) = (evidence.picture, evidence.findings.testimonies)
        let isWarm = evidence.age(of: picture.status.startedAt) >= Self.warmUpSeconds
        let seesMesh = isWarm && picture.status.hasMajority
        clock.step(at: Moment(now: picture.now, wall: picture.generatedAt))
        own.begin(at: picture.now, isInView: isWarm, [])
        mesh.begin(at: picture.now, isInView: seesMesh, testimonies)
        reports.begin(at: picture.now, isInView: seesMesh && picture.freshness.isLive, testimonies)
        for pool in picture.pools {
            if evidence.findings.pools[pool.application] == .absent {
                pools[pool.application] = nil
            } else if evidence.isInView(pool) {
                pools[pool.application, default: PoolWatch(pool.application)].look(at: pool, evidence)
            }
        }
        for bot in evidence.stoppedBots {
            pools[bot.pool.application] = PoolWatch(stopped: bot.pool.application, at: picture.now)
            evidence.phases.merge(bot.phases) { first, _ in first }
        }
        (evidence.meshOnsets, evidence.watches) = (mesh, pools)
        for pool in picture.pools {
            evidence.phases.merge(Diagnosis(pool, evidence)?.phases ?? [:]) { first, _ in first }
        }
    }

    /// Gives a problem its start.
    /// - Returns: nil while it has not lasted for long enough to be one.
    private mutating func date(_ problem: Problem, _ evidence: Evidence) -> Problem? {
        let (now, onset) = (evidence.picture.now, onset(of: problem, evidence))
        if problem.kind == .botDown,
            evidence.picture.pools.contains(where: {
                $0.name == problem.subject && evidence.resuming.contains($0.application)
            })
        {
            return nil
        }
        // Nobody knows how old it is, and the reader may not ask again.
        let mayBeOld = problem.kind == .botDown && !onset.isWitnessed
        guard onset.age(at: now) >= problem.kind.patience || mayBeOld || problem.isCertain else { return nil }
        var problem = problem
        let start = WallTime(
            milliseconds: UInt64(clamping: (clock.origin ?? 0) + onset.start.nanoseconds / 1_000_000))
        let stated = problem.since.flatMap { problem.kind.hasOwnTime && $0 <= evidence.now ? $0 : nil }
        // The clusters that began the problem may be back by now.
        problem.since =
            onset.isWitnessed ? max(start, stated ?? start) : stated
        return problem
    }

    private mutating func onset(of problem: Problem, _ evidence: Evidence) -> Onset {
        let key = problem.key.onsetKey
        // The time of a cluster is by the clock of its node, which may be wrong.
        let age = Instant.Span.seconds(problem.kind.hasOwnTime ? 0 : problem.since.map(evidence.age) ?? 0)
        if problem.kind.isOfPool,
            let pool = evidence.picture.pools.first(where: { $0.name == problem.subject }),
            let watch = pools[pool.application]
        {
            let outage = problem.shards.compactMap(watch.outage).min { $0.start < $1.start }
            return outage ?? pools[pool.application, default: watch].log.note(key, age: age)
        }
        if problem.kind.isLocal || problem.kind == .noMajority { return own.note(key, age: age) }
        return problem.kind == .clusterDisconnected ? reports.note(key, age: age) : mesh.note(key, age: age)
    }

    private func testimony(of picture: FleetPicture) -> Testimony {
        var testimony = Testimony()
        let now = picture.now
        // A new voter has not seen the pools yet.
        let logs = [mesh, reports] + picture.pools.map { pools[$0.application]?.log ?? OnsetLog() }
        testimony.isComplete = logs.allSatisfy { $0.isCurrent(at: now) }
        for log in logs where log.isCurrent(at: now) {
            testimony.onsets.merge(log.onsets) { first, _ in first }
        }
        return testimony
    }

    private mutating func findSetupProblems(_ evidence: Evidence) -> [Problem] {
        let (version, now) = (evidence.picture.version, evidence.picture.now)
        // While many bots start, each picture has a new version.
        if let known = setupProblems, known.version == version || now - known.at < Self.setupPeriod {
            return known.found
        }
        let found = SetupProblems.find(evidence) + PrometheusProblems.find(evidence)
        setupProblems = (version, now, found)
        return found
    }

    private mutating func findPoolProblems(_ evidence: Evidence) -> [Problem] {
        for pool in evidence.picture.pools where evidence.isInView(pool) {
            let spares =
                pools[pool.application]?.hasLostSpares == true
                ? [MarginProblems.lostSpares(of: pool, evidence)] : []
            pools[pool.application]?.problems = PoolProblems.find(pool, evidence) + spares
        }
        return evidence.picture.pools.flatMap { pool in
            let problems = pools[pool.application]?.problems ?? []
            // Out of view, nothing new is concluded from an old copy.
            return evidence.isInView(pool)
                ? problems : problems.filter { old in last.problems.contains { $0.key == old.key } }
        }
    }
}

extension Problem.Kind {
    /// How long it must last before it is reported.
    fileprivate var patience: Instant.Span {
        switch self {
        case .botDown, .shardDisconnected, .clusterDisconnected, .margin: PoolWatch.patience
        // After a partition, nodes probe so seldom that one may get no probe for a while.
        case .unreachable: .seconds(13)
        // The maps are compared every 5 s, so this outlasts a cause such as a full disk.
        case .outOfSync: .seconds(13)
        // The coordinator misses a spare after 5 s.
        case .spares: .seconds(8)
        // A node that restarts resumes its deploy.
        case .deploy: PoolWatch.patience
        case .notKnown: .seconds(15)
        case .stop: StoppedBot.patience
        case .balance, .memoryLimit, .versions: .seconds(15)
        // Clusters that begin to lag together report that some seconds apart.
        case .load: .seconds(10)
        // A new mesh gets its level within seconds.
        case .upgrade: .seconds(5)
        // A host learns of the adapter some seconds after the first program has shown it.
        case .witness: .seconds(8)
        // The first interactions of a busy bot are in its next figures.
        case .noSigns: .seconds(6)
        default: .zero
        }
    }

    /// Whether its rule reads the start from the map, so that it needs no witness.
    fileprivate var hasOwnTime: Bool { self == .clusterDown || self == .clusterPending }
}
