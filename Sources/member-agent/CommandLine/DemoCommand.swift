import AgentSettings
import ArgumentParser
import GossipRuntime
import Logging
import ShardRunner

struct DemoCommand: AsyncParsableCommand {
    /// The demo starts this executable again for these jobs.
    enum Role: String, ExpressibleByArgument {
        case bot, janitor

        var command: [String] { [ProcessStart.ownExecutable, "demo", "--role", rawValue] }
    }

    static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Run a sample bot on three simulated hosts, until Ctrl-C.",
        discussion: """
            Each host is a real node and a real `exec`, with loopback ports and a temporary directory. The demo \
            does not connect to Discord, and reads none of your settings.

            Press k to kill a host or bring it back, d to deploy a new version, b for a broken one, and r to resize. \
            Each action waits for the previous one. Without a terminal, send the letter as a line to standard input.
            """)

    @Option(
        help: .init(
            "HTTP address of the first node. If the port is in use, another one is chosen.",
            valueName: "host:port"))
    var http = Setting.http.defaultText

    @Option(
        help: .init(
            "Log level of the three nodes: debug, info, notice, warning or error. With info or debug, `exec` logs too.",
            valueName: "level"))
    var logLevel = "error"

    @Option(help: .private)
    var role: Role?

    func run() async throws {
        switch role {
        case .bot:
            var bot = try SampleBot(RunSettings.Host.environment)
            try bot.run()
        case .janitor: try DemoSandbox.runJanitor(RunSettings.Host.environment)
        case nil: try await runDemo()
        }
    }

    private func runDemo() async throws {
        guard let endpoint = Endpoint(http), endpoint.host == "127.0.0.1" || endpoint.host == "localhost"
        else {
            throw Failure.usage("--http must be 127.0.0.1:PORT, not '\(http)'.")
        }
        guard let level = Logger.Level(rawValue: logLevel.lowercased()) else {
            throw Failure.usage(
                "--log-level must be debug, info, notice, warning or error, not '\(logLevel)'.")
        }
        try await Demo(logLevel: level).run(firstPort: endpoint.port)
    }
}
