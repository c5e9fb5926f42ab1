import AgentClient
import AgentSettings
import Console
import FoundationEssentials
import GossipRuntime
import Logging
import UnixSignals

/// The demo: a sample bot on three hosts, and four things to try. The first host serves the view and takes the
/// commands; the last one gets killed.
actor Demo {
    private enum Key: String {
        case kill = "k"
        case deploy = "d"
        case deployBroken = "b"
        case resize = "r"
    }

    private static let places = [("tokyo", "asia"), ("paris", "europe"), ("ohio", "us")]
    /// The numbers of shards, in a cycle. Each spreads evenly over the hosts.
    private static let sizes = [12, 18, 24]

    private let sandbox: DemoSandbox
    private let logLevel: Logger.Level
    private var hosts: [DemoHost] = []
    private var command: DemoProcess?
    private var deploys = 0

    private var version: String { "1.\(deploys).0" }
    private var keyFile: String { sandbox.directory + "/group.key" }
    private var envFile: String { sandbox.directory + "/bot.env" }

    init(logLevel: Logger.Level) throws { (sandbox, self.logLevel) = (try DemoSandbox(), logLevel) }

    /// Runs the demo until Ctrl-C.
    /// - Parameter firstPort: the HTTP port of the first node.
    func run(firstPort: UInt16) async throws {
        let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
        let tour = Task { try await self.tour(firstPort: firstPort) }
        Task { for await _ in signals { tour.cancel() } }
        let outcome = await tour.result
        await stop()
        if !tour.isCancelled { try outcome.get() }
        say("\nThe demo has ended.")
    }

    private func tour(firstPort: UInt16) async throws {
        let (keys, pressed) = AsyncStream.makeStream(of: Key.self, bufferingPolicy: .bufferingOldest(16))
        async let _ = sandbox.keyboard.listen { if let key = Key(rawValue: $0) { pressed.yield(key) } }
        try await startHosts(firstPort: firstPort)
        let client = hosts[0].client
        async let _ = ArgusClient.run(at: client)
        try await waitForShards()
        say("Commands work too, in another terminal:")
        say("  \(CommandLine.arguments[0]) doctor \(hosts[0].flags.joined(separator: " "))")
        await showMenu()
        for await key in keys {
            try Task.checkCancellation()
            switch key {
            case .kill: if hosts[2].processes.isEmpty { try await reviveHost() } else { try await killHost() }
            case .deploy: try await deploy()
            case .deployBroken: try await deployBroken()
            case .resize: try await resize()
            }
            await showMenu()
        }
    }

    private func showMenu() async {
        let how = sandbox.keyboard.isTerminal ? "press a key" : "send a letter as a line to standard input"
        say(
            """

            Watch http://\(hosts[0].http)/ and \(how):
              k  \(hosts[2].processes.isEmpty ? "bring back" : "kill") the host \(hosts[2].name)
              d  deploy a new version
              b  deploy a broken version
              r  resize to \(await nextSize()) shards
            Ctrl-C ends the demo.

            """)
    }

    private func startHosts(firstPort: UInt16) async throws {
        try FileAccess.writeSecret(GroupKeyText.make(), to: keyFile)
        try writeVersion()
        for (name, region) in Self.places {
            let port = firstPort == 0 ? 0 : UInt16(exactly: Int(firstPort) + hosts.count) ?? 0
            hosts.append(
                try await DemoHost(
                    number: UInt32(hosts.count + 1), name: name, region: region, port: port,
                    in: sandbox.directory))
        }
        try await start(hosts.indices)
        say("A sample bot is starting on three hosts, all on this machine. Each serves the view:")
        for host in hosts { say("  http://\(host.http)/   \(host.name) (\(host.region))") }
    }

    private func start(_ indices: Range<Int>) async throws {
        for index in indices {
            let arguments = hosts[index].nodeArguments(among: hosts, keyFile: keyFile, shards: Self.sizes[0])
            hosts[index].node = try await sandbox.start(arguments + ["--log-level", logLevel.rawValue])
        }
        for host in hosts[indices] {
            guard try await host.wait(until: { await $0.pool()?.hasMajority == true }) else {
                throw Failure.failed("The node of \(host.name) did not start. `--log-level info` shows why.")
            }
        }
        for index in indices {
            hosts[index].exec = try await sandbox.start(
                hosts[index].execArguments(envFile: envFile), isQuiet: logLevel > .info)
        }
    }

    private func killHost() async throws {
        for process in hosts[2].processes { process.destroy() }
        for process in hosts[2].processes { try await process.wait() }
        (hosts[2].node, hosts[2].exec) = (nil, nil)
        say("Killed all processes of \(hosts[2].name). The other hosts take over its clusters ...")
        try await waitForShards(outside: hosts[2].region)
    }

    private func reviveHost() async throws {
        say(
            "Starting \(hosts[2].name). Healthy clusters move back only when you ask, so a rebalance follows."
        )
        try await start(2..<3)
        _ = try await hosts[0].wait { [revived = hosts[2]] in await $0.seesRoom(at: revived) }
        try await perform(["rebalance"])
    }

    private func deploy() async throws {
        deploys += 1
        try writeVersion()
        say("Version \(version) is on all hosts. A standby takes over from each process.")
        try await perform(["restart", "--all", "--soak", "1s"])
    }

    private func deployBroken() async throws {
        deploys += 1
        try writeVersion(isBroken: true)
        say("Version \(version) is on all hosts. It connects, but fails every command.")
        try await perform(["restart", "--all"])
        say("The key d deploys a fix.")
    }

    private func resize() async throws {
        let size = await nextSize()
        // Only growth can be live.
        try await perform(["resize", "\(size)", size == Self.sizes[0] ? "--restart-all" : "--live", "--wait"])
    }

    private func nextSize() async -> Int {
        let size = await hosts[0].pool()?.totalShards ?? Self.sizes[0]
        return Self.sizes.first { $0 > size } ?? Self.sizes[0]
    }

    private func writeVersion(isBroken: Bool = false) throws {
        try "ROLLCALL_VERSION=\(version)\nSAMPLE_BROKEN=\(isBroken)\n".write(
            toFile: envFile, atomically: true, encoding: .utf8)
    }

    /// Runs a command as an operator would. It prints its own progress and outcome.
    private func perform(_ arguments: [String]) async throws {
        say("$ member-agent " + arguments.joined(separator: " "))
        command = try await sandbox.start(arguments + hosts[0].flags)
        try await command?.wait()
    }

    private func waitForShards(outside region: String? = nil) async throws {
        let areConnected = try await hosts[0].wait { host in
            guard let pool = await host.pool() else { return false }
            return pool.shards.count { $0.connection?.state == "connected" && $0.fleet != region }
                == pool.totalShards
        }
        say(areConnected ? "All shards are connected." : "Some shards are still offline. The view says why.")
    }

    private func stop() async {
        command?.destroy()
        // An `exec` that stops by itself removes its sockets, which for root are in /run.
        for host in hosts { host.exec?.interrupt() }
        let deadline = ContinuousClock.now + .seconds(3)
        for host in hosts { try? await host.exec?.wait(until: deadline) }
        let processes = hosts.flatMap(\.processes)
        for process in processes { process.destroy() }
        for process in processes + [command] { try? await process?.wait() }
        await sandbox.remove()
    }

    private func say(_ text: String) { StandardOutput.write(text + "\n") }
}
