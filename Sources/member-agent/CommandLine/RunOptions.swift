import AgentSettings
import ArgumentParser

/// The flags of `run`, as text. `RunSettings` checks them together with the environment and the
/// configuration file.
struct RunOptions: ParsableArguments {
    @Option(
        help: .init(
            "JSON file with settings. Keys are the flags below in snake_case, such as log_level. [ROLLCALL_CONFIG]",
            valueName: "path"))
    var config: String?

    @Option(
        help: .init(
            """
            File with NAME=VALUE lines, such as the .env of Argus or shardman. The environment overrides it. \
            [ROLLCALL_ENV_FILE, ARGUS_FLEET_ENV_FILE]
            """, valueName: "path"))
    var envFile: String?

    @OptionGroup var node: SettingFlags<Node>
    @OptionGroup(title: "HTTP access") var access: SettingFlags<Access>
    @OptionGroup(title: "Clusters and logs") var clusters: SettingFlags<Clusters>
    @OptionGroup(title: "Shards") var shards: SettingFlags<Shards>
    @OptionGroup(title: "Notifications") var webhooks: SettingFlags<Webhooks>
    @OptionGroup(title: "Prometheus") var prometheus: SettingFlags<Prometheus>

    enum Node: FlagGroup { static let section = Setting.Section.node }
    enum Access: FlagGroup { static let section = Setting.Section.access }
    enum Clusters: FlagGroup { static let section = Setting.Section.clusters }
    enum Shards: FlagGroup { static let section = Setting.Section.shards }
    enum Webhooks: FlagGroup { static let section = Setting.Section.webhooks }
    enum Prometheus: FlagGroup { static let section = Setting.Section.prometheus }

    /// The values of the flags that were given.
    var values: [Setting: String] {
        [access.values, clusters.values, shards.values, webhooks.values, prometheus.values]
            .reduce(node.values) { $0.merging($1) { first, _ in first } }
    }

    var flags: RunFlags { RunFlags(config: config, envFile: envFile, values: values) }
}
