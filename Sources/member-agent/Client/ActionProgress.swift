import GossipRuntime

/// `GET /v1/action`.
struct ActionAnswer: Decodable {
    var startedAt: String
    var state: String
    var done: Int
    var total: Int
    var message: String
    var steps: [String]
}

extension NodeClient {
    /// Starts a restart or an evacuation, and prints its progress until it ends.
    /// - Parameter path: with a query.
    /// - Throws: if it is refused, fails or is cancelled.
    func perform(_ path: String, timeout: String?) async throws {
        let query = timeout.map { "&timeout=" + PercentEncoding.segment($0) } ?? ""
        var action = try Self.decode(
            ActionAnswer.self, from: try await change(path + query, refusals: [400, 404, 409]))
        let startedAt = action.startedAt
        var printed = (steps: 0, message: "")
        func say(_ text: String) { StandardOutput.write(TerminalText.printable(text) + ".\n") }
        while true {
            for step in action.steps.dropFirst(printed.steps) { say(step) }
            guard action.state == "running" else { break }
            if action.message != printed.message { say("[\(action.done)/\(action.total)] \(action.message)") }
            printed = (action.steps.count, action.message)
            try await Task.sleep(for: .seconds(1))
            let response = try await get("/v1/action", allowing: [404, 429])
            if response.status == 429 { continue }
            guard response.status != 404 else {
                throw Failure.failed("The node has restarted, which ended the action.")
            }
            action = try Self.decode(ActionAnswer.self, from: response)
            guard action.startedAt == startedAt else {
                throw Failure.failed("The action has ended, and another one has begun.")
            }
        }
        guard action.state == "done" else {
            throw Failure.failed(TerminalText.printable(action.message) + ".")
        }
        say(action.message)
    }
}
