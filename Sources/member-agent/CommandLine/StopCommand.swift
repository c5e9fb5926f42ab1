import AgentClient
import ArgumentParser
import Console
import GossipCore
import GossipRuntime
import Operations
import Sharding

struct StopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop",
        abstract: "Stop the whole bot on all hosts, until `resume`.",
        discussion: """
            Each process gets SIGTERM, and hands nothing over. The nodes keep running, and the stop outlasts reboots. \
            Exit code 0 means that every host has confirmed that no process runs. Otherwise the command names the \
            hosts that have not, within two minutes. Repeat it to wait longer.

            Run it on any host of the mesh, with sudo if the node is a system service.
            """)

    private static let patience = Instant.Span.seconds(115)

    @Flag(help: "Do not ask first.")
    var yes = false

    @OptionGroup var target: StopTarget

    func run() async throws {
        if !yes, try await !target.state().stopped {
            StandardOutput.write(
                "This takes the bot offline on all hosts until `\(target.resumeCommand)`. Type yes to continue: "
            )
            StandardOutput.flush()
            let answer = readLine()
            if answer == nil { StandardOutput.write("\n") }
            guard answer.map({ TypedText.value($0).lowercased() }) == "yes" else {
                throw Failure.failed("Nothing was changed. In a script, use --yes.")
            }
        }
        let end = Clocks.monotonic() + Self.patience
        var (state, shown) = (try await target.state(after: "stop"), "")
        while state.stopped, !state.unconfirmed.isEmpty {
            guard Clocks.monotonic() < end else { throw Failure.failed(Self.warning(state.unconfirmed)) }
            let names = Set(state.unconfirmed.map(\.host)).sorted().joined(separator: ", ")
            if exchange(&shown, with: names) != names {
                StandardOutput.write("Waiting for \(TerminalText.printable(names)).\n")
            }
            try await Task.sleep(for: .seconds(1))
            // The node may be restarting.
            state = (try? await target.state()) ?? state
        }
        guard state.stopped else { throw Failure.failed("The bot was resumed meanwhile.") }
        StandardOutput.write("The bot is stopped on all hosts. `\(target.resumeCommand)` starts it again.\n")
    }

    private static func warning(_ hosts: [StopTarget.State.Host]) -> String {
        let lines = hosts.map { host in
            let reason =
                switch StopProgress.Host.Reason(rawValue: host.reason) {
                case .nodeUnreachable:
                    "its node does not answer. Start it, or run `member-agent forget` if the host is gone for good"
                case .execSilent: "this `exec` has fallen silent. Check that its container or host is gone"
                case .holdsShards: "a client still holds a shard"
                case .stopping, nil: "it has not finished stopping"
                }
            return "\n  \(TerminalText.printable(host.host)): \(reason)."
        }
        return "The bot may still be running. These hosts have not confirmed the stop:" + lines.joined()
            + "\nThe stop stays in force. Repeat the command to check again."
    }
}

struct ResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume",
        abstract: "Start the bot again after `stop`.",
        discussion:
            "All hosts start the code that is on their disks. Run it on any host of the mesh, with sudo if the node is a system service."
    )

    @OptionGroup var target: StopTarget

    func run() async throws {
        guard try await target.state().stopped else {
            return StandardOutput.write("The bot is not stopped.\n")
        }
        _ = try await target.state(after: "resume")
        StandardOutput.write("The bot is starting. `member-agent status` shows its progress.\n")
    }
}

/// The bot that `stop` and `resume` act on.
struct StopTarget: ParsableArguments {
    struct State: Decodable {
        struct Host: Decodable {
            var host: String
            var reason: String
        }

        var stopped: Bool
        var unconfirmed: [Host]
    }

    private struct Refusal: Decodable { var detail: String }

    @Option(help: .init("The application, as `shards` shows it.", valueName: "name"))
    var application = ShardApplication.defaultName

    @OptionGroup var client: ClientOptions

    var resumeCommand: String {
        Phrase.shell(
            ["member-agent", "resume"]
                + (application == ShardApplication.defaultName ? [] : ["--application", application]))
    }

    /// - Parameter order: the last segment of its route.
    func state(after order: String? = nil) async throws -> State {
        let (node, path) = (
            try client.hostClient(),
            "/v1/shards/\(PercentEncoding.segment(application))/\(order ?? "stopped")"
        )
        let response =
            try await order == nil ? node.get(path, allowing: [404]) : node.post(path, allowing: [404, 409])
        guard response.status >= 400 else { return try NodeClient.decode(State.self, from: response) }
        let detail = try NodeClient.decode(Refusal.self, from: response).detail
        let reason =
            detail == "not found"
            ? "the node at \(node.endpoint) is older than 0.8.0. Upgrade it first" : detail
        throw Failure.failed("Nothing was changed: \(TerminalText.printable(reason)).")
    }
}
