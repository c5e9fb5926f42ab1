import AgentSettings
import ArgumentParser
import GossipRuntime

struct RunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run the node (default).",
        discussion: """
            On SIGHUP the node reads its settings and files again. New tokens, shard secrets and group keys count at \
            once, and the log names the settings that need a restart. SIGTERM and SIGINT stop it.
            """)

    @OptionGroup var options: RunOptions

    func run() async throws { try await Self.run(options.flags) }

    static func run(_ flags: RunFlags) async throws {
        try await Agent.run { () throws(Failure) in
            try flags.settings(environment: RunSettings.Host.environment)
        }
    }
}
