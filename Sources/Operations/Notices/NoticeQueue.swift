import DequeModule
package import GossipCore

/// The changes that wait for one webhook, and the time of the next request. It has no clock and no network.
///
/// A burst becomes one request: the first change waits a little for others. A failed request is retried with
/// exponential back-off. A full queue drops its oldest changes.
package struct NoticeQueue: Sendable {
    package struct Batch: Hashable, Sendable {
        /// Oldest first.
        package var notices: [Notice]
        /// How many older changes were dropped since the previous batch.
        package var dropped: Int
        package var changes: [DeprecatedChanges.Item] = []
    }

    package enum Outcome: Hashable, Sendable {
        case delivered
        /// The content is invalid: a retry is useless.
        case rejected
        /// The webhook is gone, or its URL is wrong.
        case refused
        /// Status 429: wait for this long.
        case limited(Instant.Span)
        case failed
    }

    private var waiting: Deque<Notice> = []
    private var changes: Deque<DeprecatedChanges.Item> = []
    private var dropped = 0
    /// The batch that is being sent.
    private var inFlight: Batch?
    /// When the oldest waiting change was added.
    private var since: Instant?
    private var notBefore = Instant.zero
    private var failures = 0

    /// More than 500 clusters cause when half of them die; about 200 KB.
    static let waitingMax = 1_000
    static let batchMax = 500
    /// How long the first change waits for others. The death of a host shows within this time in all its clusters
    /// and shards.
    static let gather = Instant.Span.seconds(2)
    /// The pause between two requests; Discord allows 30 a minute for a webhook.
    static let pause = Instant.Span.seconds(5)
    static let retryMin = Instant.Span.seconds(2)
    static let retryMax = Instant.Span.seconds(300)
    /// The pause after `refused`, which only an operator can fix.
    static let refusedPause = Instant.Span.seconds(600)

    package init() {}

    package var isEmpty: Bool { since == nil && inFlight == nil }

    /// Adds changes.
    /// - Returns: how many older ones were dropped because the queue was full.
    package mutating func add(_ notices: [Notice], changes: [DeprecatedChanges.Item] = [], at now: Instant)
        -> Int
    {
        guard !notices.isEmpty || !changes.isEmpty else { return 0 }
        since = since ?? now
        self.changes.append(contentsOf: changes)
        waiting.append(contentsOf: notices)
        return shorten()
    }

    /// Takes the next batch to send. Call `ended` with its outcome.
    /// - Parameter isLast: whether the process ends. The batch then does not wait for more changes.
    /// - Returns: nil if nothing is due.
    package mutating func take(at now: Instant, isLast: Bool = false) -> Batch? {
        guard inFlight == nil, let since, isLast || since + Self.gather <= now,
            notBefore <= now || isLast && failures == 0
        else { return nil }
        let batch = Batch(
            notices: Array(waiting.prefix(Self.batchMax)), dropped: dropped,
            changes: Array(changes.prefix(Self.batchMax)))
        changes.removeFirst(batch.changes.count)
        waiting.removeFirst(batch.notices.count)
        dropped = 0
        self.since = waiting.isEmpty && changes.isEmpty ? nil : now
        inFlight = batch
        return batch
    }

    /// Records the outcome of the batch that was taken last.
    package mutating func ended(_ outcome: Outcome, at now: Instant) {
        guard let batch = inFlight else { return }
        inFlight = nil
        switch outcome {
        case .delivered, .rejected:
            failures = 0
            notBefore = now + Self.pause
            return
        case .limited(let span):
            failures += 1
            notBefore = now + span
        case .refused:
            failures += 1
            notBefore = now + Self.refusedPause
        case .failed:
            let doubled = Self.retryMin * (1 << min(failures, 10))
            failures += 1
            notBefore = now + min(doubled, Self.retryMax)
        }
        waiting.prepend(contentsOf: batch.notices)
        changes.prepend(contentsOf: batch.changes)
        since = since ?? now
        dropped += batch.dropped
        _ = shorten()
    }

    private mutating func shorten() -> Int {
        let surplus = max(0, waiting.count - Self.waitingMax)
        waiting.removeFirst(surplus)
        let surplusChanges = max(0, changes.count - Self.waitingMax)
        changes.removeFirst(surplusChanges)
        dropped += surplus + surplusChanges
        return surplus + surplusChanges
    }
}
