package import GossipCore

/// What a host may do with a cluster once no coordinator answers (docs/internals/fail-open.md). It comes with each renewal, unless the
/// nodes use `--without-majority stop`.
package struct Mandate: Hashable, Sendable {
    package enum Kind: UInt8, Sendable {
        /// A successor might give no signs, so the host has to stop.
        case stop
        case witness
        case run
        /// No coordinator has answered, and the node has renewed the lease itself. The former mandate stands.
        case unchanged
    }

    package static let rankMax: UInt64 = 1 << 48 - 1

    package var kind: Kind
    /// Higher than that of any earlier grant; zero if the program is to give no signs.
    package var rank: UInt64 = 0
    package var buckets = 1
    /// How many turns the host may give to this cluster in a day.
    package var identifies = 0

    package init(_ kind: Kind) { self.kind = kind }

    /// All clusters together get half of the identifies that are available, or else one start if there are enough for that.
    package static func share(of available: Int, for shards: Int, among count: Int) -> Int {
        max(available * shards / max(2 * count, 1), available >= count ? shards : 0)
    }
}

/// `kind 1 | rank, buckets, identifies varint`
extension Mandate {
    package func write(to writer: inout PayloadWriter) {
        writer.byte(kind.rawValue)
        for number in [rank, UInt64(buckets), UInt64(identifies)] { writer.varint(number) }
    }

    package init?(from reader: inout PayloadReader) {
        guard let kind = reader.byte().flatMap(Kind.init), let rank = reader.varint(max: Self.rankMax),
            let buckets = reader.varint(max: UInt64(UInt32.max)), buckets > 0,
            let identifies = reader.varint(max: UInt64(UInt32.max))
        else { return nil }
        (self.kind, self.rank, self.buckets, self.identifies) = (kind, rank, Int(buckets), Int(identifies))
    }
}
