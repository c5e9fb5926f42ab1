import GossipCore
import ShardRunner

/// What `exec` runs, and how.
struct ProgramPlan {
    var command: [String]
    var runner: Runner.Settings
    /// How many shards a program gets, if so many are free.
    var shardsMax: Int
    /// nil for one program that shares the output of `exec`.
    var limit: HostShare.Limit?
    var watchdog: Instant.Span
    var check: HealthCheck.Target?
    var instance: String?
    var environment: [String: String]
    var sidecar: Sidecar
    var client: ShardClient
    /// Discord's global limit, if it is to be shared.
    var restLimit: Int?

    /// The identity that the environment has for Argus.
    var argusIdentity: String? {
        ["ARGUS_FLEET_ID", "ARGUS_CLUSTER_ID"].lazy.compactMap { environment[$0] }
            .first { !$0.isEmpty && $0 == TerminalText.printable($0) }
    }

    /// The name of the next place.
    func name(after former: PlaceName?) -> PlaceName {
        let given = limit == nil ? argusIdentity ?? instance : instance ?? argusIdentity
        if limit == nil, let given { return PlaceName(exactly: TerminalText.printable(given)) }
        let base = TerminalText.printable(given ?? RunSettings.Host.current(environment: environment).name)
        return PlaceName(
            after: base, from: former.map { $0.index + 1 } ?? 0, at: "\(client.nodes[0].endpoint)")
    }

    func environment(at place: PlaceName, in fleet: String?, on grants: [ShardGrant]) -> [String: String] {
        let numbers = grants.map(\.shard).sorted().map { "\($0)" }
        var environment = environment
        environment["SHARD_ID"] = numbers.count == 1 ? numbers[0] : nil
        environment["SHARD_COUNT"] = grants.first.map { "\($0.shards)" }
        environment["SHARDS"] = "[\(numbers.joined(separator: ","))]"
        environment["ROLLCALL_STANDBY"] = grants.contains(where: \.isStandby) ? "1" : nil
        environment["ROLLCALL_PROCESS_NAME"] = place.text
        environment["ROLLCALL_PROCESS_INDEX"] = "\(place.index)"
        environment[ProgramSessions.variable] = ProgramSessions(grants, sidecar).json
        // So that the program finds `member-agent identify`.
        environment["PATH"] = [
            environment["PATH"] ?? "/usr/local/bin:/usr/bin:/bin", ProcessStart.ownDirectory,
        ]
        .compactMap(\.self).joined(separator: ":")
        guard limit != nil else { return environment }
        // So that Argus in the program reports as the same cluster.
        environment["ARGUS_FLEET_ID"] = place.text
        if let fleet { environment["ARGUS_FLEET_GROUP"] = fleet }
        if environment["ARGUS_CLUSTER_ID"] != nil { environment["ARGUS_CLUSTER_ID"] = place.text }
        // Python would hold its output back, since that goes to a pipe.
        environment["PYTHONUNBUFFERED"] = environment["PYTHONUNBUFFERED"] ?? "1"
        return environment
    }
}
