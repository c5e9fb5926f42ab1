import GossipCore

/// A coordinator's account of the turns that hosts give themselves (docs/internals/identifies.md).
struct HostTurns: Sendable {
    /// What a silent host may spend.
    struct Share: Hashable, Sendable {
        var host: UInt64
        var count: Int
        var until: WallTime
    }

    /// The register names so many hosts. Its last entry stands for all further ones.
    static let hostsMax = 6

    /// By grant.
    private var shares: [SessionID: Share] = [:]
    /// By host, from the register.
    private var inherited: [Share]
    /// By grant: the number that its beats repeat until one is answered.
    private var reported: [SessionID: Int] = [:]
    /// The turns that the register lacks, and those of them in the renewal that is under way.
    private var owed = (all: 0, asked: 0)

    init(_ record: PoolRecord) { inherited = record.hostShares }

    mutating func holdBack(_ count: Int, for grant: Grant, at time: WallTime) {
        let end = WallTime(milliseconds: time.milliseconds + 86_400_000)
        shares[grant.id] = shares[grant.id] ?? Share(host: grant.holder.instance, count: count, until: end)
    }

    /// The largest first. A former coordinator may have counted the same grants.
    private var byHost: [Share] {
        let own = Dictionary(shares.values.map { ($0.host, $0) }, uniquingKeysWith: Share.sum)
        return own.merging(inherited.map { ($0.host, $0) }) { $0.count > $1.count ? $0 : $1 }.values.sorted {
            ($1.count, $0.host) < ($0.count, $1.host)
        }
    }

    mutating func heldBack(at time: WallTime) -> UInt64 {
        (shares, inherited) = (shares.filter { time < $1.until }, inherited.filter { time < $0.until })
        return UInt64(byHost.reduce(0) { $0 + $1.count })
    }

    /// - Parameter host: nil if its grant has ended.
    mutating func onBeat(of session: SessionID, at host: UInt64?, turns: Int) {
        inherited.removeAll { $0.host == host }
        guard turns > 0 || !shares.isEmpty || !reported.isEmpty else { return }
        owed.all += max(turns - (reported[session.grant] ?? 0), 0)
        (shares[session.grant], reported[session.grant]) = (nil, turns > 0 ? turns : nil)
    }

    /// A host claims nothing while one of its clusters lacks a lease.
    mutating func onClaim(_ claim: ClusterClaim) {
        if let offer = claim.offer { return onBeat(of: offer.former, at: nil, turns: claim.ownTurns) }
        guard !shares.isEmpty || !inherited.isEmpty else { return }
        if byHost.contains(where: { claim.isOfHost($0.host) }) { owed.all += claim.ownTurns }
        shares = shares.filter { !claim.isOfHost($1.host) }
        inherited.removeAll { claim.isOfHost($0.host) }
    }

    mutating func charge(_ record: inout PoolRecord) {
        let count = min(UInt64(owed.all), record.identifiesLeft ?? 0)
        record.discord?.identifiesLeft -= count
        record.assumed?.spend(count)
        owed.asked = owed.all
        record.hostShares = byHost
        while record.hostShares.count > Self.hostsMax, let last = record.hostShares.popLast() {
            record.hostShares[Self.hostsMax - 1] = .sum(record.hostShares[Self.hostsMax - 1], last)
        }
    }

    mutating func onDecision() { owed = (owed.all - owed.asked, 0) }
}

/// `host 8 | count, until varint`
extension HostTurns.Share {
    fileprivate static func sum(_ one: Self, _ other: Self) -> Self {
        Self(host: one.host, count: one.count + other.count, until: max(one.until, other.until))
    }

    func write(to writer: inout PayloadWriter) {
        writer.word64(host)
        for number in [UInt64(count), until.milliseconds] { writer.varint(number) }
    }

    init?(from reader: inout PayloadReader) {
        guard let host = reader.word64(), let count = reader.varint(), let end = reader.varint() else {
            return nil
        }
        self.init(host: host, count: Int(UInt32(clamping: count)), until: WallTime(milliseconds: end))
    }
}
