import GossipCore

/// The last grants that could receive the events of each shard. It tells a process that has stood aside which of its held
/// events nobody else has had (docs/concepts/repairs.md). It is in memory only, and what it does not know counts as had.
struct Receivers: Sendable {
    private struct Entry: Sendable {
        var grant: SessionID
        /// nil if it may have earlier events too.
        var since: Instant?
    }

    private static let keptMax = 4

    private var byShard: [Int: [Entry]] = [:]

    mutating func note(_ session: SessionID, since: Instant?) {
        let entries = byShard[session.shard] ?? []
        guard entries.last?.grant != session.grant else { return }
        byShard[session.shard] =
            entries.suffix(Self.keptMax - 1) + [Entry(grant: session.grant, since: since)]
    }

    /// - Parameter request: the new grant of the process, which does not count.
    func absence(of offer: ClusterOffer, _ request: SessionID, at now: Instant) -> Absence {
        Absence(
            ages: offer.shards.map { shard in
                let entries = (byShard[shard] ?? []).drop { $0.grant != offer.former.grant }
                guard !entries.isEmpty else { return .max }
                return entries.dropFirst().filter { $0.grant != request.grant }.map {
                    $0.since.map { UInt32(clamping: (now - $0).nanoseconds / 1_000_000) } ?? .max
                }.max()
            })
    }
}
