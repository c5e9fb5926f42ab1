import GossipCore

/// Gets histories of metrics from voters: those that somebody looks at, and at a new voter all of them,
/// little by little.
struct HistoryFetcher: Sendable {
    private struct Question: Sendable {
        var subject: HistorySubject
        var retry = Retry(timeouts: patience...patience)
        /// By index.
        var parts: [Int: [Trend.Point]] = [:]

        mutating func askIfDue(_ sources: [NodeID], at now: Instant, into effects: inout Effects) {
            guard !sources.isEmpty,
                let source = retry.askIfDue([sources[retry.attempts % sources.count]], at: now)
            else { return }
            parts = [:]
            effects.append(.send(to: source, ReportMessage.history(of: subject).encoded))
        }
    }

    static let patience = Instant.Span.milliseconds(400)
    static let asksMax = 3
    /// A new voter asks for fifty histories a second, 100 KB: those of 5,000 clusters take less than two
    /// minutes.
    static let batch = 5
    static let batchPause = Instant.Span.milliseconds(100)

    private var open: [Question] = []
    /// Subjects whose history was fetched, and has been kept up to date here since.
    private var here: Set<HistorySubject> = []
    /// To be copied, the next one last.
    private var backlog: [HistorySubject] = []
    private var batchAt: Instant?

    var nextDeadline: Instant? { open.reduce(batchAt) { Instant.earlier($0, $1.retry.dueAt) } }

    /// Whether an answer about this is awaited.
    func isOpen(_ subject: HistorySubject) -> Bool { open.contains { $0.subject == subject } }

    /// Somebody looks at this.
    mutating func fetch(
        _ subject: HistorySubject, from sources: [NodeID], at now: Instant, into effects: inout Effects
    ) {
        guard !here.contains(subject), !isOpen(subject), !sources.isEmpty else { return }
        open.append(Question(subject: subject))
        open[open.count - 1].askIfDue(sources, at: now, into: &effects)
    }

    /// Begins to fetch all of these, little by little.
    mutating func copy(_ subjects: [HistorySubject], at now: Instant) {
        backlog = subjects.reversed()
        batchAt = now
    }

    /// This node was sent no reports for a while, so its histories have gaps. They are fetched again when
    /// somebody looks.
    mutating func lapse() { here.removeAll() }

    mutating func wake(_ sources: [NodeID], at now: Instant, into effects: inout Effects) {
        guard let due = nextDeadline, due <= now else { return }
        open.removeAll { $0.retry.isDue(at: now) && ($0.retry.attempts >= Self.asksMax || sources.isEmpty) }
        for place in open.indices { open[place].askIfDue(sources, at: now, into: &effects) }
        guard let batchAt, batchAt <= now else { return }
        for subject in backlog.suffix(Self.batch).reversed() {
            fetch(subject, from: sources, at: now, into: &effects)
        }
        backlog.removeLast(min(Self.batch, backlog.count))
        self.batchAt = backlog.isEmpty ? nil : now + Self.batchPause
    }

    /// - Returns: the whole history, once its last part came.
    mutating func take(_ part: HistoryPart, from node: NodeID) -> [Trend.Point]? {
        guard let place = open.firstIndex(where: { $0.subject == part.subject && $0.retry.source == node })
        else {
            return nil
        }
        open[place].parts[part.index] = part.points
        let parts = open[place].parts
        guard parts.count == part.count else { return nil }
        open.remove(at: place)
        here.insert(part.subject)
        return (0..<part.count).flatMap { parts[$0] ?? [] }
    }
}
