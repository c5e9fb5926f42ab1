package import GossipCore

/// Makes the reports of a cluster from its digests, at its home.
///
/// A digest counts what the bot did since it started. A report tells what it did in the last 5 minutes: the
/// difference to the counts of then. A node that has heard the bot for a shorter time begins with the first
/// digest that it got. If it has only one, errors and durations are those since the bot's start.
///
/// A counter or an uptime that fell means that the bot restarted, and all begins anew.
package struct RateMeter: Hashable, Sendable {
    package static let window = Instant.Span.seconds(300)
    /// A rate needs this much time: a few events in some milliseconds would read as thousands a second.
    package static let timeMin = Instant.Span.seconds(1)
    /// What is kept is at least this far apart, so there are at most 14 counts.
    static let stepMin = Instant.Span.seconds(25)

    private struct Counts: Hashable {
        var at: Instant
        var digest: SnapshotDigest

        func isRestart(after former: Counts) -> Bool {
            digest.interactionsTotal < former.digest.interactionsTotal
                || digest.ratelimitsTotal < former.digest.ratelimitsTotal
                || digest.commandErrorsTotal < former.digest.commandErrorsTotal
                || digest.commandsTotal < former.digest.commandsTotal
                || digest.uptimeSeconds < former.digest.uptimeSeconds
                || isOlderProcess(than: former)
        }

        /// The process that takes a cluster back from a canary brings the counts of its whole life.
        private func isOlderProcess(than former: Counts) -> Bool {
            digest.isHosted
                && digest.uptimeSeconds - former.digest.uptimeSeconds > (at - former.at).seconds + 10
        }
    }

    /// Of this boot, the newest last. Only the first one is older than the window.
    private var counts: [Counts] = []

    package init() {}

    /// Whether it has heard this process for too short a time to know its rates. An adapter counts every 5 s.
    var isWarmingUp: Bool { counts.last.map { $0.at - counts[0].at < .seconds(10) } ?? true }

    /// - Parameters:
    ///   - digest: the newest of the cluster.
    ///   - now: when it came.
    package mutating func report(
        of digest: SnapshotDigest, at now: Instant, lastSeen: WallTime
    ) -> ClusterReport {
        let first = keep(digest, at: now)
        let isYoung = 0 < digest.uptimeSeconds && digest.uptimeSeconds <= Self.window.seconds
        let former = counts.count == 1 || isYoung ? SnapshotDigest() : first.digest
        let seconds = now >= first.at && now - first.at >= Self.timeMin ? (now - first.at).seconds : .infinity
        var metrics = Metrics()
        metrics.latencySeconds = digest.latencySeconds
        metrics.shardsUp = digest.shardsUp
        metrics.guilds = digest.guilds
        metrics.cachedUsers = digest.cachedUsers
        metrics.uptimeSeconds = digest.uptimeSeconds
        metrics.interactionsRate =
            ((digest.interactionsTotal - first.digest.interactionsTotal) / seconds).clamped
        metrics.ratelimitsRate = ((digest.ratelimitsTotal - first.digest.ratelimitsTotal) / seconds).clamped
        metrics.durationP95Seconds = digest.durations.since(former.durations).quantile(0.95)
        var report = ClusterReport(
            metrics: metrics, commandErrors: (digest.commandErrorsTotal - former.commandErrorsTotal).clamped,
            commands: (digest.commandsTotal - former.commandsTotal).clamped, shards: digest.shards,
            lastSeen: lastSeen)
        report.sources.unreported = digest.unreported.subtracting(
            metrics.durationP95Seconds == 0 ? [] : .durationP95)
        return report
    }

    /// - Returns: the counts that the next report begins with.
    private mutating func keep(_ digest: SnapshotDigest, at now: Instant) -> Counts {
        var new = Counts(at: now, digest: digest)
        new.digest.shards = []
        if let last = counts.last, new.isRestart(after: last) { counts = [] }
        if let last = counts.last, let former = counts.dropLast().last, last.at - former.at < Self.stepMin {
            counts.removeLast()
        }
        counts.append(new)
        while counts.count > 1, now >= counts[1].at, now - counts[1].at >= Self.window {
            counts.removeFirst()
        }
        return counts[0]
    }
}
