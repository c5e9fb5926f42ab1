import AgentExec
import AgentSettings
import ArgumentParser
import Console
import GossipRuntime

struct ServiceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "service",
        abstract: "Install or remove a systemd service that runs `start`.",
        subcommands: [Install.self, Remove.self])

    struct Install: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "install",
            abstract: "Run `start` now, after you log out, and at each boot.",
            usage: "member-agent service install [<options>] -- <program> [<arguments> ...]",
            discussion: """
                It takes the flags of `start`. The service runs as you, in this directory, and with this shell's variables, \
                which are saved in a file that only you can read. Without root, it is a user unit with lingering.

                Run it again to change the flags or the variables. That restarts the bot.
                """)

        @OptionGroup var start: StartCommand

        func run() async throws {
            let unit = try StartUnit(RunSettings.Host.environment)
            guard StartUnit.hasSystemd else {
                throw Failure.failed(
                    """
                    systemd does not run here. In a container, make `member-agent start` its command, and set a restart policy. \
                    Elsewhere, run `member-agent start` under the host's supervisor, such as OpenRC or runit. \
                    `nohup member-agent start ... &` outlasts a logout, but not a reboot.
                    """)
            }
            let source = try start.options.source(named: "service install")
            let arguments = CommandLine.arguments
            let script = ServiceScript(
                command: [arguments[0], "start"] + arguments.drop { $0 != "install" }.dropFirst(),
                directory: source.directory, environment: try source.environmentToSave())
            let prepared = try start.prepare(source)
            let state = prepared.state.directory
            let installation = ServiceInstallation(
                unit: unit, script: script,
                stateDirectory: state.hasPrefix("/") ? state : "\(source.directory)/\(state)")
            var code: Int32 = 0
            do { try await installation.run() } catch { code = MemberAgent.report(error) }
            // The plan's HTTP client is made to last until the process ends.
            withExtendedLifetime(prepared) { () -> Void in MemberAgent.end(code) }
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Shut the bot down, and remove its service. Its state stays.")

        func run() throws {
            let unit = try StartUnit(RunSettings.Host.environment)
            guard unit.isInstalled else {
                return StandardOutput.write("No service is installed for \(unit.user).\n")
            }
            try unit.remove()
            StandardOutput.write("The service has ended, and is removed. The bot keeps its state.\n")
        }
    }
}
