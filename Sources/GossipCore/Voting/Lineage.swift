/// The founding from which the voters of a mesh descend. Meshes of different lineages do not mix until an operator
/// chooses one (docs/internals/voting.md, Quarrels).
///
/// A lineage proves who founded it: `mark 2 | random 6 | hash of both, the first epoch and the founder's key 8`. So nobody
/// else can name other first voters for it. The lineages of version 0.3 and older are random, and prove nothing.
package struct Lineage: Hashable, Comparable, Sendable, CustomStringConvertible {
    package var high: UInt64
    package var low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// A new lineage.
    /// - Parameters:
    ///   - epoch: of the first voters.
    ///   - random: at least 6 bytes.
    package init(founder: VoterKey, in epoch: Epoch, random: [UInt8]) {
        self.init(founder, epoch, high: random.prefix(6).reduce(Self.mark) { $0 << 8 | UInt64($1) })
    }

    private init(_ founder: VoterKey, _ epoch: Epoch, high: UInt64) {
        let hash = HashName(
            hashing: Array("rollcall lineage 3".utf8) + VotingRows.bytes(high)
                + VotingRows.bytes(epoch.number) + founder.bytes)
        self.init(high: high, low: hash.high)
    }

    private static let mark: UInt64 = 0x5243

    /// Whether a set can be the first one of this lineage.
    func canBegin(with set: VoterSet) -> Bool {
        guard high >> 48 == Self.mark else { return true }
        return set.voters.count == 1 && self == Lineage(set.voters[0], set.epoch, high: high)
    }

    /// - Returns: nil unless `text` is 32 hexadecimal digits.
    package init?(_ text: some StringProtocol) {
        guard let id = NodeID(text) else { return nil }
        self.init(high: id.high, low: id.low)
    }

    package static func < (left: Lineage, right: Lineage) -> Bool {
        (left.high, left.low) < (right.high, right.low)
    }

    /// 32 lowercase hexadecimal digits, like a `NodeID`.
    package var description: String { NodeID(high: high, low: low).description }
}

extension Lineage: WireValue {
    func write(to sink: inout some WireSink) {
        sink.ordered64(high)
        sink.ordered64(low)
    }

    init(from reader: inout WireReader) throws(WireError) {
        self.init(high: try reader.ordered64(), low: try reader.ordered64())
    }
}
