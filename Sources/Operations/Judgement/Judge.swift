import GossipCore
package import Membership
import Sharding

/// Decides what is wrong. It is the only place that does.
package struct Judge: Sendable {
    private struct Seen {
        /// When the problem began, or was seen first.
        var since: WallTime
        /// Whether it lasted for long enough to be one.
        var isShown = false
    }

    private var seen: [Problem.Key: Seen] = [:]
    /// The problems of each pool, as last known.
    private var poolProblems: [ApplicationID: [Problem]] = [:]
    /// The problems with the setup, and the picture that has them. Comparing all nodes is the most expensive check, and only
    /// a new version of the picture can change its result.
    private var setupProblems: (version: UInt64, at: WallTime, found: [Problem])?
    private var similarFleets = SimilarFleets()
    /// Where each shard ran last, to say where to look for a bot that is gone.
    private var lastHomes: [ApplicationID: [Int: NodeID]] = [:]
    /// The last answer from when this node knew which shards run.
    private var lastAnswer: (answer: Headline.Answer, at: WallTime)?
    /// Whether the last judgement had a problem of severity `down`.
    private var wasDown = false
    /// A change of coordinator takes up to 8 s. News count as new for the first 5 s of them (`Follower.liveSpan`), and
    /// then the last answer is repeated for this long.
    private static let handoverSeconds = 4.0
    /// What is found after this time without news may be old.
    private static let newsSeconds = 20.0
    private static let setupPeriodSeconds = 2.0
    /// A problem that is found this soon after the start may be older than this run of the node.
    private static let warmUpSeconds = 10.0

    private var last = Judgement()
    /// How often the judgement has changed.
    private var revision: UInt64 = 0

    package init() {}

    /// Call it with every picture of a node, in order.
    package mutating func assess(_ picture: FleetPicture) -> Assessment {
        var assessment = Assessment(picture, judge(picture))
        if assessment.judgement != last { (last, revision) = (assessment.judgement, revision + 1) }
        assessment.picture.version += revision
        return assessment
    }

    private mutating func judge(_ picture: FleetPicture) -> Judgement {
        let (evidence, findings) = (Evidence(picture), picture.findings)
        var judgement = Judgement()
        let found =
            VoterProblems.find(evidence) + findPoolProblems(evidence) + NodeProblems.find(evidence)
            + ClusterProblems.find(evidence) + OwnProblems.find(evidence) + findSetupProblems(evidence)
            + ConnectionProblems.unknown(evidence) + similarFleets.find(evidence)
        let isOld = lastAnswer.map { evidence.age(of: $0.at) > Self.newsSeconds } ?? true
        let startedAgo = evidence.age(of: picture.status.startedAt)
        var seen: [Problem.Key: Seen] = [:]
        for var problem in found {
            // Only a shard that just lost its bot may get another one within seconds.
            var known =
                self.seen[problem.key]
                ?? Seen(
                    since: problem.since ?? evidence.now,
                    isShown: problem.kind == .botDown && (isOld || wasDown))
            // The clock may have been set back.
            known.since = min(known.since, evidence.now)
            if evidence.age(of: known.since) >= problem.kind.patienceSeconds { known.isShown = true }
            seen[problem.key] = known
            guard known.isShown else { continue }
            // It goes on when the last session of a dead bot ends.
            if problem.kind == .botDown { problem.since = problem.since.map { min($0, known.since) } }
            if problem.since == nil, startedAgo - evidence.age(of: known.since) >= Self.warmUpSeconds {
                problem.since = known.since
            }
            judgement.problems.append(problem)
        }
        self.seen = seen
        // Stable, so causes stay before their consequences.
        let ranked = judgement.problems.enumerated().sorted { one, other in
            one.element.severity == other.element.severity
                ? one.offset < other.offset : one.element.severity > other.element.severity
        }
        judgement.problems = ranked.map(\.element)
        let isStarting = seen.contains {
            [.botDown, .shardDisconnected].contains($0.key.kind) && !$0.value.isShown
        }
        wasDown = judgement.problems.contains { $0.severity == .down }
        let former = lastAnswer.flatMap { evidence.age(of: $0.at) < Self.handoverSeconds ? $0.answer : nil }
        let answer = Headline.of(evidence, judgement.problems, isStarting: isStarting, former: former)
        if !findings.lacksShards, !evidence.isHandover { lastAnswer = (answer, evidence.now) }
        (judgement.bots, judgement.headline) = answer
        return judgement
    }

    private mutating func findSetupProblems(_ evidence: Evidence) -> [Problem] {
        let version = evidence.picture.version
        // While many bots start, each picture has a new version. The clock may have been set back meanwhile.
        if let known = setupProblems,
            known.version == version
                || known.at <= evidence.now && evidence.age(of: known.at) < Self.setupPeriodSeconds
        {
            return known.found
        }
        let found = SetupProblems.find(evidence) + PrometheusProblems.find(evidence)
        setupProblems = (version, evidence.now, found)
        return found
    }

    private mutating func findPoolProblems(_ evidence: Evidence) -> [Problem] {
        var problems: [ApplicationID: [Problem]] = [:]
        for pool in evidence.picture.pools {
            switch evidence.findings.pools[pool.application] ?? .present {
            case .present where evidence.picture.status.hasMajority:
                // A new coordinator does not know the node of a bot that it has not heard.
                for holder in pool.holders where holder.lastBeat.milliseconds > 0 {
                    lastHomes[pool.application, default: [:]][holder.shard] = holder.home
                }
                problems[pool.application] = PoolProblems.find(
                    pool, lastHomes: lastHomes[pool.application] ?? [:], evidence)
            case .present, .former: problems[pool.application] = poolProblems[pool.application]
            case .absent: break
            }
        }
        poolProblems = problems
        return evidence.picture.pools.flatMap { problems[$0.application] ?? [] }
    }
}

extension Problem.Kind {
    /// How long it must last before it is reported. A bot that restarts needs some seconds for its shards.
    fileprivate var patienceSeconds: Double {
        switch self {
        case .botDown: 20
        case .clusterDisconnected, .shardDisconnected: 15
        case .notKnown: 60
        // A new mesh gets its level within seconds.
        case .upgrade: 5
        default: 0
        }
    }
}
