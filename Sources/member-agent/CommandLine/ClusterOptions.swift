import ArgumentParser

/// The flags of `run` for clusters and for the log.
struct ClusterOptions: ParsableArguments {
    @Option(
        help: .init(
            "Seconds between two heartbeats. [ROLLCALL_HEARTBEAT_INTERVAL, ARGUS_FLEET_HEARTBEAT_INTERVAL; default: 15]",
            valueName: "seconds"))
    var heartbeatInterval: String?

    @Option(
        help: .init(
            """
            A cluster is down after this many intervals without a heartbeat. \
            [ROLLCALL_TTL_FACTOR, ARGUS_FLEET_TTL_FACTOR; default: 3]
            """, valueName: "n"))
    var ttlFactor: String?

    @Option(
        help: .init(
            """
            Largest number of clusters; more get 403. Those that are down for an hour do not count. 0 for no limit. \
            [ROLLCALL_MAX_CLUSTERS, ARGUS_FLEET_MAX_CLUSTERS; default: 5000]
            """, valueName: "n"))
    var maxClusters: String?

    @Option(
        help: .init(
            """
            Forget a cluster that is down for this many days. Its number stays reserved. 0 to keep it for ever. \
            [ROLLCALL_RETENTION_DAYS, ARGUS_FLEET_RETENTION_DAYS; default: 30]
            """, valueName: "n"))
    var retentionDays: String?

    @Flag(
        help: """
            Accept a known identity only with the lease from its registration. \
            [ROLLCALL_REQUIRE_LEASE, ARGUS_FLEET_REQUIRE_LEASE]
            """)
    var requireLease = false

    @Option(
        help: "Prefix of metric names in snapshots. [ROLLCALL_NAMESPACE, ARGUS_NAMESPACE; default: discord]")
    var namespace: String?

    @Option(
        help: .init(
            "Format of the log on standard error: text or json. [ROLLCALL_LOG_FORMAT, ARGUS_FLEET_LOG_FORMAT; default: text]",
            valueName: "format"))
    var logFormat: String?

    @Option(
        help: .init(
            "Log level: trace, debug, info, notice, warning, error or critical. [ROLLCALL_LOG_LEVEL; default: info]",
            valueName: "level"))
    var logLevel: String?

    var values: [Setting: String] {
        var values: [Setting: String] = [:]
        values[.heartbeatInterval] = heartbeatInterval
        values[.ttlFactor] = ttlFactor
        values[.maxClusters] = maxClusters
        values[.retentionDays] = retentionDays
        if requireLease { values[.requireLease] = "true" }
        values[.namespace] = namespace
        values[.logFormat] = logFormat
        values[.logLevel] = logLevel
        return values
    }
}
