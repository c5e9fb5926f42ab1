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
        var purpose: StandbyOrder.Purpose? { if case .order(let order) = self { order.purpose } else { nil } }
        /// Whether the holder has failed, so that a reserve with the old code is the best successor.
        var callsReserve: Bool { self == .repair || purpose == .recallReserve }
    }

    /// What the coordinator has decided. The `Phase` follows from this and the beats.
    enum Decision: Comparable, Sendable {
        case proceed
        /// The holder stands aside for a successor that answers on so many shards.
        case yield(to: Int)
        case callOff
    }

    /// A cause is repeated every 2 s at least.
    static let life = Instant.Span.seconds(5)

    let cause: Cause
    /// As it was when the cause was last repeated.
    var grant: Grant
    var askedAt: Instant
    /// It only moves forward.
    private(set) var decision = Decision.proceed

    init(of grant: Grant, for cause: Cause, at now: Instant) {
        precondition(grant.phase == .held, "only a grant that is held can be transferred")
        (self.grant, self.cause, askedAt) = (grant, cause, now)
    }

    func isActive(at now: Instant) -> Bool { decision != .callOff && now - askedAt < Self.life }

    /// Whether its standby may run there.
    /// - Parameter claim: nil for a client of single shards.
    func admits(_ node: NodeID, _ claim: ClusterClaim?) -> Bool {
        switch cause {
        case .order(let order):
            order.node == node && order.purpose != .recallReserve
                && claim?.generation ?? .max >= order.generation
        case .leaving: claim.map { $0.host != grant.holder.instance } ?? false
        case .resize: true
        case .repair, .recycling:
            claim.map { $0.size >= grant.shards.count && $0.accepts(grant.shards) }
                ?? (grant.shards.count == 1)
        case .comeback: false
        }
    }

    mutating func decide(_ next: Decision) {
        precondition(
            next == .callOff || cause != .resize,
            "a successor under another count has only some of the guilds")
        decision = max(decision, next)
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
        if let withdrawn, cause.serial == withdrawn { transfer.decide(.callOff) }
        byGrant[grant.id] = transfer
        for shard in grant.shards { grantOnShard[shard] = grant.id }
    }

    mutating func decide(_ decision: Transfer.Decision, on shard: Int) {
        if let id = grantOnShard[shard] { byGrant[id]?.decide(decision) }
    }

    /// Calls off all transfers of an action.
    mutating func withdraw(_ serial: UInt32) {
        withdrawn = serial
        for (id, transfer) in byGrant where transfer.cause.serial == serial {
            byGrant[id]?.decide(.callOff)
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
