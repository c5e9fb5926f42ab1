import GossipCore

/// A coordinator's account of the turns that hosts give themselves (docs/identifies.md). It is in memory only.
struct HostTurns: Sendable {
    /// By grant: what a silent host may spend.
    private var shares: [SessionID: (host: UInt64, count: Int, until: Instant)] = [:]
    /// By grant: the number that its beats repeat until one is answered.
    private var reported: [SessionID: Int] = [:]
    /// The turns that the register lacks, and those of them in the renewal that is under way.
    private var owed = (all: 0, asked: 0)

    mutating func holdBack(_ count: Int, for grant: Grant, at now: Instant) {
        shares[grant.id] = shares[grant.id] ?? (grant.holder.instance, count, now + .seconds(86_400))
    }

    mutating func heldBack(at now: Instant) -> UInt64 {
        shares = shares.filter { now < $1.until }
        return UInt64(shares.values.reduce(0) { $0 + $1.count })
    }

    mutating func onBeat(of session: SessionID, turns: Int) {
        guard turns > 0 || !shares.isEmpty || !reported.isEmpty else { return }
        owed.all += max(turns - (reported[session.grant] ?? 0), 0)
        (shares[session.grant], reported[session.grant]) = (nil, turns > 0 ? turns : nil)
    }

    /// A host claims nothing while one of its clusters lacks a lease.
    mutating func onClaim(_ claim: ClusterClaim) {
        if !shares.isEmpty { shares = shares.filter { !claim.isOfHost($1.host) } }
    }

    mutating func charge(_ record: inout PoolRecord) {
        let count = min(UInt64(owed.all), record.identifiesLeft ?? 0)
        record.discord?.identifiesLeft -= count
        record.assumed?.spend(count)
        owed.asked = owed.all
    }

    mutating func onDecision() { owed = (owed.all - owed.asked, 0) }
}
