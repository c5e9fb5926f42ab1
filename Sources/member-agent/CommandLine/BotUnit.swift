import AgentExec
import AgentSettings
import ArgumentParser
import Console
import FoundationEssentials
import GossipRuntime
import ShardRunner

/// The command of the unit `rollcall-bot@USER`: `exec`, with its flags and its program from `bot.env`.
enum BotUnit {
    static let command = "bot-unit"

    static func run(file: String) async throws {
        let source = try ProgramSource(
            [], file: file, dialect: .unit, environment: RunSettings.Host.environment)
        guard let flags = TypedText.words(source.first.environment["BOT_OPTIONS"] ?? "") else {
            throw Failure.usage("BOT_OPTIONS lacks a closing quote.")
        }
        let exec = try ExecCommand.parse(flags)
        guard exec.options.envFile == nil, exec.options.program.isEmpty else {
            throw Failure.usage(
                "BOT_OPTIONS takes no --env-file and no program. Put the variables and BOT_COMMAND into bot.env."
            )
        }
        // The flags may have relative paths.
        if let directory = source.first.directory {
            _ = FileManager.default.changeCurrentDirectoryPath(directory)
        }
        try await exec.run(source)
    }
}
