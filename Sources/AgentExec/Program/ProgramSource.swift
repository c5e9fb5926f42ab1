package import Console
import FoundationEssentials
import GossipCore
package import GossipRuntime
import Logging
package import ShardRunner
import Synchronization
import SystemPackage

/// Finds the command, the directory and the variables of a program, afresh for each start (docs/bots/environment.md).
package final class ProgramSource: Sendable {
    /// As it was when `exec` began. `exec` takes its own settings from these variables.
    package let first: ProgramSpec
    package let warnings: [String]
    private let given: Given
    private let state: Mutex<(file: ProgramEnvFile?, last: ProgramSpec)>

    /// - Parameter command: empty for `BOT_COMMAND`.
    package init(
        _ command: [String], file path: String?, dialect: DotEnv.Dialect = .usual,
        environment: [String: String]
    )
        throws(Failure)
    {
        var given = Given(command, environment)
        var file = path.map { ProgramEnvFile(path: given.absolute($0), dialect: dialect) }
        var warnings: [String] = []
        // After a reboot there is no former reading to fall back on.
        let skip = { (defect: TypedText.Defect) in warnings.append("Skipped in bot.env, \(defect).") }
        let variables = try file?.variables(beside: environment, skip: dialect == .unit ? skip : nil) ?? [:]
        // systemd's variables are only defaults, unless a drop-in has named a bot of its own.
        if dialect == .usual || environment["BOT_COMMAND"] != nil {
            // After `source .env`, edits of the file must still count.
            given.overrides = environment.filter { !$1.isEmpty && variables[$0] != $1 }
            let hidden = variables.keys.filter { given.overrides[$0] != nil }.sorted()
            if let file, !hidden.isEmpty {
                warnings.append(
                    "The environment overrides \(hidden.joined(separator: ", ")) of \(file.name).")
            }
        }
        given.isDescribed = file != nil
        let first = try given.program(with: variables)
        (self.given, self.warnings, self.first) = (given, warnings, first)
        state = Mutex((file, first))
    }

    /// A mistake in the file fails a standby, whose cluster runs on. Any other start uses the last good reading.
    package func program(isStandby: Bool) throws(Failure) -> ProgramSpec {
        var (file, program) = state.withLock { $0 }
        defer { state.withLock { $0 = (file, program) } }
        do {
            program = try given.program(with: file?.variables(beside: given.environment) ?? [:])
        } catch {
            if isStandby { throw error }
            Logger(label: "member-agent").warning("\(error) The program starts with the former settings.")
        }
        return program
    }

    /// The working directory of `exec`, with its symbolic links.
    package var directory: String { given.directory }

    /// The variables that a later run needs besides the file. Copies from `source .env` would hide edits of the file.
    package func environmentToSave() throws(Failure) -> [String: String] {
        guard var file = state.withLock({ $0.file }) else { return given.environment }
        guard (try? Stat(FilePath(file.path)))?.type != .fifo, file.path != "/dev/stdin" else {
            throw .usage(
                "A service cannot read --env-file from a pipe. Name a file, or export the variables.")
        }
        let variables = try file.variables(beside: given.environment)
        // A line such as TOKEN=${TOKEN} still needs the variable.
        return given.environment.filter { name, value in
            variables[name] != value
                || (try? file.variables(beside: given.environment.filter { $0.key != name }))?[name] != value
        }
    }

    /// What the next start is likely to run.
    var preview: ProgramSpec {
        let (file, last) = state.withLock { $0 }
        guard var file else { return last }
        // Each reading through the unit's socket starts a service.
        if (try? Stat(FilePath(file.path)))?.type == .socket {
            guard last.environment["ROLLCALL_VERSION"] != nil, !file.wasRead(within: .seconds(600)) else {
                return last
            }
            return (try? program(isStandby: true)) ?? last
        }
        return (try? given.program(with: file.variables(beside: given.environment))) ?? last
    }

    /// What `exec` was started with.
    private struct Given {
        let command: [String]
        let environment: [String: String]
        /// The working directory by the path that the user took, so that a symbolic link in it can be switched.
        let directory: String
        /// The variables that the file cannot change.
        var overrides: [String: String] = [:]
        /// Whether `BOT_COMMAND` and `BOT_DIRECTORY` count. Without a file they may mean something else to the program.
        var isDescribed = false

        init(_ command: [String], _ environment: [String: String]) {
            (self.command, self.environment) = (command, environment)
            let here = try? Stat(FilePath("."))
            let named = ["BOT_DIRECTORY", "PWD"].compactMap { environment[$0] }.first {
                guard $0.hasPrefix("/"), let there = try? Stat(FilePath($0)) else { return false }
                return there.inode == here?.inode && there.deviceID == here?.deviceID
            }
            directory = named ?? FileManager.default.currentDirectoryPath
        }

        func program(with variables: [String: String]) throws(Failure) -> ProgramSpec {
            var program = ProgramSpec(
                command: command, environment: environment.merging(variables) { $1 }.merging(overrides) { $1 }
            )
            let described = isDescribed ? program.environment : [:]
            if command.isEmpty {
                guard let words = TypedText.words(described["BOT_COMMAND"] ?? "") else {
                    throw .usage("BOT_COMMAND lacks a closing quote.")
                }
                guard !words.isEmpty else {
                    throw .usage(
                        "The environment file names no program. Add a line such as BOT_COMMAND=python bot.py."
                    )
                }
                program.command = words.map(withHome)
            }
            if let named = described["BOT_DIRECTORY"], !named.isEmpty {
                let path = absolute(["~", "$HOME"].contains(named) ? "~/" : named)
                guard FileAccess.exists(path + "/.") else {
                    throw .usage(
                        "BOT_DIRECTORY is \(TerminalText.printable(path)), which is no directory that this user can enter."
                    )
                }
                program.directory = path
            } else if directory.hasPrefix("/"), FileAccess.exists(directory + "/.") {
                program.directory = directory
            }
            if let path = program.directory { program.environment["PWD"] = path }
            return program
        }

        func absolute(_ path: String) -> String {
            FilePath(FileAccess.exists(directory) ? directory : "").pushing(FilePath(withHome(path))).string
        }

        private func withHome(_ path: String) -> String {
            guard let home = environment["HOME"], path.hasPrefix("~/") || path.hasPrefix("$HOME/") else {
                return path
            }
            return home + path.drop { $0 != "/" }
        }
    }
}
