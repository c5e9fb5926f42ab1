import AgentClient
import ArgumentParser
import Console
import GossipRuntime
import Membership

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

struct LogsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs",
        abstract: "Print the bot's recent output, from all hosts.",
        discussion: """
            Without a cluster, --shard or --guild, all clusters are merged. Crashed processes and failed standbys are \
            included, and known secrets are masked. Hosts that do not answer are named on the standard error, and the \
            exit code is then 1. It needs the operator's token, or access to the node's state directory.
            """)

    /// `POST /v1/logs`.
    private struct Page: Decodable {
        struct Line: Decodable { var name, node, text: String }
        struct Missing: Decodable { var node, reason: String }

        var lines: [Line]
        var missing: [Missing]
        var cursor: [[UInt64]]
    }

    @Argument(help: "The name or the identity of a cluster, such as 'asia #3' or shard-2.")
    var cluster: String?

    @Option(help: .init("Only the processes of this shard.", valueName: "number"))
    var shard: UInt64?

    @Option(help: .init("Only the processes that serve this guild.", valueName: "id"))
    var guild: UInt64?

    @Option(help: .init("Only this application, if the mesh has several.", valueName: "name"))
    var application: String?

    @Flag(name: .shortAndLong, help: "Keep printing new lines, until Ctrl-C.")
    var follow = false

    @Option(
        name: [.customShort("n"), .long],
        help: .init("How many of the last lines to print.", valueName: "count"))
    var lines = UInt(LogQuery.linesUsual)

    @OptionGroup var options: ClientOptions

    func run() async throws {
        let subjects: [LogQuery.Subject] = [
            cluster.map { .cluster($0) }, shard.map { .shard($0) }, guild.map { .guild($0) },
        ].compactMap(\.self)
        guard subjects.count <= 1 else {
            throw Failure.usage("Give only one of a cluster, --shard and --guild.")
        }
        var query = LogQuery(subjects.first ?? .all)
        (query.application, query.lines) = (application, Int(clamping: lines))
        var shown: [String] = []
        while true {
            var warnings: [String]
            do throws(Failure) {
                let page = try await fetch(query)
                StandardOutput.write(page.lines.map(Self.text).joined())
                query.cursor = Dictionary(
                    page.cursor.map { ($0.first ?? 0, $0.last ?? 0) }, uniquingKeysWith: max)
                warnings = page.missing.map { "Output from \($0.node) is missing. \($0.reason)" }
            } catch {
                // Once it follows, it outlasts a restart of the node.
                guard query.cursor != nil else { throw error }
                warnings = ["\(error)"]
            }
            for warning in warnings where !shown.contains(warning) {
                StandardError.write(line: "member-agent: " + TerminalText.printable(warning))
            }
            shown = warnings
            guard follow, Self.hasReader else { break }
            try await Task.sleep(for: .seconds(1))
        }
        guard shown.isEmpty else { throw Failure.failed("The output is incomplete.") }
        if query.cursor?.isEmpty == true {
            StandardError.write(
                line: "member-agent: No `start` or `exec --processes` is connected, so there is no output.")
        }
    }

    /// False once a reader such as `head` has left. NIO makes the process ignore SIGPIPE.
    private static var hasReader: Bool {
        var output = pollfd(fd: 1, events: 0, revents: 0)
        return poll(&output, 1, 0) <= 0
    }

    private func fetch(_ query: LogQuery) async throws(Failure) -> Page {
        let answer = try await options.client().post("/v1/logs", body: query.json, allowing: [403, 404])
        switch answer.status {
        case 403:
            throw .failed(
                "The bot's output needs the operator's token. Run this with sudo on the node's host, or set ROLLCALL_TOKEN_FILE."
            )
        case 404:
            let detail = JSONObject(answer.body)?.text("detail") ?? "not found"
            throw .failed(
                detail == "not found"
                    ? "`logs` needs a node of 0.8.0 or later."
                    : "There is \(TerminalText.printable(detail)). `member-agent shards` lists them.")
        default: return try NodeClient.decode(Page.self, from: answer)
        }
    }

    private static func text(of line: Page.Line) -> String {
        let text = "[\(line.name) \(line.node)] \(line.text.dropLast(line.text.hasSuffix("\r") ? 1 : 0))"
        // Stack traces are often indented with tabs, which are harmless.
        return text.split(separator: "\t", omittingEmptySubsequences: false)
            .map { TerminalText.printable(String($0)) }.joined(separator: "\t") + "\n"
    }
}
