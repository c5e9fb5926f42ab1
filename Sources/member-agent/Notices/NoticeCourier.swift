import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOCore
import NIOHTTP1
import Operations
import Synchronization

/// Sends changes to one webhook, in the background.
final class NoticeCourier: Sendable {
    enum Kind: Sendable {
        /// - Parameter content: `NoticeSettings.content`.
        case discord(content: String?)
        case generic
    }

    private struct State {
        var queue = NoticeQueue()
        var sending: Task<Void, Never>?
        var throttle = LogThrottle()
        var failure: Findings.WebhookFailure?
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

    init(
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

    var sendsJSON: Bool { if case .generic = kind { true } else { false } }

    var isIdle: Bool { state.withLock { $0.queue.isEmpty } }

    /// Why the webhook does not accept messages; nil again after the next delivery.
    var failure: Findings.WebhookFailure? { state.withLock { $0.failure } }

    /// Queues changes, and sends a batch if one is due.
    func look(_ notices: [Notice], changes: [DeprecatedChanges.Item] = [], at now: Instant) {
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
    func finish(within timeout: TimeAmount, on loop: any EventLoop) async {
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
        let request = HTTPRequest(
            method: .POST, headers: ["User-Agent": DiscordAsker.userAgent, "Accept": "*/*"], body: body)
        let outcome: NoticeQueue.Outcome
        let reason: String
        // The text of an error may name the host, so only the log gets it.
        var summary = "The webhook does not answer; the node's log has the error"
        do {
            let response = try await client.send(
                request, to: sendsJSON ? hook.address : DiscordWebhook.confirming(hook.address))
            outcome = NoticeQueue.Outcome(response)
            let explanation = sendsJSON ? nil : DiscordWebhook.explanation(in: response, from: hook.address)
            reason = "status \(response.status)" + (explanation.map { ": \($0)" } ?? "")
            summary = "The webhook answered with \(reason)"
        } catch {
            outcome = .failed
            reason = "\(error)"
        }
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
                state.failure = Findings.WebhookFailure(
                    setting: hook.origin, reason: summary, since: state.failure?.since ?? Clocks.wall())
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
    init(_ response: HTTPResponse) {
        switch response.status {
        case 200..<300: self = .delivered
        case 400, 413, 422: self = .rejected
        // Redirects are not followed: the target could be anyone.
        case 300..<400, 401, 403, 404, 405, 410: self = .refused
        case 429: self = .limited(DiscordReply.pause(response))
        default: self = .failed
        }
    }
}
