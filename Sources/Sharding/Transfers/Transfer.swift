import GossipCore

/// The way of a grant's shards to other processes, while its holder runs on (docs/internals/switching.md, Transfers). It ends with the
/// grant, or when its cause is no longer repeated.
struct Transfer: Sendable {
    enum Cause: Equatable, Sendable {
        /// A deploy or a move.
        case order(StandbyOrder)
        /// Its `exec` has got SIGTERM.
        case leaving
        case resize
        case repair
        /// The holder has outgrown `--max-memory`.
        case recycling
        /// The former holder is back, and answers more.
        case comeback

        /// Of an operator's action.
        var serial: UInt32? { if case .order(let order) = self { order.serial } else { nil } }
    }

    /// The phases from `calling` to `reopened` are derived from the beats, so that they outlive a coordinator. `SwitchForm`
    /// encodes a phase as an order.
    enum Phase: Comparable, Sendable {
        case loading
        /// All parties speed up their beats, so that several holders can close together.
        case calling
        /// The successors are ready, so the holder closes its gate and saves.
        case closing(attempt: UInt64)
        /// So many parts of what it has handled have arrived.
        case collecting(attempt: UInt64, parts: Int)
        /// It keeps its events while the successors restore.
        case restoring
        case committed(attempt: UInt64)
        /// The attempt has failed, and a holder that has pledged may go on.
        case reopened(attempt: UInt64)
        /// The successor already answers on so many shards, which is more, so the holder stands aside without a switch.
        case yielding(to: Int)
        case calledOff
    }

    /// A cause is repeated every 2 s at least.
    static let life = Instant.Span.seconds(5)

    let cause: Cause
    /// As it was when the cause was last repeated.
    var grant: Grant
    var askedAt: Instant
    /// `loading`, `yielding` or `calledOff`. It only moves forward.
    private(set) var phase = Phase.loading

    init(of grant: Grant, for cause: Cause, at now: Instant) {
        precondition(grant.phase == .held, "only a grant that is held can be transferred")
        (self.grant, self.cause, askedAt) = (grant, cause, now)
    }

    func isActive(at now: Instant) -> Bool { phase != .calledOff && now - askedAt < Self.life }

    /// Whether its standby may run there.
    /// - Parameter claim: nil for a client of single shards.
    func admits(_ node: NodeID, _ claim: ClusterClaim?) -> Bool {
        switch cause {
        case .order(let order): order.node == node
        case .leaving: claim.map { $0.host != grant.holder.instance } ?? false
        case .resize: true
        case .repair, .recycling:
            claim.map { $0.size >= grant.shards.count && $0.accepts(grant.shards) }
                ?? (grant.shards.count == 1)
        case .comeback: false
        }
    }

    mutating func advance(to next: Phase) {
        precondition(
            next == .calledOff || cause != .resize,
            "a successor under another count has only some of the guilds")
        phase = max(phase, next)
    }
}

/// The transfers of a pool, at most one for each grant. They are in memory only.
struct Transfers: Sendable {
    /// An action pauses while the coordinator changes.
    static let keepSpan = Instant.Span.seconds(30)

    private var byGrant: [SessionID: Transfer] = [:]
    private var grantOnShard: [Int: SessionID] = [:]
    /// The serial of the last action that has stopped halfway.
    private var withdrawn: UInt32?

    /// By their first shards.
    var all: [Transfer] {
        byGrant.values.sorted { ($0.grant.shards[0], $0.grant.id) < ($1.grant.shards[0], $1.grant.id) }
    }
    var isEmpty: Bool { byGrant.isEmpty }

    subscript(shard: Int) -> Transfer? { grantOnShard[shard].flatMap { byGrant[$0] } }
    subscript(of holder: SessionID) -> Transfer? { byGrant[holder.grant] }

    /// Begins a transfer, or repeats its cause. A holder that leaves has no time for another.
    mutating func want(_ grant: Grant, for cause: Transfer.Cause, at now: Instant) {
        var transfer = byGrant[grant.id] ?? Transfer(of: grant, for: cause, at: now)
        if transfer.cause != cause {
            guard transfer.cause != .leaving else { return }
            transfer = Transfer(of: grant, for: cause, at: now)
        }
        (transfer.grant, transfer.askedAt) = (grant, now)
        if let withdrawn, cause.serial == withdrawn { transfer.advance(to: .calledOff) }
        byGrant[grant.id] = transfer
        for shard in grant.shards { grantOnShard[shard] = grant.id }
    }

    mutating func advance(to phase: Transfer.Phase, on shard: Int) {
        if let id = grantOnShard[shard] { byGrant[id]?.advance(to: phase) }
    }

    /// Calls off all transfers of an action.
    mutating func withdraw(_ serial: UInt32) {
        withdrawn = serial
        for (id, transfer) in byGrant where transfer.cause.serial == serial {
            byGrant[id]?.advance(to: .calledOff)
        }
    }

    mutating func remove(of grant: Grant) { byGrant[grant.id] = nil }

    /// Ends those that are over. A resize replaces all others.
    mutating func review(_ leases: LeaseTable, _ resize: Resize, at now: Instant) {
        byGrant = byGrant.filter { id, transfer in
            (transfer.cause == .resize ? resize.isLive : !resize.isUnderWay) && leases.grant(of: id) != nil
                && now - transfer.askedAt < Self.keepSpan
        }
        grantOnShard = grantOnShard.filter { byGrant[$1] != nil && leases[$0]?.grant.id == $1 }
        guard resize.isLive, resize.joint == nil else { return }
        for lease in leases[leases.held]
        where lease.session.shard == lease.grant.shards[0] && lease.report.hasGate
            && resize.counts.isFormer(lease.session)
        {
            want(lease.grant, for: .resize, at: now)
        }
    }
}
