import GossipCore
import Membership
import Sharding

/// The answer to the first question of an operator: is my bot up?
enum Headline {
    typealias Answer = (bots: Judgement.Bots, text: Phrase)

    /// - Parameters:
    ///   - isStarting: whether shards have been without a bot for less than 13 s.
    ///   - former: the last answer, if it may be repeated while the coordinator changes.
    static func of(_ evidence: Evidence, _ problems: [Problem], isStarting: Bool, former: Answer?) -> Answer {
        let (status, findings) = (evidence.picture.status, evidence.findings)
        let startedAgo = evidence.age(of: status.startedAt)
        if !status.isSynchronised, !findings.wasSynchronised, startedAgo < 10 { return justStarted }
        // Without a majority, no coordinator knows which bots run.
        if let problem = problems.first(where: { $0.severity == .down && stopsBots($0, status) }) {
            let mayRun = evidence.settings.shardTerms.runsWithoutMajority || evidence.clustersRunOn
            return (mayRun ? .unknown : .down, problem.what)
        }
        if !status.isSynchronised, !status.hasMajority || findings.lacksShards {
            guard findings.wasSynchronised else { return startedAgo < 60 ? justStarted : alone }
            // The node still knows every cluster, and which of them it hears. Only a coordinator knows shards.
            let hasShards =
                !evidence.usedPools.isEmpty
                || evidence.settings.applications.contains { $0.shards != nil || $0.hasToken }
            return hasShards || evidence.picture.fleets.isEmpty ? alone : clusters(evidence, problems)
        }
        let pools = evidence.usedPools
        if !findings.knowsShards { return former ?? noNews }
        if evidence.isHandover, let former { return former }
        return pools.isEmpty
            ? clusters(evidence, problems) : shards(pools, evidence, problems, isStarting: isStarting)
    }

    /// - Parameter answer: for the bots that are not stopped.
    static func addingStops(to answer: Answer, _ evidence: Evidence) -> Answer {
        let sentences = (evidence.isAllStopped ? [] : [answer.text]) + evidence.stoppedBots.map(\.headline)
        return (
            evidence.isAllStopped ? .unknown : answer.bots,
            sentences.dropFirst().reduce(sentences[0]) { "\($0). \($1)" }
        )
    }

    private static let justStarted: Answer = (
        .unknown, "Not known yet: this node has just started, and has not heard from the others"
    )

    private static let alone: Answer = (.unknown, "Not known: this node reaches no other node")

    private static let noNews: Answer = (.unknown, "Not known: this node does not hear which shards run")

    private static func stopsBots(_ problem: Problem, _ status: FleetPicture.Status) -> Bool {
        switch problem.kind {
        case .noMajority: true
        case .quarrel: status.voting.quarrel?.yielding == status.voting.lineage
        default: false
        }
    }

    private static func shards(
        _ pools: [ShardPool], _ evidence: Evidence, _ problems: [Problem], isStarting: Bool
    ) -> Answer {
        let tally = evidence.tally(pools.filter { $0.resize == nil })
        let (running, total) = (tally.running, tally.total)
        let share: Phrase =
            "\(running) of \(.count(total, "shard", "shards")) \(running == 1 || total == 1 ? "runs" : "run")"
        let isFailing = problems.contains {
            $0.severity == .down
                && ([.shardDisconnected, .shardStarting, .crashLoop, .identifies].contains($0.kind)
                    || ($0.kind == .botDown || !$0.explains.isEmpty) && tally.unheard == 0)
        }
        if running == total, let pool = pools.first(where: { $0.resize != nil }), let resize = pool.resize {
            let subject: Phrase = pools.count == 1 ? "The bot" : "The pool of \(pool.name)"
            return (
                problems.contains { $0.severity == .down } ? .down : .unknown,
                """
                \(subject) is changing from \(resize.formerShards) to \(pool.size?.shards ?? 0) shards: \
                \(resize.movedShards) moved
                """
            )
        }
        let one = evidence.stoppedBots.isEmpty ? "The bot" : "The bot\(PoolProblems.suffix(pools[0]))"
        let (subject, verb) = pools.count == 1 ? (one, "is") : ("The bots", "are")
        let silent = evidence.silent.count
        func answer(_ bots: Judgement.Bots, _ state: Phrase) -> Answer {
            guard silent > 0 else { return (bots, "\(subject) \(state)") }
            let clusters = Phrase.count(silent, "cluster is", "clusters are")
            return (.down, "\(subject) \(state), \(bots == .up ? "but" : "and") \(clusters) down")
        }
        if running == total, tally.held > 0 {
            // Without `Rollcall-Cluster`, a snapshot cannot be matched to a lease.
            if !evidence.partlyConnected.isEmpty { return disconnectedClusters(evidence, problems) }
            let shards: Phrase = total == 1 ? "its only shard" : "all \(total) shards"
            let unknown: Phrase =
                tally.held == total
                ? "no connection is reported" : "\(total - tally.held) known to be connected"
            return answer(.unknown, "\(pools.count == 1 ? "has" : "have") \(shards) held; \(unknown)")
        }
        if running == total {
            return answer(
                .up, "\(verb) up: \(total == 1 ? "its only shard runs" : "all \(total) shards run")")
        }
        if !isFailing, tally.unheard > 0, running + tally.starting + tally.unheard == total {
            if total == 1 { return answer(.unknown, "may be down: its only shard is not heard") }
            let are = tally.unheard == 1 ? "is" : "are"
            return answer(
                .unknown,
                running == 0
                    ? "may be down: none of the \(total) shards is heard"
                    : "may be partly down: \(share), and \(tally.unheard) \(are) not heard"
            )
        }
        let isCalm = isStarting && problems.allSatisfy { $0.severity < .down }
        if isCalm || !isFailing && running + tally.starting == total {
            let activity = tally.disconnected > 0 ? "reconnecting" : "starting"
            return answer(
                .unknown, "\(verb) \(activity): \(share)")
        }
        if running > 0 { return answer(.down, "\(verb) partly down: \(share)") }
        return answer(
            .down,
            "\(verb) down: \(total == 1 ? "its only shard does not run" : "none of the \(total) shards runs")"
        )
    }

    private static func disconnectedClusters(_ evidence: Evidence, _ problems: [Problem]) -> Answer {
        let clusters = Phrase.count(evidence.partlyConnected.count, "cluster has", "clusters have")
        return (
            problems.contains { $0.kind == .clusterDisconnected } ? .down : .unknown,
            "\(clusters) shards that are not connected to Discord"
        )
    }

    /// The answer for bots that take no shards from here.
    private static func clusters(_ evidence: Evidence, _ problems: [Problem]) -> Answer {
        let total = evidence.picture.fleets.reduce(0) { $0 + $1.clusters.count { !$0.isRetired } }
        guard total > 0 else {
            guard evidence.picture.fleets.isEmpty else { return (.unknown, "All clusters are retired") }
            return evidence.picture.status.hasMajority ? (.none, "No bot has connected yet") : noNews
        }
        // News of a cluster can come before that of its pool.
        if evidence.blocks.contains(where: { !$0.isUp }) { return (.unknown, "The bot is starting") }
        let down = evidence.silent.count
        let unheard = evidence.orphans.values.reduce(0) { $0 + $1.count }
        if down + unheard == 0 {
            if !evidence.partlyConnected.isEmpty { return disconnectedClusters(evidence, problems) }
            let unknown = evidence.unheardCount
            guard unknown > 0 else {
                return (.up, total == 1 ? "The only cluster is up" : "All \(total) clusters are up")
            }
            return (
                .unknown,
                """
                Not known yet: after a restart, \(unknown) of \(.count(total, "cluster", "clusters")) \
                \(unknown == 1 ? "has" : "have") not been heard
                """
            )
        }
        if down == 0 {
            let are = unheard == 1 ? "is" : "are"
            return (
                .unknown,
                total == 1
                    ? "The only cluster is not heard"
                    : unheard == total
                        ? "None of the \(total) clusters is heard"
                        : "\(unheard) of \(total) clusters \(are) not heard"
            )
        }
        let more: Phrase = unheard > 0 ? ", and \(unheard) \(unheard == 1 ? "is" : "are") not heard" : ""
        if down == total {
            return (.down, total == 1 ? "The only cluster is down" : "All \(total) clusters are down")
        }
        return (.down, "\(down) of \(total) clusters \(down == 1 ? "is" : "are") down\(more)")
    }
}
