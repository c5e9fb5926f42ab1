package import AgentSettings

/// The instant queries of one reading, the cheapest first. Each ends in a maximum over the targets, so a bot that is scraped
/// twice counts once.
package enum PrometheusQuery: CaseIterable {
    case uptime, guilds, cachedUsers, shardUp, shardLatency
    case interactions, ratelimits, appCommands, prefixCommands, errors, durationP95

    /// Two scrapes at Prometheus's default interval.
    private static let freshSeconds = 120

    /// Whether its samples are checked for freshness. Rates go on for 5 minutes after the last scrape.
    var isGauge: Bool { [.uptime, .guilds, .cachedUsers, .shardUp, .shardLatency].contains(self) }

    /// The label of rows that carry something else than the query's metric. Its value is a `Fact`.
    static let factLabel = "rollcall_fact"

    enum Fact: String {
        /// Seconds since the cluster's last scrape.
        case age
        /// The series of the cluster come from different processes.
        case ambiguous
    }

    /// Two scrapes of one process give it the same start, apart from the time that a scrape takes.
    private static let startSpreadSeconds = 5
    /// They also count about as many guilds.
    private static let guildsRatio = 1.1

    package func text(_ series: PrometheusSeries) -> String {
        let label = series.clusterLabel
        func fresh(_ name: String, _ matcher: String? = nil) -> String {
            let selected = series.select(name, matcher)
            return "(\(selected) and time() - timestamp(\(selected)) < \(Self.freshSeconds))"
        }
        func highest(_ vector: String) -> String { "max by (\(label)) (\(vector))" }
        func lowest(_ vector: String) -> String { "min by (\(label)) (\(vector))" }
        func fact(_ fact: Fact, _ vector: String) -> String {
            #" or label_replace(\#(vector), "\#(Self.factLabel)", "\#(fact.rawValue)", "\#(Self.factLabel)", "")"#
        }
        func total(_ function: String, _ name: String) -> String {
            highest(
                "sum without (type, status, command, error_type) (\(function)(\(series.select(name))[5m]))")
        }
        // Argus gives its shard metrics no `cluster`. Unless the scrape adds one, the target's uptime tells it.
        func byShard(_ name: String) -> String {
            let labelled = fresh(name, label + #"!="""#)
            guard label != "job", label != "instance" else { return "max by (\(label), shard) \(labelled)" }
            return """
                max by (\(label), shard) (\(labelled) or \(fresh(name, label + #"="""#)) + on (job, instance) \
                group_left (\(label)) 0 * bottomk by (job, instance) (1, \(series.select("uptime_seconds"))))
                """
        }
        switch self {
        case .uptime:
            let (uptime, scrapedAt) = (
                fresh("uptime_seconds"), "timestamp(\(series.select("uptime_seconds")))"
            )
            let start = "\(scrapedAt) - \(uptime)"
            return highest(uptime) + fact(.age, "time() - \(highest(scrapedAt))")
                + fact(.ambiguous, "\(highest(start)) - \(lowest(start)) > \(Self.startSpreadSeconds)")
        case .guilds:
            let guilds = fresh("guilds")
            return highest(guilds)
                + fact(.ambiguous, "\(highest(guilds)) > \(Self.guildsRatio) * \(lowest(guilds))")
        case .cachedUsers: return highest(fresh("cached_users"))
        case .shardUp: return byShard("shard_up")
        case .shardLatency: return byShard("shard_latency_seconds")
        case .interactions: return total("rate", "interactions_total")
        case .ratelimits: return total("rate", "ratelimits_total")
        case .appCommands: return total("increase", "app_commands_total")
        case .prefixCommands: return total("increase", "commands_total")
        case .errors: return total("increase", "command_errors_total")
        // Doubling all buckets does not change a quantile.
        case .durationP95:
            let buckets = series.select("app_command_duration_seconds_bucket")
            return "histogram_quantile(0.95, sum by (\(label), le) (rate(\(buckets)[5m])))"
        }
    }
}
