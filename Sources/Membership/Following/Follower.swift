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
    private var source: NodeID?
    /// The run of the source that numbered the changes. Those up to `have` are here.
    private(set) var run: UInt64 = 0
    private var have: UInt64 = 0
    /// Parts of an answer that arrived before the part in front of them.
    private var early: [FollowMessage.Changes] = []

    private var wantedUntil: Instant?
    /// When to ask the next time; nil while nobody is interested.
    private var askAt: Instant?
    private var isAnswered = true
    private var silences = 0
    /// Sources in a row that had no place.
    private var refusals = 0
    private var patience = patienceMin
    /// When this node last had everything that the source had.
    private var completeAt: Instant?
    /// Whether what is here, if anything, is from before a time in which nobody was interested.
    var isLapsed = true

    init(_ topic: Topic) { self.topic = topic }

    var nextDeadline: Instant? { askAt }

    /// Whether it keeps up with a source, or tries to.
    var isFollowing: Bool { askAt != nil }

    /// Whether all that the source had is here.
    var isComplete: Bool { isAnswered && run != 0 }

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
        (patience, silences, refusals) = (Self.patienceMin, 0, 0)
        ask(sources, at: now, into: &effects)
    }

    mutating func wake(_ sources: [NodeID], at now: Instant, into effects: inout Effects) {
        guard let askAt, askAt <= now else { return }
        guard let wantedUntil, now < wantedUntil else {
            (self.askAt, isLapsed) = (nil, true)
            return
        }
        if !isAnswered {
            silences += 1
            if run == 0 || silences >= Self.silencesMax {
                patience = min(patience * 2, Self.patienceMax)
                moveOn(sources)
            }
        }
        ask(sources, at: now, into: &effects)
    }

    /// Takes a part of an answer.
    /// - Returns: the rows that continue what is here, in the order of their changes.
    mutating func take(
        _ changes: FollowMessage.Changes, from node: NodeID, _ sources: [NodeID], at now: Instant,
        into effects: inout Effects
    ) -> [[UInt8]] {
        guard node == source, isFollowing else { return [] }
        (silences, refusals) = (0, 0)
        if changes.run != run {
            guard run == 0 else {
                // The source restarted, and may know less than others.
                (run, have) = (0, 0)
                moveOn(sources)
                ask(sources, at: now, into: &effects)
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
            isAnswered = true
            askAt = now + Self.pause
        } else if isEnd {
            ask(sources, at: now, into: &effects)
        } else if changes.isLast {
            // A part before this one is late or lost.
            askAt = now + Self.overtaking
        }
        return rows
    }

    /// The source has no place.
    mutating func refused(by node: NodeID, _ sources: [NodeID], at now: Instant, into effects: inout Effects)
    {
        guard node == source, isFollowing else { return }
        refusals += 1
        moveOn(sources)
        if refusals < sources.count {
            ask(sources, at: now, into: &effects)
        } else {
            refusals = 0
            isAnswered = true
            askAt = now + Self.pause
        }
    }

    private mutating func ask(_ sources: [NodeID], at now: Instant, into effects: inout Effects) {
        isAnswered = false
        askAt = now + patience
        early.removeAll()
        if source.map({ !sources.contains($0) }) ?? true {
            source = sources.first
            (run, have) = (0, 0)
        }
        guard let source else { return }
        effects.append(.send(to: source, FollowMessage.follow(topic, run: run, after: have).encoded))
    }

    /// Goes to the next source, which is asked from the beginning. If there is only one, it is asked again
    /// from where it was.
    private mutating func moveOn(_ sources: [NodeID]) {
        silences = 0
        guard let place = source.flatMap({ sources.firstIndex(of: $0) }), sources.count > 1 else { return }
        source = sources[(place + 1) % sources.count]
        (run, have) = (0, 0)
    }
}
