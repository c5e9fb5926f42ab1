import AgentClient
import AgentSettings
import Console
import GossipCore
package import GossipRuntime
import Membership
package import ShardRunner
import Sharding

/// What `exec` runs, and how.
package struct ProgramPlan: ExecPlan {
    package var source: ProgramSource
    package var runner: Runner.Settings
    /// nil for one program that shares the output of `exec`.
    package var limit: HostShare.Limit?
    package var check: HealthCheck.Target?
    package var instance: String?
    package var environment: [String: String]
    package var sidecar: Sidecar
    package var client: ShardClient
    /// Discord's global limit, if it is to be shared.
    package var restLimit: Int?
    /// Whether the program gets DISCORD_TOKEN without quotes and `Bot `. Some libraries without an adapter need the prefix.
    package var cleansToken = false
    /// How many processes fit the limit of open files.
    package var filesAllow = Int.max
    package var onReadiness: (@Sendable (HostReadiness) -> Void)?

    package init(
        source: ProgramSource, runner: Runner.Settings, limit: HostShare.Limit? = nil,
        check: HealthCheck.Target? = nil, instance: String? = nil, environment: [String: String],
        sidecar: Sidecar, client: ShardClient, restLimit: Int? = nil,
        filesAllow: Int = .max
    ) {
        self.source = source
        self.runner = runner
        self.limit = limit
        self.check = check
        self.instance = instance
        self.environment = environment
        self.sidecar = sidecar
        self.client = client
        self.restLimit = restLimit
        self.filesAllow = filesAllow
    }

    /// The identity that the environment has for Argus.
    package var argusIdentity: String? {
        ["ARGUS_FLEET_ID", "ARGUS_CLUSTER_ID"].lazy.compactMap { environment[$0] }
            .first { !$0.isEmpty && $0 == TerminalText.printable($0) }
    }

    package var node: any NodeLink { client }

    private var givenName: String? { limit == nil ? argusIdentity ?? instance : instance ?? argusIdentity }
    private var baseName: String {
        TerminalText.printable(givenName ?? RunSettings.Host.current(environment: environment).name)
    }

    package func name(after former: ProcessName?) -> ProcessName {
        if limit == nil, givenName != nil { return ProcessName(exactly: baseName) }
        return ProcessName(
            after: baseName, from: former.map { $0.index + 1 } ?? 0, at: "\(client.nodes[0].endpoint)")
    }

    package func settings(firstName: ProcessName) -> Host.Settings {
        var settings = Host.Settings(runner, limit: limit, name: limit == nil ? firstName.text : baseName)
        (settings.instance, settings.restLimit, settings.isNameShared) = (
            instance, restLimit, argusIdentity != nil
        )
        settings.fleet = environment["ARGUS_FLEET_GROUP"].flatMap { $0.isEmpty ? nil : $0 }
        settings.learnsNodes = client.nodes.count == 1
        (settings.boot, settings.hardware) = (ThisHost.boot, ThisHost.hardware)
        settings.bot = bot
        (settings.filesAllow, settings.isProbed) = (filesAllow, onReadiness != nil)
        return settings
    }

    private var bot: UInt64 { DiscordToken(in: environment)?.bot ?? 0 }

    /// Its name keeps other bots and copies of this host from using it.
    package var holdingsPath: String? {
        let given = environment["STATE_DIRECTORY"]?.split(separator: ":").first.map(String.init)
        let key = "\(baseName)/\(ThisHost.hardware)/\(client.nodes[0].endpoint)/\(bot)/\(runner.shardsMax)"
        return
            (given ?? RunSettings.Host.current(environment: environment).stateDirectory.map { $0 + "-exec" })
            .map { $0 + "/clusters-" + String(Shards.hash(key), radix: 36) }
    }

    package var installedVersion: String {
        let program = source.preview
        return ProgramVersion.label(program.environment, directory: program.directory ?? ".")
    }

    package func releaseMemory() { UnusedCode.release() }

    package func program(for launch: Host.Launch, named name: ProcessName) throws(Failure) -> ProgramSpec {
        var program = try source.program(isStandby: launch.grants.contains(where: \.isStandby))
        if cleansToken, let token = DiscordToken(program.environment["DISCORD_TOKEN"] ?? "") {
            program.environment["DISCORD_TOKEN"] = token.secret.text
        }
        let token = DiscordToken(in: program.environment)
        program.bot = token?.bot ?? 0
        program.version = ProgramVersion.label(program.environment, directory: program.directory ?? ".")
        program.secrets = ProgramSecrets.find(
            in: program.environment, command: program.command,
            known: [client.secret.text, token?.secret.text ?? ""] + launch.grants.map(\.session))
        program.environment = adding(launch, named: name, to: program.environment)
        return program
    }

    private func adding(_ launch: Host.Launch, named name: ProcessName, to environment: [String: String])
        -> [String: String]
    {
        let grants = launch.grants
        let numbers = grants.map(\.shard).sorted().map { "\($0)" }
        var environment = environment
        environment["SHARD_ID"] = numbers.count == 1 ? numbers[0] : nil
        environment["SHARD_COUNT"] = grants.first.map { "\($0.shards)" }
        environment["SHARDS"] = "[\(numbers.joined(separator: ","))]"
        environment["ROLLCALL_STANDBY"] = grants.contains(where: \.isStandby) ? "1" : nil
        environment["ROLLCALL_PROCESS_NAME"] = name.text
        environment["ROLLCALL_PROCESS_INDEX"] = "\(name.index)"
        // The adapter answers its library's `GET /gateway/bot` with these. A budget of zero is an unknown one.
        environment["ROLLCALL_SESSION_START_LIMIT"] = launch.pool.flatMap {
            $0.identifiesLeft > 0
                ? #"{"max_concurrency":\#($0.buckets),"remaining":\#($0.identifiesLeft)}"# : nil
        }
        environment[ProgramSessions.variable] =
            ProgramSessions(grants, clusterSize: launch.cluster == nil ? nil : runner.shardsMax, sidecar).json
        // So that the program finds `member-agent identify`.
        environment["PATH"] = [
            environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin", ProcessStart.ownDirectory,
        ]
        .compactMap(\.self).joined(separator: ":")
        guard let cluster = launch.cluster else { return environment }
        // So that Argus in the program reports as the same cluster.
        environment["ARGUS_FLEET_ID"] = cluster
        if let fleet = launch.fleet { environment["ARGUS_FLEET_GROUP"] = fleet }
        if environment["ARGUS_CLUSTER_ID"] != nil { environment["ARGUS_CLUSTER_ID"] = cluster }
        // Python would hold its output back, since that goes to a pipe.
        environment["PYTHONUNBUFFERED"] = environment["PYTHONUNBUFFERED"] ?? "1"
        return environment
    }
}
