import GossipCore

/// The follower's side of a topic: keeps up with one source while somebody is interested.
///
/// It asks for what changed since the last answer: once a second, and at once while there is more. When a
/// source is silent, full or restarted, the follower goes to the next one. It keeps what it was told, and
/// the next time it goes on from there.
struct Follower: Sendable {
    /// How long a new source has for its first answer. The time doubles with each source that gives none, and
    /// so adapts to a slow network.
    static let patienceMin = Instant.Span.milliseconds(300)
    static let patienceMax = Instant.Span.milliseconds(2_400)
    /// Unanswered questions after which a source that answered before is left.
    static let silencesMax = 4
    static let pause = Instant.Span.seconds(1)
    /// How long to wait for a datagram that a later one may have overtaken.
    static let overtaking = Instant.Span.milliseconds(20)
    /// A copy that was complete this recently counts as live, so that a few answers may be lost.
    static let liveSpan = Instant.Span.seconds(5)

    let topic: Topic
    private var retry = Retry(timeouts: patienceMin...patienceMax) {
        // Another source is asked from the beginning.
        didSet { if retry.source != oldValue.source { (run, have) = (0, 0) } }
    }
    /// The run of the source that numbered the changes. Those up to `have` are here.
    private(set) var run: UInt64 = 0
    private var have: UInt64 = 0
    /// Parts of an answer that arrived before the part in front of them.
    private var early: [FollowMessage.Changes] = []

    private var wantedUntil: Instant?
    /// Sources in a row that had no place.
    private var refusals = 0
    /// When this node last had everything that the source had.
    private var completeAt: Instant?
    /// Whether what is here, if anything, is from before a time in which nobody was interested.
    var isLapsed = true

    init(_ topic: Topic) { self.topic = topic }

    var nextDeadline: Instant? { retry.dueAt }

    /// Whether it keeps up with a source, or tries to.
    var isFollowing: Bool { retry.dueAt != nil }

    /// Whether all that the source had is here.
    var isComplete: Bool { retry.isAnswered && run != 0 }

    /// Whether what is here is at most some seconds old.
    func isLive(at now: Instant) -> Bool {
        !isLapsed && completeAt.map { now - $0 <= Self.liveSpan } ?? false
    }

    /// The age of what is here, up to the time for which it counts as live.
    func lag(at now: Instant) -> Instant.Span {
        min(max(now - (completeAt ?? .zero), .zero), Self.liveSpan)
    }

    /// Follows until `end`, because somebody is interested.
    /// - Parameter sources: the first is asked first.
    mutating func follow(
        until end: Instant, _ sources: [NodeID], at now: Instant, into effects: inout Effects
    ) {
        wantedUntil = max(wantedUntil ?? end, end)
        guard !isFollowing else { return }
        refusals = 0
        ask(retry.ask(sources, at: now), into: &effects)
    }

    mutating func wake(_ sources: [NodeID], at now: Instant, into effects: inout Effects) {
        guard retry.isDue(at: now) else { return }
        guard let wantedUntil, now < wantedUntil else {
            isLapsed = true
            return retry.stop()
        }
        ask(retry.askIfDue(sources, silencesMax: run == 0 ? 1 : Self.silencesMax, at: now), into: &effects)
    }

    /// Takes a part of an answer.
    /// - Returns: the rows that continue what is here, in the order of their changes.
    mutating func take(
        _ changes: FollowMessage.Changes, from node: NodeID, _ sources: [NodeID], at now: Instant,
        into effects: inout Effects
    ) -> [[UInt8]] {
        guard node == retry.source, isFollowing else { return [] }
        refusals = 0
        retry.onProgress()
        if changes.run != run {
            guard run == 0 else {
                // The source restarted, and may know less than others.
                (run, have) = (0, 0)
                retry.moveOn(sources)
                ask(retry.ask(sources, at: now), into: &effects)
                return []
            }
            guard changes.from == 0 else { return [] }
            run = changes.run
        }
        early.append(changes)
        var rows: [[UInt8]] = []
        var isEnd = false
        while let place = early.firstIndex(where: { $0.from <= have }) {
            let next = early.remove(at: place)
            // Rows that were taken before are not taken again.
            if next.to > have { rows += next.rows }
            have = max(have, next.to)
            isEnd = isEnd || next.isLast
        }
        if isEnd, have >= changes.newest {
            (completeAt, isLapsed) = (now, false)
            retry.onAnswer(askingAgainIn: Self.pause, at: now)
        } else if isEnd {
            ask(retry.ask(sources, at: now), into: &effects)
        } else if changes.isLast {
            // A part before this one is late or lost.
            retry.postpone(by: Self.overtaking, at: now)
        }
        return rows
    }

    /// The source has no place.
    mutating func refused(by node: NodeID, _ sources: [NodeID], at now: Instant, into effects: inout Effects)
    {
        guard node == retry.source, isFollowing else { return }
        refusals += 1
        retry.moveOn(sources)
        if refusals < sources.count {
            ask(retry.ask(sources, at: now), into: &effects)
        } else {
            refusals = 0
            retry.onAnswer(askingAgainIn: Self.pause, at: now)
        }
    }

    private mutating func ask(_ source: NodeID?, into effects: inout Effects) {
        early.removeAll()
        guard let source else { return }
        effects.append(.send(to: source, FollowMessage.follow(topic, run: run, after: have).encoded))
    }
}
