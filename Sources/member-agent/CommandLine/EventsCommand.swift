import AgentClient
import AgentSettings
import ArgumentParser
import Console
import FoundationEssentials
import GossipRuntime
import NIOCore

struct EventsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "events", abstract: "Show the events and outages of the last 30 days.",
        discussion: "Any node shows the history of the whole mesh. Times are in UTC.")

    @Option(
        help: .init(
            "A duration such as 12h or 7d, or a time such as 2026-12-24T22:00. [default: 24h]",
            valueName: "time"))
    var since: String?

    @Option(help: .init("The end, in the same forms. [default: now]", valueName: "time"))
    var until: String?

    @Option(help: .init("Only this shard.", valueName: "n"))
    var shard: UInt16?

    @Option(help: .init("Only the shards of this application.", valueName: "name"))
    var application: String?

    @Flag(help: "Print further events as they happen, until Ctrl-C. An outage is printed again when it ends.")
    var follow = false

    @Flag(help: "Print one JSON object for each event.")
    var json = false

    @OptionGroup var client: ClientOptions

    /// So many fit into an answer.
    private static let eventsMax = 100_000

    private struct Answer: Decodable {
        var complete: Bool
        var cursor: String
        var omitted: Int
        var events: [EventAnswer]
    }

    func validate() throws {
        if follow, until != nil { throw ValidationError("--follow has no end. Leave --until out.") }
    }

    func run() async throws {
        var client = try client.client()
        client.patience = .seconds(30)
        var answer = try await read(client, since: since)
        // A node that does not keep the history may need several tries to copy it.
        for _ in 0..<3 where !answer.complete { answer = try await read(client, since: since) }
        if !answer.complete {
            StandardError.write(
                line: "This node could not get all records from the others. Some events may be missing.")
        }
        if answer.omitted > 0 {
            StandardError.write(
                line: "\(answer.omitted) earlier events are left out. Use --until to see them.")
        }
        if answer.events.isEmpty, !json, !follow { print("No events in this time.") }
        let terminal = Terminal.ofOutput(environment: RunSettings.Host.environment)
        var printed: [String: [String?]] = [:]
        var isLost = false
        while true {
            // An event may come again with an earlier time, from another observer.
            let news = answer.events.filter {
                (json || $0.toldBy == nil)
                    && printed.updateValue([$0.state, $0.text], forKey: $0.id) != [$0.state, $0.text]
            }
            if !news.isEmpty {
                StandardOutput.write(
                    json ? try news.map(Self.line).joined() : EventsScreen.screen(news).text(on: terminal))
            }
            guard follow else { return }
            try await Task.sleep(for: .seconds(1))
            do {
                answer = try await read(client, since: since, after: answer.cursor)
                isLost = false
            } catch {
                if !isLost { StandardError.write(line: "\(error) Trying again.") }
                isLost = true
            }
        }
    }

    private func read(_ client: NodeClient, since: String?, after cursor: String? = nil) async throws(Failure)
        -> Answer
    {
        struct Refusal: Decodable { var detail: String }
        let parameters = [
            ("since", cursor == nil ? since : "30d"), ("until", until), ("shard", shard.map(String.init)),
            ("application", application), ("after", cursor), ("limit", "\(Self.eventsMax)"),
        ]
        let query = parameters.compactMap { name, value in
            value.map { "\(name)=\(PercentEncoding.segment($0))" }
        }
        let response = try await client.get(
            "/v1/history?" + query.joined(separator: "&"), allowing: [400, 404])
        guard response.status < 400 else {
            let detail = try NodeClient.decode(Refusal.self, from: response).detail
            if detail == "not found" {
                throw .failed("The node at \(client.endpoint) keeps no history. Upgrade it.")
            }
            throw .usage(response.status == 400 ? "--\(detail)." : "--application: \(detail).")
        }
        return try NodeClient.decode(Answer.self, from: response)
    }

    private static func line(_ event: EventAnswer) throws -> String {
        let encoder = JSONEncoder()
        (encoder.keyEncodingStrategy, encoder.outputFormatting) = (
            .convertToSnakeCase, [.sortedKeys, .withoutEscapingSlashes]
        )
        return String(decoding: try encoder.encode(event), as: UTF8.self) + "\n"
    }
}
