package import GossipCore

/// Says when to repeat a question, and to which node. It stays with one source until that is silent too often or gone.
package struct Retry: Sendable {
    package private(set) var source: NodeID?
    package private(set) var attempts = 0
    package private(set) var isAnswered = true
    /// The time from the last question or answer to the next question.
    package var wait = Instant.Span.zero
    /// nil while it does not ask.
    private var since: Instant?
    private var silences = 0
    private var timeout: Instant.Span
    private let timeouts: ClosedRange<Instant.Span>

    /// - Parameter timeouts: the timeout doubles with each source that is left for its silence.
    package init(timeouts: ClosedRange<Instant.Span>) {
        (self.timeouts, timeout) = (timeouts, timeouts.lowerBound)
    }

    package var dueAt: Instant? { since.map { $0 + wait } }

    package func isDue(at now: Instant) -> Bool { dueAt.map { $0 <= now } ?? false }

    /// - Returns: the node to ask now; nil without sources.
    package mutating func ask(_ sources: [NodeID], at now: Instant) -> NodeID? {
        (isAnswered, since, wait) = (false, now, timeout)
        attempts += 1
        if source.map({ !sources.contains($0) }) ?? true { source = sources.first }
        return source
    }

    /// - Parameter silencesMax: unanswered questions after which a source is left.
    /// - Returns: the node to ask, if the first or a further question is due.
    package mutating func askIfDue(_ sources: [NodeID], silencesMax: Int = 1, at now: Instant) -> NodeID? {
        guard since != nil else { return ask(sources, at: now) }
        guard isDue(at: now) else { return nil }
        if !isAnswered { silences += 1 }
        if !isAnswered, silences >= silencesMax {
            timeout = min(timeout * 2, timeouts.upperBound)
            moveOn(sources)
        }
        return ask(sources, at: now)
    }

    /// A part of an answer has come.
    mutating func onProgress() { silences = 0 }

    mutating func onAnswer(askingAgainIn pause: Instant.Span, at now: Instant) {
        isAnswered = true
        postpone(by: pause, at: now)
    }

    mutating func postpone(by span: Instant.Span, at now: Instant) { (since, wait) = (now, span) }

    mutating func moveOn(_ sources: [NodeID]) {
        silences = 0
        if let place = source.flatMap(sources.firstIndex) { source = sources[(place + 1) % sources.count] }
    }

    /// It keeps its source for the next time.
    mutating func stop() { (since, silences, timeout) = (nil, 0, timeouts.lowerBound) }
}
