import AgentClient
import AgentExec
import AgentSettings
import ArgumentParser
import Calls
import Console
import GossipCore
import GossipRuntime
import Membership
import NIOCore
import NIOHTTP1

struct CallCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "call",
        abstract: "Call a handler in the processes of a bot, and print their results as JSON.",
        discussion: """
            Without --shard or --guild, all processes are called. The secret says which application is meant. With sudo on \
            the host of the node, the default application needs none. The exit code is 0 \
            only if every target gave a value.
            """)

    @Argument(help: "The name of the handler.")
    var name: String

    @Argument(help: .init("Its arguments, or - to read them from the standard input.", valueName: "json"))
    var arguments = "null"

    @Option(help: .init("Call only the process that runs this shard.", valueName: "number"))
    var shard: UInt32?

    @Option(help: .init("Call only the process that has this guild.", valueName: "id"))
    var guild: UInt64?

    @Option(help: .init("How long to wait for the results.", valueName: "duration"))
    var timeout = "\(Int(CallLimits.timeoutUsual.seconds))s"

    @Option(
        help: .init(
            "HTTP address of the node to ask, as for `exec`. [default: the node on this host]",
            valueName: "host:port"))
    var http: String?

    @Option(
        help: .init(
            "File with the shard secret of the nodes. The variables of `exec` work too.", valueName: "path"))
    var shardSecretFile: String?

    func run() async throws {
        guard let timeout = TypedText.seconds(timeout), timeout > 0, timeout <= CallLimits.timeoutMax.seconds
        else {
            throw Failure.usage(
                "--timeout must be above 0, and at most \(Int(CallLimits.timeoutMax.seconds)) seconds.")
        }
        let client = try Sidecar(http: http, shardSecretFile: shardSecretFile).client(
            RunSettings.Host.environment)
        let arguments = try json()
        let body = JSONWriter.document { json in
            json.field("name", name)
            json.field("timeout", timeout)
            if let shard { json.field("shard", shard) }
            if let guild { json.field("guild", guild) }
            json.field("args", json: arguments)
        }
        let request = HTTPRequest(
            method: .POST, path: "/call", headers: ["Authorization": secret(of: client)],
            body: body)
        // No other node is tried, because the call may have run.
        let node = client.nodes[0]
        let answer = try await node.send(request, within: .milliseconds(Int64(timeout * 1_000) + 5_000))
        let fields = JSONObject(answer.body)
        if fields?.has("results") == true {
            StandardOutput.write(Self.printable(json: answer.text))
            guard answer.status == 200 else { throw Failure.failed("Not every target gave a value.") }
        } else if let message = fields?.text("message") {
            throw Failure.failed(TerminalText.printable(message))
        } else if answer.status == 403 {
            throw Failure.failed(
                "The node refuses the secret. Use sudo on its host, or set --shard-secret-file or SECRET_KEY."
            )
        } else {
            throw Failure.failed(
                "The node at \(node.endpoint) answered \(answer.status). Calls need a node of 0.5.0 or later."
            )
        }
    }

    /// Without a secret, the token of the node on this host stands in.
    private func secret(of client: ShardClient) -> String {
        let environment = RunSettings.Host.environment
        guard client.secret == Sidecar.noSecret else { return client.secret.text }
        let reader = SettingsReader(flags: [:], environment: environment)
        return NodeSearch.localAccess(at: client.nodes[0].endpoint, reader, environment)?.token
            ?? client.secret.text
    }

    /// The same JSON, with escapes for the characters that a terminal would act on.
    static func printable(json: String) -> String {
        var shown = ""
        for scalar in json.unicodeScalars {
            let text = String(scalar)
            if scalar == "\n" || TerminalText.printable(text) == text {
                shown += text
            } else if scalar == "\r" || scalar == "\t" {
                // JSON has them only between values.
                shown += " "
            } else {
                for unit in text.utf16 { shown += "\\u" + ("000" + String(unit, radix: 16)).suffix(4) }
            }
        }
        return shown
    }

    private func json() throws(Failure) -> [UInt8] {
        var bytes = Array(arguments.utf8)
        if arguments == "-" {
            bytes = []
            while bytes.count <= CallLimits.lineBytesMax, let line = readLine(strippingNewline: false) {
                bytes += line.utf8
            }
            if bytes.starts(with: "\u{FEFF}".utf8) { bytes.removeFirst(3) }
        }
        guard let json = JSONText.compacted(bytes, bytesMax: CallLimits.valueBytesMax) else {
            throw .usage(
                #"The arguments must be one JSON value of up to 1 MiB, such as '{"user": "1"}' or '"text"'."#)
        }
        return json
    }
}
