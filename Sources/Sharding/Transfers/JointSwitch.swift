import GossipCore

/// Commits all transfers together, in a live resize to a number that is no multiple (docs/internals/switching.md). Each standby then takes
/// guilds from several holders, so none of them can decide alone. This is a two-phase commit: holders pledge to keep their
/// gates closed, and the first slot that names a standby is the decision.
struct JointSwitch: Sendable {
    enum Stage: Equatable {
        /// The slots may have the decision of a former coordinator.
        case unread
        /// The standbys load. No attempt begins before `deadline`.
        case loading
        /// All parties speed up their beats, so that the gates close together.
        case calling
        case closing
        case restoring
        /// It is decided, and the slots are being written.
        case writing
        case done
    }

    private(set) var stage = Stage.unread
    /// The time at which the attempt began. The slots have it as `beginsAt`.
    private(set) var attempt: UInt64 = 0
    private(set) var deadline = Instant.zero
    private(set) var holders: [SessionID] = []
    private(set) var standbys: [SessionID] = []
    /// Those that have not completed this stage.
    private(set) var awaited: Set<SessionID> = []
    /// For each holder's shard, one part for each standby of its group, ascending.
    private var events: [Int: [HandledEvents]] = [:]
    private var reviewedAt = Instant.zero
    private let counts: ShardCounts

    private static let retryPause = Instant.Span.seconds(30)
    /// How long a new coordinator keeps the unwritten slots for their standbys.
    private static let writeSpan = Instant.Span.seconds(10)

    init(_ counts: ShardCounts) { self.counts = counts }

    /// The period of beats during an attempt. Up to 1,200 shards, that makes at most 4,000 beats a second. Events wait for
    /// about four beats, and an interaction has 3 s.
    var paceMilliseconds: Int { min(max(counts.current / 2, 100), 600) }
    /// For one stage: 13 s to catch up and for the hooks, and time to pass on the keys. Standbys hold events for a minute.
    private var stageSpan: Instant.Span { .seconds(min(15 + counts.current / 50, 50)) }

    /// Whether free shards are granted under the former count; nil while none is granted.
    var grantsFormer: Bool? { stage == .unread || stage == .writing ? nil : stage != .done }

    /// A review looks at all shards.
    mutating func beginReview(at now: Instant) -> Bool {
        let isUrgent = stage == .unread || stage == .restoring && awaited.isEmpty
        guard isUrgent || now - reviewedAt >= .milliseconds(stage == .loading ? 250 : 50) else {
            return false
        }
        reviewedAt = now
        return true
    }

    mutating func call(_ holders: [SessionID], _ standbys: [SessionID], time: WallTime, at now: Instant) {
        (self.holders, self.standbys, attempt) = (holders, standbys, max(attempt + 1, time.milliseconds))
        enter(.calling, awaiting: holders + standbys, at: now)
    }

    /// A holder may have been replaced since the standbys began to hold events.
    mutating func postpone(at now: Instant) { deadline = now + Standbys.holdSpan }

    mutating func close(at now: Instant) { enter(.closing, awaiting: holders, at: now) }

    /// No attempt so far will ever be decided.
    mutating func abort(at now: Instant) {
        precondition(stage != .writing && stage != .done, "a decision is final")
        deadline = stage == .closing || stage == .restoring ? now + Self.retryPause : now
        (stage, events, awaited) = (.loading, [:], [])
    }

    mutating func decide(_ attempt: UInt64, at now: Instant) {
        (stage, self.attempt, events) = (.writing, attempt, [:])
        deadline = attempt == 0 ? now : now + Self.writeSpan
    }

    mutating func onWritten(at now: Instant) { (stage, deadline) = (.done, now + .seconds(2)) }

    /// Whether the resize may end. Until the former processes have ended, the hosts do not offer all their room for the next
    /// action. Their beats tell of such processes by `deadline`.
    func mayEnd(_ leases: LeaseTable, at now: Instant) -> Bool {
        guard stage == .done else { return grantsFormer == true }
        return now >= deadline && !leases.held.contains { leases[$0]?.report.isRoomComing == true }
    }

    private mutating func enter(_ stage: Stage, awaiting parties: [SessionID], at now: Instant) {
        (self.stage, awaited, deadline) = (stage, Set(parties), now + stageSpan)
    }

    /// - Returns: how many of its parts have arrived; nil unless they were awaited.
    mutating func onBeat(ofHolder holder: SessionID, _ progress: SwitchProgress?, at now: Instant) -> Int? {
        switch (stage, progress) {
        case (.closing, .pledged(attempt, let page)) where awaited.contains(holder):
            let first = holder.shard % counts.groups
            var parts = events[holder.shard] ?? []
            for part in page where part.shard == first + parts.count * counts.groups { parts.append(part) }
            events[holder.shard] = parts
            if parts.count >= counts.size(of: first) { awaited.remove(holder) }
            if awaited.isEmpty { enter(.restoring, awaiting: standbys, at: now) }
            return parts.count
        case (.calling, .some): awaited.remove(holder)
        default: break
        }
        return nil
    }

    mutating func onBeat(ofStandby standby: SessionID, _ progress: SwitchProgress) -> SwitchStep {
        switch (stage, progress) {
        case (.loading, _): return .rest
        case (.calling, _): awaited.remove(standby)
        case (.restoring, .idle): if let page = page(for: standby, after: -1) { return page }
        case (.restoring, .restored(attempt, let last)):
            if let page = page(for: standby, after: last) { return page }
            awaited.remove(standby)
        default: break
        }
        return .pace(milliseconds: paceMilliseconds)
    }

    /// Whether a holder that has pledged to this attempt must keep its gate closed.
    func mayCommit(_ pledge: UInt64) -> Bool {
        switch stage {
        case .unread, .writing, .done: true
        case .closing, .restoring: pledge == attempt
        case .loading, .calling: false
        }
    }

    /// Whether a standby has restored for an attempt that was aborted. It restores only once.
    func isSpent(_ progress: SwitchProgress?) -> Bool {
        switch progress {
        case .restoring(let own, _), .restored(let own, _):
            grantsFormer == true && (stage != .restoring || own != attempt)
        default: false
        }
    }

    private func page(for standby: SessionID, after last: Int) -> SwitchStep? {
        let parts = counts.shards(of: standby.shard % counts.groups, below: holders.count).lazy
            .filter { $0 > last }.compactMap { events[$0]?[standby.shard / counts.groups].naming($0) }
        let page = HandledEvents.page(of: parts)
        return page.isEmpty ? nil : .restore(attempt: attempt, shards: holders.count, page)
    }
}
