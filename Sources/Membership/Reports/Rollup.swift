/// The metrics of several clusters as one: sums, maxima, and the error rate of all their commands. Clusters
/// that are down are not added. Sums stay finite: two clusters with 1e308 guilds are as many as a double can
/// say.
///
/// Add clusters in one order everywhere, because sums of doubles depend on it.
package struct Rollup: Hashable, Sendable {
    private var sum = Metrics()
    private var errors: Double = 0
    private var commands: Double = 0
    /// Maxima are of the clusters' values, also where all are below zero.
    private(set) var isEmpty = true

    package init() {}

    package mutating func add(_ report: ClusterReport) {
        add(
            report.metrics, commandErrors: report.commandErrors, commands: report.commands
        )
    }

    /// Adds all that was added to another one.
    package mutating func add(_ other: Rollup) {
        if other.isEmpty { return }
        add(other.sum, commandErrors: other.errors, commands: other.commands)
    }

    mutating func add(_ metrics: Metrics, commandErrors: Double, commands: Double) {
        sum.shardsUp = (sum.shardsUp + metrics.shardsUp).clamped
        sum.guilds = (sum.guilds + metrics.guilds).clamped
        sum.cachedUsers = (sum.cachedUsers + metrics.cachedUsers).clamped
        sum.interactionsRate = (sum.interactionsRate + metrics.interactionsRate).clamped
        sum.ratelimitsRate = (sum.ratelimitsRate + metrics.ratelimitsRate).clamped
        sum.latencySeconds = larger(sum.latencySeconds, metrics.latencySeconds)
        sum.durationP95Seconds = larger(sum.durationP95Seconds, metrics.durationP95Seconds)
        sum.uptimeSeconds = larger(sum.uptimeSeconds, metrics.uptimeSeconds)
        errors = (errors + commandErrors).clamped
        self.commands = (self.commands + commands).clamped
        isEmpty = false
    }

    /// Of what was added; all zero without any.
    package var metrics: Metrics {
        var metrics = sum
        metrics.errorRate = .errorRate(errors: errors, commands: commands)
        return metrics
    }

    private func larger(_ former: Double, _ value: Double) -> Double {
        isEmpty ? value : max(former, value)
    }
}
