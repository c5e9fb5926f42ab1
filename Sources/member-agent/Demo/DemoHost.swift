import AgentClient
import GossipCore
import GossipRuntime
import NIOCore
import NIOPosix

/// One host of the demo: a node and an `exec` on loopback ports.
struct DemoHost {
    private struct Status: Decodable {
        struct Margin: Decodable { var pools: [Pool] }
        struct Pool: Decodable { var sparesAt: [Place] }
        struct Place: Decodable { var node: String }

        var margin: Margin
    }

    let name: String
    let region: String
    let http: Endpoint
    let gossip: Endpoint
    let stateDirectory: String
    var node: DemoProcess?
    var exec: DemoProcess?

    /// - Parameter port: for HTTP, if it is free.
    init(number: UInt32, name: String, region: String, port: UInt16, in directory: String) async throws {
        (self.name, self.region, stateDirectory) = (name, region, directory + "/" + name)
        do { http = try await Self.freeEndpoint(port) } catch { http = try await Self.freeEndpoint(0) }
        // Nodes with the same IP address would count as one host.
        gossip = try await Self.freeEndpoint(0, host: number)
    }

    var client: NodeClient { NodeClient(endpoint: http, token: nil) }

    var processes: [DemoProcess] { [node, exec].compactMap(\.self) }

    /// The flags that direct a command to this host's node.
    var flags: [String] { ["--http", "\(http)", "--state-dir", stateDirectory] }

    func nodeArguments(among hosts: [DemoHost], keyFile: String, shards: Int) -> [String] {
        [
            "run", "--name", name, "--region", region, "--gossip", "\(gossip)", "--group-key-file", keyFile,
            "--join", hosts.map { "\($0.gossip)" }.joined(separator: ","), "--bootstrap-expect",
            "\(hosts.count)",
            "--max-shards", "\(shards)", "--max-concurrency", "16", "--failover", "fast",
            "--without-majority", "witness", "--heartbeat-interval", "\(ArgusClient.heartbeatSeconds)",
            // The demo, the browser and the user's commands share one client address.
            "--read-limit", "0",
        ] + flags
    }

    func execArguments(envFile: String) -> [String] {
        [
            "exec", "--http", "\(http)", "--instance", name, "--processes", "auto", "--shards", "2",
            "--restart", "always", "--env-file", envFile, "--",
        ] + DemoCommand.Role.bot.command
    }

    func pool() async -> PoolAnswer? {
        try? NodeClient.decode(ShardsAnswer.self, from: await client.get("/v1/shards")).applications.first
    }

    /// Whether its node knows that the other host can take clusters.
    func seesRoom(at other: DemoHost) async -> Bool {
        let status = try? NodeClient.decode(Status.self, from: await client.get("/v1/status"))
        return status?.margin.pools.first?.sparesAt.contains { $0.node == other.name } ?? false
    }

    /// - Returns: false after two minutes, or if its node has ended.
    func wait(until isDone: @Sendable (DemoHost) async -> Bool) async throws -> Bool {
        let deadline = ContinuousClock.now + .seconds(120)
        while .now < deadline, node?.isRunning == true {
            if await isDone(self) { return true }
            try await Task.sleep(for: .milliseconds(500))
        }
        return false
    }

    private static func freeEndpoint(_ port: UInt16, host: UInt32 = 1) async throws -> Endpoint {
        let address = try await PortCheck.http(
            Address(ipv4: 0x7F00_0000 + host, port: port), on: MultiThreadedEventLoopGroup.singleton)
        return Endpoint(host: address.ip, port: address.port)
    }
}
