/// The instant queries of one reading, the cheapest first. Each ends in a maximum over the targets, so a bot that is scraped
/// twice counts once.
enum PrometheusQuery: CaseIterable {
    case uptime, guilds, cachedUsers, shardUp, shardLatency
    case interactions, ratelimits, appCommands, prefixCommands, errors, durationP95

    /// Two scrapes at Prometheus's default interval.
    private static let freshSeconds = 120

    /// Whether its samples are checked for freshness. Rates go on for 5 minutes after the last scrape.
    var isGauge: Bool { [.uptime, .guilds, .cachedUsers, .shardUp, .shardLatency].contains(self) }

    func text(namespace: String) -> String {
        func fresh(_ name: String) -> String {
            "(\(namespace)_\(name) and time() - timestamp(\(namespace)_\(name)) < \(Self.freshSeconds))"
        }
        func total(_ function: String, _ name: String) -> String {
            "max by (cluster) (sum without (type, status, command, error_type) (\(function)(\(namespace)_\(name)[5m])))"
        }
        // Argus gives its shard metrics no `cluster`. Unless the scrape adds one, the target's uptime tells it.
        func byShard(_ name: String) -> String {
            """
            max by (cluster, shard) (\(fresh(name + #"{cluster!=""}"#)) or \(fresh(name + #"{cluster=""}"#)) \
            + on (job, instance) group_left (cluster) 0 * bottomk by (job, instance) (1, \(namespace)_uptime_seconds))
            """
        }
        return switch self {
        case .uptime: "max by (cluster) \(fresh("uptime_seconds"))"
        case .guilds: "max by (cluster) \(fresh("guilds"))"
        case .cachedUsers: "max by (cluster) \(fresh("cached_users"))"
        case .shardUp: byShard("shard_up")
        case .shardLatency: byShard("shard_latency_seconds")
        case .interactions: total("rate", "interactions_total")
        case .ratelimits: total("rate", "ratelimits_total")
        case .appCommands: total("increase", "app_commands_total")
        case .prefixCommands: total("increase", "commands_total")
        case .errors: total("increase", "command_errors_total")
        // Doubling all buckets does not change a quantile.
        case .durationP95:
            "histogram_quantile(0.95, sum by (cluster, le) (rate(\(namespace)_app_command_duration_seconds_bucket[5m])))"
        }
    }
}
