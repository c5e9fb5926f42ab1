import ArgumentParser

/// The flags of `run` for shard pools: secrets, sizes and lease times.
struct ShardOptions: ParsableArguments {
    @Option(
        help: .init(
            """
            Secret that bots send to get a shard; during a rotation several, separated by commas. Flags are visible in \
            the process list: prefer the variable or the file. [ROLLCALL_SHARD_SECRET, SECRET_KEY; default: the token]
            """, valueName: "secret"))
    var shardSecret: String?

    @Option(
        help: .init(
            "File with the shard secret. [ROLLCALL_SHARD_SECRET_FILE, SECRET_KEY_FILE]", valueName: "path"))
    var shardSecretFile: String?

    @Option(
        help: .init(
            """
            Another Discord application with its own shard pool, and the secret of its bots. For several, repeat the \
            flag or use commas. Set the same on all nodes. [ROLLCALL_APPLICATIONS]
            """, valueName: "name=secret"))
    var application: [String] = []

    @Option(
        help: .init(
            "File with such applications, one NAME=SECRET per line. [ROLLCALL_APPLICATIONS_FILE]",
            valueName: "path"))
    var applicationsFile: String?

    @Option(
        help: .init(
            """
            How long a bot may keep running a shard after its last accepted beat. Set the same on all nodes. \
            [ROLLCALL_MAX_SECONDS, MAX_SECONDS; default: 60]
            """, valueName: "seconds"))
    var maxSeconds: String?

    @Option(
        help: .init(
            """
            Wait after the end of a session before another bot can get its shard. Set the same on all nodes. \
            [ROLLCALL_LEASE_GRACE; default: 10]
            """, valueName: "seconds"))
    var leaseGrace: String?

    @Option(
        help: .init(
            """
            What bots do while no majority of the voters is in reach: "stop", or "run" on at the risk that two run one \
            shard. Set the same on all nodes. [ROLLCALL_WITHOUT_MAJORITY; default: stop]
            """, valueName: "choice"))
    var withoutMajority: String?

    @Option(
        help: .init(
            """
            Number of shards in the pool; NAME=N for another application. \
            [ROLLCALL_MAX_SHARDS, MAX_SHARDS; default: what Discord says]
            """, valueName: "n"))
    var maxShards: [String] = []

    @Option(
        help: .init(
            """
            Number of shards that may identify at the same time; NAME=N for another application. \
            [ROLLCALL_MAX_CONCURRENCY; default: what Discord says, else 1]
            """, valueName: "n"))
    var maxConcurrency: [String] = []

    @Option(
        help: .init(
            """
            Let the pool grow by itself when Discord recommends more shards, a shard is over 80 % full, or the event \
            loops of the bots are slow. It grows to a multiple of its size, and never beyond this number of shards; NAME=N for \
            another application. [ROLLCALL_GROW_TO; default: only `resize` changes it]
            """, valueName: "n"))
    var growTo: [String] = []

    @Option(
        help: .init(
            "When pools may grow by themselves, as hours by UTC: 22-4 is from 22:00 until 4:00. [ROLLCALL_GROW_HOURS; default: always]",
            valueName: "hours"))
    var growHours: String?

    @Option(
        help: .init(
            """
            Move a shard to a spare when its bot has been disconnected or hung for this long. 0 for never. \
            [ROLLCALL_MOVE_AFTER; default: 30]
            """, valueName: "seconds"))
    var moveAfter: String?

    @Option(
        help: .init(
            """
            standard or fast. With fast, bots that ask for it get leases of 10 seconds, so a spare replaces a dead host \
            within 20 seconds. [ROLLCALL_FAILOVER; default: standard]
            """, valueName: "mode"))
    var failover: String?

    @Option(
        help: .init(
            """
            Unix socket by which the node learns at once that a bot has died. Only needed if bots have another network \
            namespace: mount its directory at the same path there. [ROLLCALL_LIFELINE_SOCKET; default: an abstract socket]
            """, valueName: "path"))
    var lifelineSocket: String?

    @Option(
        help: .init(
            """
            Discord's daily limit of identifies, if no node has the bot token; NAME=N for another application. \
            [ROLLCALL_IDENTIFIES_PER_DAY; default: 1000, more for large pools]
            """, valueName: "n"))
    var identifiesPerDay: [String] = []

    @Flag(help: "Require a shard secret for /status too. [ROLLCALL_PROTECT_STATUS]")
    var protectStatus = false

    @Option(
        help: .init(
            """
            File with the bot token. A node uses it to ask Discord for the number of shards and the identify limits. \
            [ROLLCALL_BOT_TOKEN_FILE, BOT_TOKEN_FILE, or the token itself in ROLLCALL_BOT_TOKEN, BOT_TOKEN; for \
            another application BOT_TOKEN_NAME or BOT_TOKEN_NAME_FILE]
            """, valueName: "path"))
    var botTokenFile: String?

    @Option(
        name: .customLong("discord-url"),
        help: .init(
            "URL of Discord's API, or of a proxy. [ROLLCALL_DISCORD_URL; default: https://discord.com/api/v10]",
            valueName: "url"))
    var discordURL: String?

    var values: [Setting: String] {
        var values: [Setting: String] = [:]
        values[.shardSecret] = shardSecret
        values[.shardSecretFile] = shardSecretFile
        if !application.isEmpty { values[.applications] = application.joined(separator: ",") }
        values[.applicationsFile] = applicationsFile
        values[.maxSeconds] = maxSeconds
        values[.leaseGrace] = leaseGrace
        values[.withoutMajority] = withoutMajority
        if !maxShards.isEmpty { values[.maxShards] = maxShards.joined(separator: ",") }
        if !maxConcurrency.isEmpty { values[.maxConcurrency] = maxConcurrency.joined(separator: ",") }
        if !growTo.isEmpty { values[.growTo] = growTo.joined(separator: ",") }
        values[.failover] = failover
        values[.lifelineSocket] = lifelineSocket
        values[.growHours] = growHours
        values[.moveAfter] = moveAfter
        if !identifiesPerDay.isEmpty { values[.identifiesPerDay] = identifiesPerDay.joined(separator: ",") }
        if protectStatus { values[.protectStatus] = "true" }
        values[.botTokenFile] = botTokenFile
        values[.discordURL] = discordURL
        return values
    }
}
