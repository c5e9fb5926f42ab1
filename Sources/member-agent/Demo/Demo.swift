import AgentSettings
import Console
import GossipCore
import GossipRuntime
import Logging
import ServiceLifecycle

/// The demo: a mesh on one host, with three nodes in three regions, three sample bots at each node and four shards for
/// each bot.
enum Demo {
    static let regions = ["asia", "europe", "us"]
    static let botsPerRegion = 3
    /// Seconds; shorter than for real bots, so that a paused bot is soon shown as down.
    static let heartbeatInterval = 5.0
    /// Exactly as many as the bots run.
    static let shards = regions.count * botsPerRegion * SampleBot.shardCount
    /// Not a real secret: the demo binds only to loopback.
    static let shardSecret = "demo"

    /// Runs the demo until Ctrl-C.
    /// - Parameter firstPort: the HTTP port of the first node.
    static func run(firstPort: UInt16, log settings: LogSettings) async throws(Failure) {
        Agent.prepareProcess(settings)
        let log = Logger(label: "demo")
        let loops = AgentLoops()
        let state = try TemporaryState()
        let agents = try await startAgents(firstPort: firstPort, in: state, on: loops, settings: settings)
        let ending = Ending()
        var services: [any Service] = []
        for agent in agents {
            let gossip = agent.gossip
            // `leave` stops one node, not the demo.
            services.append(
                agent.httpService(
                    on: loops, beginLeave: { gossip.node.leave() },
                    log: log))
            services += [GossipService(gossip: gossip), agent.operations.historyService]
        }
        services.append(SampleBots(bots: bots(at: agents)))
        printAddresses(of: agents)
        try await Agent.serve(services, until: ending, log: log)
        for agent in agents { await agent.stop() }
        await loops.stop()
        state.remove()
        print("The demo has ended.")
    }

    private static func startAgents(
        firstPort: UInt16, in state: TemporaryState, on loops: AgentLoops, settings: LogSettings
    ) async throws(Failure) -> [Agent] {
        let key = String(decoding: GroupKeyText.make(), as: UTF8.self)
        var agents: [Agent] = []
        for (index, region) in regions.enumerated() {
            var log = Logger(label: "member-agent")
            log[metadataKey: "node"] = "node-\(region)"
            var settings = try RunSettings.demo(
                region: region, directory: state.path, key: key, log: settings)
            if let first = agents.first {
                settings.join = [Endpoint(host: "127.0.0.1", port: first.gossipAddress.port)]
                settings.bootstrapExpect = 0
            }
            let ports: [UInt16] = firstPort == 0 ? [0] : [UInt16(exactly: Int(firstPort) + index) ?? 0, 0]
            agents.append(try await start(settings, ports: ports, on: loops, log: log))
        }
        return agents
    }

    /// Starts a node at the first free port.
    private static func start(
        _ settings: RunSettings, ports: [UInt16], on loops: AgentLoops, log: Logger
    ) async throws(Failure) -> Agent {
        var settings = settings
        var failure = Failure.failed("No port to try.")
        for port in ports {
            settings.http.port = port
            do throws(Failure) {
                _ = try await PortCheck.http(Address(ipv4: 0x7F00_0001, port: port), on: loops.http)
            } catch {
                failure = error
                continue
            }
            return try await Agent.start(settings, on: loops, log: log)
        }
        throw failure
    }

    private static func bots(at agents: [Agent]) -> [SampleBot] {
        agents.flatMap { agent in
            (1...botsPerRegion).map { number in
                SampleBot(
                    identity: "\(agent.settings.region)-bot-\(number)", fleet: agent.settings.region,
                    home: Endpoint(host: "127.0.0.1", port: agent.httpAddress.port),
                    pausesAfter: agent.settings.region == regions.last && number == botsPerRegion ? 90 : nil)
            }
        }
    }

    private static func printAddresses(of agents: [Agent]) {
        print("Three nodes and nine sample bots are running. Each node shows the whole mesh:")
        for agent in agents {
            print("  http://127.0.0.1:\(agent.httpAddress.port)/   (\(agent.settings.name))")
        }
        print("Press Ctrl-C to end the demo.")
        StandardOutput.flush()
    }
}

extension RunSettings {
    /// The settings of a demo node. The system chooses its ports.
    fileprivate static func demo(region: String, directory: String, key: String, log: LogSettings)
        throws(Failure) -> RunSettings
    {
        let values: [Setting: String] = [
            .region: region, .gossip: "127.0.0.1:0", .http: "127.0.0.1:0", .groupKey: key,
            .stateDir: directory + "/" + region, .profile: "local", .registerLimit: "0", .beatLimit: "0",
            .readLimit: "0",
            .heartbeatInterval: "\(Demo.heartbeatInterval)", .maxClusters: "100",
            .maxShards: "\(Demo.shards)",
            .maxConcurrency: "16",
            // Less than the pause of a bot, so that its shards become free.
            .maxSeconds: "20", .leaseGrace: "5",
        ]
        var settings = try RunSettings(
            SettingsReader(flags: [:], environment: [:], fileValues: values),
            host: Host(name: "node-\(region)"))
        settings.log = log
        return settings
    }
}
