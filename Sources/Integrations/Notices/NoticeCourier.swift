package import AgentClient
package import AgentSettings
package import GossipCore
import GossipRuntime
package import Logging
package import Membership
package import NIOCore
import NIOHTTP1
package import Operations
import Synchronization
package import ViewerHTTP

/// Sends changes to one webhook, in the background.
package final class NoticeCourier: Sendable {
    package enum Kind: Sendable {
        /// - Parameter content: `NoticeSettings.content`.
        case discord(content: String?)
        case generic
    }

    private struct State {
        var queue = NoticeQueue()
        var sending: Task<Void, Never>?
        var throttle = LogThrottle()
        var failure: HostReport.WebhookFailure?
        var failuresInARow = 0
    }

    /// A timeout, a 5xx or a 429 is a problem only if the retries fail too.
    private static let transientFailuresMax = 2

    private let kind: Kind
    private let hook: NoticeSettings.Hook
    private let client: WebClient
    private let node: (name: String, id: NodeID)
    /// The address of this node's view.
    private let link: @Sendable () -> String?
    private let log: Logger
    private let state = Mutex(State())

    package init(
        _ kind: Kind, to hook: NoticeSettings.Hook, client: WebClient, node: (name: String, id: NodeID),
        link: @escaping @Sendable () -> String? = { nil }, log: Logger
    ) {
        self.kind = kind
        self.hook = hook
        self.client = client
        self.node = node
        self.link = link
        self.log = log
    }

    package var sendsJSON: Bool { if case .generic = kind { true } else { false } }

    package var isIdle: Bool { state.withLock { $0.queue.isEmpty } }

    /// Why the webhook does not accept messages; nil again after the next delivery.
    package var failure: HostReport.WebhookFailure? { state.withLock { $0.failure } }

    /// Queues changes, and sends a batch if one is due.
    package func look(_ notices: [Notice], changes: [DeprecatedChanges.Item] = [], at now: Instant) {
        let (dropped, isLogged) = state.withLock { state in
            let dropped = state.queue.add(notices, changes: sendsJSON ? changes : [], at: now)
            return (dropped, dropped > 0 && state.throttle.allows("dropped", at: now))
        }
        if isLogged {
            log.warning(
                "webhook does not accept changes; the oldest ones were dropped",
                metadata: ["webhook": "\(hook.origin)", "dropped": "\(dropped)"])
        }
        send(at: now, isLast: false)
    }

    /// Sends the rest before the process ends.
    package func finish(within timeout: TimeAmount, on loop: any EventLoop) async {
        let end = loop.makePromise(of: Void.self)
        let alarm = loop.scheduleTask(in: timeout) { end.succeed() }
        Task {
            await self.state.withLock { $0.sending }?.value
            self.send(at: Clocks.monotonic(), isLast: true)
            await self.state.withLock { $0.sending }?.value
            end.succeed()
        }
        try? await end.futureResult.get()
        alarm.cancel()
    }

    /// Sends a test message once, past the queue. Its outcome counts for `failure`.
    package func test() async -> WebhookTest {
        let body =
            switch kind {
            case .discord(let content):
                DiscordMessage(testFrom: node.name, template: content, link: link()).body
            case .generic: NoticeDocument(testFrom: node.name, id: node.id).body
            }
        let (outcome, status, summary, reason) = await post(body)
        state.withLock { state in
            if case .limited = outcome { return }
            state.failure = outcome == .delivered ? nil : .init(setting: hook.origin, reason: summary)
        }
        log.notice(
            outcome == .delivered
                ? "webhook accepted a test message" : "webhook did not accept a test message",
            metadata: ["webhook": "\(hook.origin)", "address": "\(hook.address)", "reason": "\(reason)"])
        return WebhookTest(
            setting: hook.origin, isDelivered: outcome == .delivered, status: status, detail: summary)
    }

    /// - Returns: a `summary` for anybody, and a `reason` only for the log, because the text of an error may name the host.
    private func post(_ body: [UInt8]) async
        -> (outcome: NoticeQueue.Outcome, status: Int?, summary: String, reason: String)
    {
        let request = HTTPRequest(
            method: .POST, headers: ["User-Agent": DiscordAsker.userAgent, "Accept": "*/*"], body: body)
        let discord = sendsJSON ? nil : hook.address
        do {
            let response = try await client.send(
                request, to: discord.map(DiscordWebhook.confirming) ?? hook.address)
            let explanation = discord.flatMap { DiscordWebhook.explanation(in: response, from: $0) }
            let reason = "status \(response.status)" + (explanation.map { ": \($0)" } ?? "")
            let outcome = NoticeQueue.Outcome(response, discord: discord)
            return (outcome, response.status, "The webhook answered with \(reason)", reason)
        } catch {
            return (.failed, nil, "The webhook does not answer; the node's log has the error", "\(error)")
        }
    }

    private func send(at now: Instant, isLast: Bool) {
        state.withLock { state in
            guard let batch = state.queue.take(at: now, isLast: isLast) else { return }
            state.sending = Task { await self.deliver(batch) }
        }
    }

    private func deliver(_ batch: NoticeQueue.Batch) async {
        let body =
            switch kind {
            case .discord(let content):
                DiscordMessage(batch, template: content, node: node.name, link: link()).body
            case .generic: NoticeDocument(batch, node: node.name, id: node.id).body
            }
        let (outcome, _, summary, reason) = await post(body)
        let now = Clocks.monotonic()
        let isLogged = state.withLock { state in
            state.queue.ended(outcome, at: now)
            state.sending = nil
            state.failuresInARow = outcome == .delivered ? 0 : state.failuresInARow + 1
            if outcome == .delivered {
                state.failure = nil
            } else if outcome == .rejected || outcome == .refused
                || state.failuresInARow > Self.transientFailuresMax
            {
                state.failure = HostReport.WebhookFailure(
                    setting: hook.origin, reason: summary)
            }
            return state.throttle.allows("\(outcome)", at: now)
        }
        report(outcome, reason, batch.notices.count, isLogged: isLogged)
    }

    private func report(_ outcome: NoticeQueue.Outcome, _ reason: String, _ count: Int, isLogged: Bool) {
        let metadata: Logger.Metadata = [
            "webhook": "\(hook.origin)", "address": "\(hook.address)", "changes": "\(count)",
            "reason": "\(reason)",
        ]
        switch outcome {
        case .delivered: log.debug("changes sent to the webhook", metadata: metadata)
        case _ where !isLogged: break
        case .rejected:
            log.error("webhook rejected the changes as invalid; they are dropped", metadata: metadata)
        case .refused: log.error("webhook refused the request; check its URL", metadata: metadata)
        case .limited, .failed:
            log.warning("webhook did not accept the changes; will retry", metadata: metadata)
        }
    }
}

extension NoticeQueue.Outcome {
    /// - Parameter discord: the address, if it is a Discord webhook.
    init(_ response: HTTPResponse, discord: WebAddress? = nil) {
        switch response.status {
        case 200..<300: self = .delivered
        case 400, 413, 422: self = .rejected
        // Redirects are not followed: the target could be anyone.
        case 300..<400, 401, 403, 404, 405, 410: self = .refused
        case 429: self = .limited(DiscordReply.pause(response, from: discord))
        default: self = .failed
        }
    }
}
