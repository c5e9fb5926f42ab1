import GossipCore

/// Removes the tombstones of a `Mesh`, without waiting for any member (docs/internals/formats.md, The map of a Mesh).
///
/// A write is *retired* once a member has seen it replaced, or has collected it as a tombstone. That stays true for ever,
/// whatever the clocks say. Members record it in their `Backlog`, publish it in the `Ledger`, and refuse retired writes. A
/// write that was never replaced is never retired, however late it arrives.
struct Collector: Sendable {
    /// The feature level, which a `Mesh` announces in place of a region. *Outdated* members, before 0.6.0, leave it empty.
    static let level = "4"

    private struct Write {
        let key: EntryKey
        let stamp: Stamp
        let isTombstone: Bool

        init(_ entry: Entry) {
            (key, stamp, isTombstone) = (entry.key, entry.stamp, entry.payload.first == 0)
        }

        func isIn(_ set: StampSet, keyHash: UInt64) -> Bool {
            set.contains(.init(stamp)) || isTombstone && stamp.ticks < set.horizon
                || set.contains(.init(subject: keyHash, first: stamp.ticks, last: stamp.ticks))
        }
    }

    /// A sweep reads the whole map, so pages that arrive together share one.
    private static let sweepDelay = Instant.Span.seconds(1)
    /// A writer publishes after this time. Other members know the same, so they wait longer, and mostly have nothing left.
    private static let publishDelay = Instant.Span.seconds(10)
    /// About the time in which the ledger of a full map spreads.
    private static let spreadSpan = Instant.Span.seconds(60)
    /// The tokens of the program's writes stay below this, and those of voting above.
    private static let pageTokens: UInt64 = 1 << 60

    private let own: NodeID
    private let limits: MapLimits
    /// The node's values and tombstones, by key hash.
    private var writes: [UInt64: Write] = [:]
    private var tombstoneCount = 0
    private var ledger = Ledger()
    private var backlog: Backlog
    private var search: SuccessorSearch
    /// The other living members, except outdated ones.
    private var peers: Set<NodeID> = []
    /// Whether each outdated member is living.
    private var outdated: [NodeID: Bool] = [:]
    /// The ticks of this member's last write in this run.
    private var lastTicks: UInt64?
    private var pagesWritten: UInt64 = 0
    private var sweepAt: Instant?
    private var publishAt: Instant?
    private var searchAt: Instant?
    /// Until then, this member leaves publishing to those with lower ids.
    private var quietUntil: Instant

    init(_ node: inout Node, _ restored: Restored, limits: MapLimits, at now: Instant) {
        (own, self.limits, backlog) = (node.own.id, limits, Backlog(restored))
        search = SuccessorSearch(firstID: node.configuration.boot.high)
        (sweepAt, quietUntil) = (now, now)
        for member in node.members { onMember(member.record.id, member.record, at: now) }
        for page in node.entries(in: Ledger.space) { ledger.add(page) }
        for entry in node.entries(in: SharedValue.space) {
            hold(Write(entry), at: entry.key.keyHash)
            // A stamp names one write, even if the clock was set back.
            if entry.stamp.writer == own { node.stampWrites(above: entry.stamp.ticks) }
        }
    }

    var nextDeadline: Instant? { Instant.earlier(sweepAt, Instant.earlier(publishAt, searchAt)) }

    /// An outdated member removes no entry. While one runs, the others keep theirs too, so that the maps stay equal.
    private var isPaused: Bool { outdated.values.contains(true) }

    private var rank: Int { peers.count { $0 < own } }

    /// Why there is no room for a write; nil if there is.
    func refusal(of shared: SharedValue, _ node: Node) -> MeshError? {
        let former = writes[shared.entryKey.keyHash]
        if shared.value != nil, former?.isTombstone != false, writes.count - tombstoneCount >= limits.keysMax
        {
            return MeshError("The map is full: it has \(limits.keysMax) keys. Remove some.")
        }
        guard former == nil else { return nil }
        if isPaused, node.usage.entries >= limits.keysMax {
            return MeshError(
                "The map is full: removed keys count while a member runs a release before 0.6.0. Upgrade it.")
        }
        return node.usage.entries < Limits.unreservedEntriesMax
            ? nil : MeshError("The map is full until removed keys are collected. Try again later.")
    }

    // MARK: Events

    /// - Parameter record: nil if the member was dropped.
    mutating func onMember(_ id: NodeID, _ record: MemberRecord?, at now: Instant) {
        guard id != own else { return }
        let wasPaused = isPaused
        peers.remove(id)
        outdated[id] = nil
        if let record, let state = Mesh.Member(record)?.state {
            if record.region.isEmpty {
                outdated[id] = state.isLiving
            } else if state.isLiving {
                peers.insert(id)
            }
        }
        if isPaused != wasPaused { sweepAt = now }
        if !search.isIdle { searchAt = searchAt ?? now }
    }

    mutating func onEntry(_ entry: Entry, at now: Instant, into outbox: inout Outbox) {
        if entry.key.space == Ledger.space {
            ledger.add(entry)
            sweepAt = sweepAt ?? now + Self.sweepDelay
        }
        guard entry.key.space == SharedValue.space else { return }
        let former = hold(Write(entry), at: entry.key.keyHash)
        guard !isPaused else { return }
        if let former, former.stamp != entry.stamp {
            // The ledger takes no range that ends before its horizon.
            let isAncient = former.stamp.ticks < min(ledger.retired.horizon, entry.stamp.ticks)
            backlog.add(
                isAncient ? .init(keyHash: entry.key.keyHash, before: entry.stamp) : .init(former.stamp),
                into: &outbox)
        }
        schedulePublishing(at: now)
    }

    /// This member wrote. It also retires the unused ticks since its last write, so that ranges can join.
    mutating func onWrite(_ stamp: Stamp, _ node: Node, at now: Instant, into outbox: inout Outbox) {
        let previous = exchange(&lastTicks, with: stamp.ticks)
        guard !isPaused else { return }
        if let previous, stamp.ticks - previous > 1 {
            backlog.add(.init(subject: own.low, first: previous + 1, last: stamp.ticks - 1), into: &outbox)
        }
        let isUrgent = shouldCollect(node) || backlog.ranges.count >= 4 * limits.tombstonesMax
        publishAt = Instant.earlier(publishAt, max(quietUntil, isUrgent ? now : now + Self.publishDelay))
    }

    /// This member is about to leave, and its backlog must not leave with it.
    mutating func onLeave(at now: Instant) { publishAt = now }

    /// - Returns: the answer, if the message needs one.
    mutating func onMessage(_ bytes: [UInt8], from peer: NodeID) -> [UInt8]? {
        search.onMessage(bytes, from: peer) { [writes] version in
            writes[version.keyHash].map { !$0.isTombstone && $0.stamp > version.stamp } ?? false
        }
    }

    // MARK: Timers

    /// Does what is due.
    /// - Returns: the pages to put and the messages to send.
    mutating func wake(_ node: inout Node, at now: Instant, into outbox: inout Outbox) -> [Command] {
        func isDue(_ deadline: Instant?) -> Bool { deadline.map { $0 <= now } ?? false }
        if isDue(sweepAt) || sweepAt != nil && isDue(publishAt) { sweep(&node, at: now, into: &outbox) }
        return (isDue(publishAt) ? publish(node, at: now) : [])
            + (isDue(searchAt) ? advanceSearch(&node, at: now, into: &outbox) : [])
    }

    /// Applies the ledger to the map.
    private mutating func sweep(_ node: inout Node, at now: Instant, into outbox: inout Outbox) {
        sweepAt = nil
        for key in ledger.settle() where !isPaused {
            ledger.remove(key)
            node.remove(key, into: &outbox)
        }
        if !backlog.isComplete, !isPaused { retireByKey(at: now, into: &outbox) }
        backlog.setComplete(!isPaused, into: &outbox)
        backlog.subtract(ledger.retired, into: &outbox)
        let retired = StampSet(ledger.retired.ranges + backlog.ranges)
        // A key that is set again must win against its collected tombstone, and a new page against the old ones.
        node.stampWrites(above: max(ledger.newestTicks, retired.ranges.map(\.last).max() ?? 0))
        node.refuse { [ledger, isPaused] entry in
            if entry.key.space == Ledger.space { return !isPaused && ledger.supersedes(entry) }
            let write = Write(entry)
            guard entry.key.space == SharedValue.space, !(isPaused && write.isTombstone) else { return false }
            return write.isIn(retired, keyHash: entry.key.keyHash)
        }
        for (keyHash, write) in writes.filter({ $1.isIn(retired, keyHash: $0) }).sorted(by: {
            $0.key < $1.key
        }) {
            if !write.isTombstone {
                search.add(.init(keyHash: keyHash, stamp: write.stamp))
            } else if !isPaused {
                drop(keyHash, &node, into: &outbox)
            }
        }
        if !search.isIdle { searchAt = searchAt ?? now }
        schedulePublishing(at: now)
    }

    /// Outdated members do not record which writes they replace. So this retires all earlier writes of each key.
    private mutating func retireByKey(at now: Instant, into outbox: inout Outbox) {
        for (keyHash, write) in writes where write.stamp.ticks > 0 {
            backlog.add(.init(keyHash: keyHash, before: write.stamp), into: &outbox)
        }
        // All members get here at the same moment, with the same ranges.
        if writes.count >= limits.tombstonesMax {
            (quietUntil, publishAt) = (now + Self.spreadSpan * rank, nil)
        }
    }

    private mutating func schedulePublishing(at now: Instant) {
        guard publishAt == nil, !backlog.ranges.isEmpty || tombstoneCount >= limits.tombstonesMax else {
            return
        }
        publishAt = max(quietUntil, now + Self.publishDelay * (2 + rank))
    }

    /// An outdated member that is away needs the tombstones when it returns, so they stay until the map is full.
    private func shouldCollect(_ node: Node) -> Bool {
        tombstoneCount >= limits.tombstonesMax && (outdated.isEmpty || node.usage.entries >= limits.keysMax)
    }

    /// Adds the backlog and the oldest tombstones to the ledger, or rewrites the ledger if that saves many pages.
    private mutating func publish(_ node: Node, at now: Instant) -> [Command] {
        publishAt = nil
        guard !isPaused, node.own.state == .alive else { return [] }
        var news = Array(backlog.ranges)
        if shouldCollect(node) {
            let stamps = writes.values.filter(\.isTombstone).map(\.stamp).sorted()
            news += stamps.dropLast(limits.tombstonesMax / 2).map(StampSet.Range.init)
        }
        news.removeAll { $0.last > StampSet.ticksMax }
        guard !news.isEmpty else { return [] }
        let all = StampSet(ledger.retired.ranges + news)
        let rewritten = Ledger.payloads(of: all)
        var payloads = Ledger.payloads(of: StampSet(news))
        if all.ranges.count > limits.rangesMax {
            let horizon = all.horizon(keeping: limits.rangesMax * 3 / 4)
            payloads = Ledger.payloads(of: StampSet(all.ranges + [horizon]))
        } else if ledger.pageCount + payloads.count >= rewritten.count * (rank == 0 ? 3 : 4) / 2
            + limits.sparePages
        {
            payloads = rewritten
        }
        guard node.usage.entries + payloads.count <= Limits.entriesMax else {
            quietUntil = now + Self.publishDelay
            return []
        }
        sweepAt = now
        return payloads.map { payload in
            pagesWritten += 1
            var key = PayloadWriter()
            key.word64(node.configuration.boot.high)
            key.varint(pagesWritten)
            // With a token, peers get the page only after the writes that it follows from are on the disk.
            let token = PersistToken(Self.pageTokens + pagesWritten)
            return .put(EntryKey(space: Ledger.space, bytes: key.bytes), payload: payload, token: token)
        }
    }

    private mutating func advanceSearch(_ node: inout Node, at now: Instant, into outbox: inout Outbox)
        -> [Command]
    {
        searchAt = nil
        guard !peers.isEmpty else { return [] }
        let round = search.advance(peers: peers.sorted()) { [writes] in writes[$0.keyHash]?.stamp == $0.stamp
        }
        for version in round.removed { drop(version.keyHash, &node, into: &outbox) }
        if !search.isIdle { searchAt = now + node.configuration.timing.gossipPeriod * 2 }
        return round.sends
    }

    private mutating func drop(_ keyHash: UInt64, _ node: inout Node, into outbox: inout Outbox) {
        if let write = hold(nil, at: keyHash) { node.remove(write.key, into: &outbox) }
    }

    /// - Returns: the former write of the key.
    @discardableResult
    private mutating func hold(_ write: Write?, at keyHash: UInt64) -> Write? {
        let former = exchange(&writes[keyHash], with: write)
        tombstoneCount += (write?.isTombstone == true ? 1 : 0) - (former?.isTombstone == true ? 1 : 0)
        assert((0...writes.count).contains(tombstoneCount))
        return former
    }
}
