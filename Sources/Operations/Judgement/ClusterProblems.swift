import GossipCore
import Membership

/// Clusters that send no heartbeats, wait for a number, are not connected to Discord, or are two bots.
enum ClusterProblems {
    /// How long a cluster may wait for its number before that is reported.
    private static let patienceSeconds = 15.0

    static func find(_ evidence: Evidence) -> [Problem] {
        silent(evidence) + pending(evidence) + disconnected(evidence) + shared(evidence)
    }

    private static func silent(_ evidence: Evidence) -> [Problem] {
        let seconds = Int(evidence.settings.timeToLive.seconds)
        return Evidence.byFleet(evidence.silent).map { clusters in
            let unheard: Phrase =
                clusters.count == 1
                ? "\(evidence.name(of: clusters[0].home)) got no heartbeat" : "Their nodes got no heartbeats"
            return Problem(
                .clusterDown, clusters[0].fleet, .down, since: clusters.map(\.since).min(),
                Evidence.areDown(clusters),
                why: "\(unheard) for \(seconds) s.",
                remedy: """
                    Look at the bot's log, and restart it. With its next heartbeat it is up, with the same number. If it is gone \
                    for good: \(command: Phrase.command("forget-cluster", clusters.map(\.identity)))
                    """
            )
        }
    }

    private static func pending(_ evidence: Evidence) -> [Problem] {
        // Any other reason is a problem of its own.
        guard evidence.picture.status.pendingReason == .deciding else { return [] }
        let late = evidence.pending.filter { evidence.age(of: $0.since) >= patienceSeconds }
        return Evidence.byFleet(late).map { clusters in
            Problem(
                .clusterPending, clusters[0].fleet, .warning, since: clusters.map(\.since).min(),
                "\(Evidence.named(clusters)) \(clusters.count == 1 ? "waits" : "wait") for a number",
                why: "The voters have not decided it yet.",
                remedy: "The bot works without it. If this lasts, check the load of the voters.")
        }
    }

    private static func disconnected(_ evidence: Evidence) -> [Problem] {
        Evidence.byFleet(evidence.partlyConnected).map { clusters in
            let shards = clusters.flatMap(\.shards)
            let missing = shards.count { !$0.isUp }
            return Problem(
                .clusterDisconnected, clusters[0].fleet, .warning,
                "\(missing) of \(.count(shards.count, "shard", "shards")) of \(Evidence.named(clusters)) \(missing == 1 ? "is" : "are") not connected",
                why: "The bot reports this.",
                remedy: "Its library connects again by itself. If this lasts, look at the bot's log.")
        }
    }

    private static func shared(_ evidence: Evidence) -> [Problem] {
        evidence.shared.map { cluster in
            Problem(
                .sharedIdentity, cluster.identity, .warning,
                "Two bots use the identity of \(cluster: cluster)",
                why:
                    "Both send heartbeats as \(cluster.identity). Its metrics are those of one or the other.",
                remedy: "Give each bot an identity of its own (ARGUS_CLUSTER_ID), and restart it.")
        }
    }
}
