package import Console
import GossipCore
package import GossipRuntime
import Operations

/// `GET /v1/action` and `GET /v1/action/check`. With `--json`, a command prints it as its result.
package struct ActionAnswer: Codable {
    package var kind: String
    package var startedAt: String? = nil
    package var state: String
    package var done: Int? = nil
    package var total: Int? = nil
    package var secondsLeft: Double? = nil
    package var message: String
    package var steps: [String] = []
    package var failedCluster: String? = nil

    package init(kind: String, state: String, message: String, steps: [String] = []) {
        self.kind = kind
        self.state = state
        self.message = message
        self.steps = steps
    }

    package var isSuccess: Bool { state == "done" || state == "possible" }
}

extension NodeClient {
    private struct Refusal: Decodable { var detail: String }

    /// At the default `--timeout`, a node that is back within this time resumes its action.
    private static let restartPatience = Instant.Span.seconds(Rollout.timeoutSeconds)

    /// Starts an action, and follows it until it ends.
    /// - Parameters:
    ///   - path: with a query.
    ///   - renewed: finds the node again, which has another token after each start.
    package func perform(
        _ kind: String, _ path: String, on display: ProgressDisplay, renewed: () -> NodeClient? = { nil }
    ) async throws -> ActionAnswer {
        let response = try await post(path, allowing: [400, 404, 409, 503])
        guard response.status < 400 else {
            let detail = try Self.decode(Refusal.self, from: response).detail
            // A whole sentence says itself what was changed.
            let isBare = detail.first?.isLowercase == true && response.status != 503
            return ActionAnswer(
                kind: kind, state: "failed", message: isBare ? "Nothing was changed: \(detail)" : detail)
        }
        guard var action = try? Self.decode(ActionAnswer.self, from: response) else {
            return ActionAnswer(
                kind: kind, state: "done", message: "The node has done that, but is too old to check it first"
            )
        }
        let startedAt = action.startedAt
        var (display, printed, heardAt) = (display, 0, Clocks.monotonic())
        defer { display.clear() }
        while true {
            for step in action.steps.dropFirst(printed) { display.say(step) }
            printed = action.steps.count
            guard action.state == "running" else { return action }
            let bar = ProgressBar(
                done: action.done ?? 0, total: action.total ?? 0, secondsLeft: action.secondsLeft)
            display.show(bar, action.message, at: Clocks.monotonic())
            try await Task.sleep(for: .seconds(1))
            guard let response = try? await (renewed() ?? self).get("/v1/action", allowing: [404, 429]) else {
                guard Clocks.monotonic() - heardAt < Self.restartPatience else {
                    throw Failure.failed(
                        "The node at \(endpoint) does not answer. Repeat the command when it is back.")
                }
                action.message = "Waiting for the node at \(endpoint), which does not answer"
                continue
            }
            heardAt = Clocks.monotonic()
            if response.status == 429 { continue }
            guard response.status != 404 else {
                throw Failure.failed(
                    "The node has restarted, and does not know the action any more. Repeat the command."
                )
            }
            action = try Self.decode(ActionAnswer.self, from: response)
            guard action.startedAt == startedAt else {
                throw Failure.failed("The action has ended, and another one has begun.")
            }
        }
    }

    /// What an action would do; nil if the node is too old to tell.
    package func check(_ kind: String, _ query: [String]) async throws(Failure) -> ActionAnswer? {
        let path = "/v1/action/check?" + (["kind=\(kind)"] + query).joined(separator: "&")
        let response = try await get(path, allowing: [400, 404])
        if response.status == 404 { return nil }
        guard response.status == 400 else { return try Self.decode(ActionAnswer.self, from: response) }
        let detail = try Self.decode(Refusal.self, from: response).detail
        return ActionAnswer(kind: kind, state: "refused", message: "This is not possible: \(detail)")
    }
}
