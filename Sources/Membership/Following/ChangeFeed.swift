import GossipCore
import Sharding

/// The source's side of a topic: what changed, and who follows it.
struct ChangeFeed<Key: Hashable & Sendable>: Sendable {
    /// Further followers go to another source. 64 followers of 5,000 clusters take 3 MB a second.
    static var followersMax: Int { 64 }
    /// A follower that has not asked for this long loses its place. Followers ask once a second.
    static var patience: Instant.Span { .seconds(5) }
    /// Messages in one answer: 19 KB, a tenth of what the buffer of a socket holds.
    static var messagesMax: Int { 16 }

    let topic: Topic
    private let run: UInt64
    private var log = ChangeLog<Key>()
    private var askedAt: [NodeID: Instant] = [:]

    /// - Parameter run: random, and a new one whenever the log begins anew.
    init(_ topic: Topic, run: UInt64) {
        self.topic = topic
        // Zero means a follower that has nothing yet.
        self.run = max(run, 1)
    }

    /// A key is new, or means something else now.
    mutating func mark(_ key: Key) { log.mark(key) }

    /// Followers are told no more about a key, but keep what they know.
    mutating func remove(_ key: Key) { log.remove(key) }

    /// Answers a `follow`.
    /// - Parameters:
    ///   - places: admits more than `followersMax`, for a small topic.
    ///   - row: what to tell of a key now, at most `FollowMessage.rowBytesMax`; nil for nothing.
    /// - Returns: the messages to send to the follower.
    mutating func answer(
        _ node: NodeID, run: UInt64, after: UInt64, places: Int = 0, isPacked: Bool = false, at now: Instant,
        row: (Key) -> [UInt8]?
    ) -> [FollowMessage] {
        guard admit(node, places: max(places, Self.followersMax), at: now) else { return [.full(topic)] }
        var from = run == self.run && after <= log.newest ? after : 0
        var answers: [FollowMessage.Changes] = []
        repeat {
            var next = changes(after: from, isPacked: isPacked, row)
            // The longest rows fit only without the head of a pack.
            if isPacked, next.rows.isEmpty { next = changes(after: from, isPacked: false, row) }
            from = next.to
            answers.append(next)
        } while from < log.newest && answers.count < Self.messagesMax
        answers[answers.count - 1].isLast = true
        return answers.map { .changes(topic, $0) }
    }

    /// The next changes, as many as fit a message.
    private func changes(after from: UInt64, isPacked: Bool, _ row: (Key) -> [UInt8]?)
        -> FollowMessage.Changes
    {
        var changes = FollowMessage.Changes(
            run: run, from: from, to: from, newest: log.newest, isLast: false, rows: [], isPacked: isPacked)
        var pack = Pack()
        var room = Limits.messageBytesMax - FollowMessage.Changes.headBytesMax
        while let (number, key) = log.next(after: changes.to) {
            if let row = row(key) {
                precondition(row.count <= FollowMessage.rowBytesMax)
                // Two bytes of length.
                guard isPacked ? pack.add(row, bytesMax: room) : row.count + 2 <= room else { return changes }
                if !isPacked { room -= row.count + 2 }
                changes.rows.append(row)
            }
            changes.to = number
        }
        changes.to = log.newest
        return changes
    }

    private mutating func admit(_ node: NodeID, places: Int, at now: Instant) -> Bool {
        if askedAt[node] == nil, askedAt.count >= places {
            askedAt = askedAt.filter { now - $0.value <= Self.patience }
            guard askedAt.count < places else { return false }
        }
        askedAt[node] = now
        return true
    }
}
