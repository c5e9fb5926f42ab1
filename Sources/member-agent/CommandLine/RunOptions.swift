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

    @Option(help: .init("Name of this node, unique in the mesh. [ROLLCALL_NAME; default: the host name]"))
    var name: String?

    @Option(
        help: .init(
            "Address to bind for UDP, and for the TCP of calls; IPv6 in brackets. [ROLLCALL_GOSSIP; default: 127.0.0.1:9189]",
            valueName: "host:port"))
    var gossip: String?

    @Option(
        help: .init(
            "Address at which other nodes reach this one. [ROLLCALL_ADVERTISE; default: the bound address]",
            valueName: "host:port"))
    var advertise: String?

    @Option(
        help: .init(
            "HTTP address to bind; port 0 picks a free port and logs it. [ROLLCALL_HTTP, ARGUS_FLEET_HOST, ARGUS_FLEET_PORT; default: 127.0.0.1:9190]",
            valueName: "host:port"))
    var http: String?

    @Option(
        help: .init(
            """
            Gossip addresses of some nodes of the mesh, the same list on all hosts. Repeat the flag, or use commas. \
            In a new mesh, the first of these hosts chooses the voters, and the others wait for it. Host names are \
            resolved again at each try. [ROLLCALL_JOIN]
            """, valueName: "host:port"))
    var join: [String] = []

    @Option(
        help: .init(
            """
            For a new mesh, instead of the first host of --join: choose the first voters, which decide numbers and \
            shards, once this many nodes have met. Set the same number on all of them. [ROLLCALL_BOOTSTRAP_EXPECT; \
            default: 1 without --join]
            """, valueName: "n"))
    var bootstrapExpect: String?

    @Option(
        help: .init(
            """
            The only mesh that a new node joins, by its lineage. Without it, the node joins the first mesh that it meets. \
            `init` sets it, and GET /v1/status shows it. [ROLLCALL_LINEAGE]
            """, valueName: "id"))
    var lineage: String?

    @Flag(
        help: "Never make this node a voter. For nodes that come and go with the load. [ROLLCALL_NO_VOTE]")
    var noVote = false

    @Option(
        help: .init(
            """
            File with the group key, the secret that all nodes of a mesh share (see `keygen`). It may hold several \
            keys, one per line: the first encrypts, all decrypt. [ROLLCALL_GROUP_KEY_FILE, or the key itself in \
            ROLLCALL_GROUP_KEY; default: gossip.key in the state directory, created if gossip binds to loopback]
            """, valueName: "path"))
    var groupKeyFile: String?

    @Option(
        help: .init(
            """
            Directory for the node's key and all that it must remember. One process at a time can use it. \
            [ROLLCALL_STATE_DIR; default: beside ARGUS_FLEET_STATE, else $XDG_STATE_HOME/rollcall, else ~/.local/state/rollcall]
            """, valueName: "path"))
    var stateDir: String?

    @Option(help: .init("Region of this node. [ROLLCALL_REGION, ARGUS_FLEET_GROUP; default: default]"))
    var region: String?

    @Option(
        help: .init(
            """
            With two regions, the one that gets the majority of the voters. Its bots outlive the loss of the other. \
            [ROLLCALL_MAIN_REGION]
            """, valueName: "region"))
    var mainRegion: String?

    @Option(
        help: .init(
            "Network between the nodes, for the timing: local, lan or wan. [ROLLCALL_PROFILE; default: lan]",
            valueName: "profile"))
    var profile: String?

    @Option(
        help: .init(
            """
            How long nodes can go back to the previous release after the last one was upgraded. \
            [ROLLCALL_ROLLBACK_WINDOW; default: 600]
            """, valueName: "seconds"))
    var rollbackWindow: String?

    @OptionGroup(title: "HTTP access")
    var access: AccessOptions

    @OptionGroup(title: "Clusters and logs")
    var clusters: ClusterOptions

    @OptionGroup(title: "Shards")
    var shards: ShardOptions

    @OptionGroup(title: "Notifications")
    var notices: NoticeOptions

    @OptionGroup(title: "Prometheus")
    var prometheus: PrometheusOptions

    /// The values of the flags that were given.
    var values: [Setting: String] {
        var values: [Setting: String] = [:]
        values[.name] = name
        values[.gossip] = gossip
        values[.advertise] = advertise
        values[.http] = http
        if !join.isEmpty { values[.join] = join.joined(separator: ",") }
        values[.bootstrapExpect] = bootstrapExpect
        values[.lineage] = lineage
        if noVote { values[.noVote] = "true" }
        values[.groupKeyFile] = groupKeyFile
        values[.stateDir] = stateDir
        values[.region] = region
        values[.mainRegion] = mainRegion
        values[.profile] = profile
        values[.rollbackWindow] = rollbackWindow
        values.merge(access.values) { $1 }
        values.merge(clusters.values) { $1 }
        values.merge(shards.values) { $1 }
        values.merge(notices.values) { $1 }
        values.merge(prometheus.values) { $1 }
        return values
    }

    var flags: RunFlags { RunFlags(config: config, envFile: envFile, values: values) }
}
