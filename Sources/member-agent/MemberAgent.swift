import AgentSettings
import ArgumentParser
import Console
import GossipRuntime
import NIOCore
import ShardRunner

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The program: parses the command line, runs the command and exits with 0 (done), 1 (failed) or
/// 2 (wrong usage or configuration).
@main
struct MemberAgent: ParsableCommand {
    /// For event loops and signals, whose libraries end the process if they get no file.
    private static let filesMin = 40

    static let configuration = CommandConfiguration(
        commandName: "member-agent",
        abstract: "A sidecar for large Discord bots: numbers their clusters and gives out shards.",
        discussion: """
            Run it beside each bot, or once on each host. Its nodes form a mesh; any of them serves the view and the \
            HTTP APIs.

            Without a subcommand, `run` starts the node. Each flag of `run` can also be set by an environment \
            variable or in a JSON file. Flags win over the environment, the environment wins over the file.

            Exit codes: 0 done, 1 failed, 2 wrong usage or configuration.
            """,
        version: Release.version,
        groupedSubcommands: [
            CommandGroup(
                name: "Daily",
                subcommands: [
                    StatusCommand.self, DoctorCommand.self, ViewCommand.self, ShardsCommand.self,
                    MembersCommand.self, EventsCommand.self, LogsCommand.self, RestartCommand.self,
                    StopCommand.self, ResumeCommand.self, ResizeCommand.self,
                    DrainCommand.self, RebalanceCommand.self,
                ]),
            CommandGroup(
                name: "Bot",
                subcommands: [
                    StartCommand.self, ServiceCommand.self, ExecCommand.self, CallCommand.self,
                    IdentifyCommand.self,
                    NotifyCommand.self,
                ]),
            CommandGroup(
                name: "Setup",
                subcommands: [
                    InitCommand.self, RunCommand.self, CheckConfigCommand.self, KeygenCommand.self,
                    AdmitCommand.self, RotateKeyCommand.self, TestWebhooksCommand.self,
                    ImportNumbersCommand.self, DemoCommand.self, VersionCommand.self,
                ]),
            CommandGroup(
                name: "Removal and repair",
                subcommands: [
                    LeaveCommand.self, ForgetCommand.self, ForgetClusterCommand.self, AdoptCommand.self,
                    RecoverVotersCommand.self,
                ]),
        ],
        defaultSubcommand: RunCommand.self)

    static func main() async {
        #if os(Linux)
            // Swift finds the arguments through /proc. Without them, any command would run a node.
            guard !CommandLine.arguments.isEmpty, FileAccess.exists("/proc/self/stat") else {
                StandardError.write(
                    line: "member-agent: Cannot run without /proc. Mount it: `mount -t proc proc /proc`.")
                end(1)
            }
        #endif
        do throws(StartError) {
            let arguments = Array(CommandLine.arguments.dropFirst())
            switch CommandLine.arguments.first {
            case ProgramGuard.name: end(try ProgramGuard.run(arguments, RunSettings.Host.environment))
            case ProgramStart.name: end(try ProgramStart.run(arguments))
            default: break
            }
        } catch {
            StandardError.write(line: "member-agent: \(error.text)")
            end(error.exitCode)
        }
        RunSettings.Host.silenceDispatch()
        // The default is a loop for each core, and each loop takes three open files.
        NIOSingletons.groupLoopCountSuggestion = 2
        do {
            try await perform(Array(CommandLine.arguments.dropFirst()))
        } catch {
            end(report(error))
        }
        ProcessLog.finish()
    }

    private static func perform(_ arguments: [String]) async throws {
        if let cause = FileLimit.shortage(of: filesMin) { throw Failure.failed(cause) }
        if let flags = RunFlags(plain: arguments.dropFirst(arguments.first == "run" ? 1 : 0)) {
            return try await RunCommand.run(flags)
        }
        if arguments.count == 2, arguments[0] == BotUnit.command {
            return try await BotUnit.run(file: arguments[1])
        }
        if let failure = UnknownCommand.failure(arguments) { throw failure }
        var command = try parseAsRoot(arguments)
        if var asynchronous = command as? any AsyncParsableCommand {
            try await asynchronous.run()
        } else {
            try command.run()
        }
    }

    /// Ends the process with an exit code.
    static func end(_ code: Int32) -> Never {
        ProcessLog.finish()
        endProcess(code)
    }

    /// Prints why the command ended.
    /// - Returns: the exit code.
    static func report(_ error: any Error) -> Int32 {
        if let failure = error as? Failure {
            ProcessLog.write(line: "member-agent: \(failure)")
            return failure.exitCode
        }
        let code = exitCode(for: error)
        let message = fullMessage(for: error)
        if code.isSuccess {
            print(message)
            StandardOutput.flush()
            return 0
        }
        if !message.isEmpty { StandardError.write(line: message) }
        // The argument parser uses 64 for wrong usage.
        return code == .validationFailure ? 2 : code.rawValue
    }
}

/// Calls the system's `exit`; inside the type the name means the one of `ParsableArguments`.
private func endProcess(_ code: Int32) -> Never { exit(code) }
