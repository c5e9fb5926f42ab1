import AgentClient
import AgentSettings
import ArgumentParser
import Console
import FoundationEssentials
import GossipRuntime
import NIOCore
import Operations

/// What `restart`, `drain`, `leave`, `forget` and `resize` share.
struct ActionOptions: ParsableArguments {
    @Flag(help: "Change nothing. Say what would happen, and exit with 1 if something is missing for it.")
    var dryRun = false

    @Flag(help: "Go on even if a shard is left without a bot, or the mesh without a majority.")
    var force = false

    @Flag(help: "Print only the result, as JSON.")
    var json = false

    /// Performs an action, or checks it.
    /// - Parameters:
    ///   - query: the parameters, each as `name=value`.
    ///   - node: is evaluated again for each request, so that the command outlasts a restart of the node.
    func result(
        of kind: String, _ path: String, _ query: [String] = [], at node: @autoclosure () throws -> NodeClient
    ) async throws -> ActionAnswer {
        let query = query + [force ? "force=true" : "checked=true"]
        var client = try node()
        guard dryRun else {
            // A drain waits for another action, and then for slow voters.
            client.patience = .seconds(180)
            return try await client.perform(kind, path + "?" + query.joined(separator: "&"), on: display) {
                (try? node()).flatMap { $0.endpoint == client.endpoint ? $0 : nil }
            }
        }
        guard let answer = try await client.check(kind, query) else {
            throw Failure.failed(
                "The node at \(client.endpoint) is too old for --dry-run. Nothing was changed.")
        }
        for step in answer.steps { say(step) }
        return answer
    }

    var display: ProgressDisplay {
        let environment = RunSettings.Host.environment
        return ProgressDisplay(terminal: {
            json ? nil : environment["TERM"] == "dumb" ? .plain : .ofOutput(environment: environment)
        })
    }

    /// Prints a sentence of the progress.
    func say(_ sentence: String) {
        if !json { StandardOutput.write(TerminalText.printable(sentence) + ".\n") }
    }

    /// Prints how an action has ended.
    /// - Throws: unless it has succeeded.
    func report(_ answer: ActionAnswer) throws {
        guard json else {
            guard answer.isSuccess else { throw Failure.failed(TerminalText.printable(answer.message) + ".") }
            return say(answer.message)
        }
        let encoder = JSONEncoder()
        (encoder.keyEncodingStrategy, encoder.outputFormatting) = (
            .convertToSnakeCase, [.sortedKeys, .withoutEscapingSlashes]
        )
        StandardOutput.write(String(decoding: try encoder.encode(answer), as: UTF8.self) + "\n")
        if !answer.isSuccess { throw ExitCode.failure }
    }

    /// `name=value`, if there is a value.
    static func parameter(_ name: String, _ value: String?) -> [String] {
        value.map { ["\(name)=\(PercentEncoding.segment($0))"] } ?? []
    }
}

/// What `restart`, `drain --evacuate` and `rebalance` share.
struct ParallelOption: ParsableArguments {
    @Option(
        help: .init(
            """
            How many clusters may be under way at once, after the first. \
            [default: half of them, at most \(Rollout.usualParallelMax) or what four identify turns allow; 1 without standbys]
            """, valueName: "n"))
    var parallel: Int?

    func validate() throws {
        if let parallel, parallel < 1 { throw ValidationError("--parallel must be at least 1.") }
    }

    var query: [String] { parallel.map { ["parallel=\($0)"] } ?? [] }
}
