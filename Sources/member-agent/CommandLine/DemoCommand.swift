import AgentSettings
import ArgumentParser
import Console
import GossipRuntime
import Logging

struct DemoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Run a mesh of three nodes and nine sample bots on this host, until Ctrl-C.",
        discussion: """
            The nodes use loopback ports and a temporary directory. The bots register, ask for shards and \
            send heartbeats over HTTP, as real bots do. One of them pauses for half a minute now and then, \
            and is shown as down.
            """)

    @Option(
        help: .init(
            "HTTP address of the first node. If the port is in use, another one is chosen.",
            valueName: "host:port"))
    var http = Setting.http.defaultText

    @Option(
        help: .init(
            "Log level of the three nodes: debug, info, notice, warning or error.", valueName: "level"))
    var logLevel = "error"

    func run() async throws {
        guard let endpoint = Endpoint(http), endpoint.host == "127.0.0.1" || endpoint.host == "localhost"
        else {
            throw Failure.usage("--http must be 127.0.0.1:PORT, not '\(http)'.")
        }
        guard let level = Logger.Level(rawValue: logLevel.lowercased()) else {
            throw Failure.usage(
                "--log-level must be debug, info, notice, warning or error, not '\(logLevel)'.")
        }
        try await Demo.run(firstPort: endpoint.port, log: LogSettings(format: .text, level: level))
    }
}
