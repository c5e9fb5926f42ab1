import GossipCore
import Membership
import Sharding

/// Says what `--without-majority witness` costs: clusters may run twice, and the leader's jobs wait (docs/reference/problems.md).
enum WitnessPrice {
    /// It is only a notice, because a bot with slash commands looks the same until its first interaction.
    static func missingSigns(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        guard applies(to: pool, evidence),
            evidence.picture.members.count(where: { $0.record.state != .forgotten }) > 1,
            pool.holders.count == pool.size?.shards,
            pool.holders.allSatisfy({ $0.isRunning && $0.report.load?.seesNoSigns == true })
        else { return nil }
        return Problem(
            .noSigns, pool.name, .notice,
            "The bot\(PoolProblems.suffix(pool)) may run twice for as long as a host is cut off",
            why: """
                It lacks the intent GUILD_MESSAGES, and has had no interaction through the gateway since it started. \
                A cut-off host needs one of these to see that another has taken over.
                """,
            remedy: """
                If the bot gets slash commands through the gateway, the first one ends this notice. Otherwise add the \
                intent, or set \(command: "--without-majority stop") on all nodes.
                """)
    }

    /// Further sentences for a node whose clusters run on without a majority.
    static func withoutMajority(_ evidence: Evidence) -> Phrase {
        let (own, living) = (evidence.picture.status.own.id, Set(evidence.living.map(\.id)))
        // Only its own node hears whether a cluster without a lease has given way.
        let running = evidence.blocks.filter { $0.home == own ? $0.isUp : living.contains($0.home) }
        let jobs: Phrase = " The leader's jobs wait until shard 0 runs on a host with a majority."
        return running.isEmpty
            ? jobs : " If the other hosts have a majority, \(names(running)) may run twice.\(jobs)"
    }

    /// Further sentences for a node that has a majority, and misses these hosts.
    static func ofLosing(_ hosts: [NodeID], _ evidence: Evidence) -> Phrase {
        let pools = hosts.isEmpty ? [] : evidence.picture.pools.filter { applies(to: $0, evidence) }
        guard !pools.isEmpty else { return "" }
        let lost = pools.flatMap { pool in
            evidence.clusters(of: pool).filter {
                evidence.watches[pool.application]?.clusters.lostHomes(of: $0).isDisjoint(with: hosts)
                    == false
            }
        }
        // A node that did not watch the failover cannot name them.
        let clusters: Phrase = lost.isEmpty ? "any cluster that ran there" : names(lost)
        let hasLeaders = pools.allSatisfy {
            $0.holder(of: 0).map { $0.isRunning && !evidence.isLost($0) } == true
        }
        let jobs = hasLeaders ? "run only on this side" : "wait until shard 0 runs on this side"
        let subject = hosts.count == 1 ? "it is" : "they are"
        return """
             If \(subject) only cut off, \(clusters) may run twice until the old process sees its successor answer. \
            The leader's jobs \(jobs).
            """
    }

    private static func applies(to pool: ShardPool, _ evidence: Evidence) -> Bool {
        guard evidence.settings.shardTerms.asksWitness, evidence.picture.meshLevel >= Feature.signs.level
        else { return false }
        let clusters = evidence.clusters(of: pool)
        return !clusters.isEmpty && clusters.allSatisfy { $0.block?.adapter == .withSigns }
    }

    private static func names(_ clusters: [FleetPicture.Cluster]) -> Phrase {
        .list(clusters.map { "\(cluster: $0)" }, shown: 8)
    }
}
