/// A node's statement about itself, for the nodes that found or choose voters. It answers a `Call`. The
/// candidacies of voters and founders are also entries of the map.
///
/// A candidacy proves its own key: the hash of the key is the node's id, and the entry's key and writer are
/// that id. It is not signed, since only votes need a signature. A member that forges a candidacy can cause a
/// needless change of voters or a founding that comes too early, but it cannot decide a register.
struct Candidacy: Hashable, Sendable {
    var key: VoterKey
    /// Whether the node may become a voter.
    var mayVote: Bool
    /// The node's `--bootstrap-expect`.
    var expects: UInt64
    /// The node that this one supports as the founder. It supports no other while that one is not held dead.
    var founder: NodeID?
    /// The lineage of the voters that the node knows.
    var lineage: Lineage?
    /// The epoch in which the node votes; nil if it is no voter.
    var voting: Epoch?
    /// Flags of a later release.
    private var unknownFlags: UInt8 = 0

    static let space = Keyspace(rawValue: 2)

    static func entryKey(_ node: NodeID) -> EntryKey { EntryKey(space: space, bytes: node.encoded()) }

    /// - Returns: nil if the entry is no candidacy, or does not prove its key.
    init?(_ entry: Entry) {
        guard entry.key.space == Self.space,
            let candidacy = try? Candidacy(decoding: entry.payload, skipsTail: true),
            entry.key.bytes == candidacy.key.id.encoded(), entry.stamp.writer == candidacy.key.id
        else { return nil }
        self = candidacy
    }

    func isVoting(in set: VoterSet) -> Bool { lineage == set.lineage && voting == set.epoch }

    init(key: VoterKey, mayVote: Bool, expects: UInt64) {
        self.key = key
        self.mayVote = mayVote
        self.expects = expects
    }
}

// format 1 | key 32 | flags 1 | expects varint
// founder NodeID, lineage 16, voting varint, each where its flag is
extension Candidacy: WireValue {
    private static let format: UInt8 = 1

    func write(to sink: inout some WireSink) {
        sink.byte(Self.format)
        key.write(to: &sink)
        sink.byte(
            (mayVote ? 1 : 0) | (founder == nil ? 0 : 2) | (lineage == nil ? 0 : 4) | (voting == nil ? 0 : 8)
                | unknownFlags)
        sink.varint(expects)
        founder?.write(to: &sink)
        lineage?.write(to: &sink)
        if let voting { sink.varint(voting.number) }
    }

    init(from reader: inout WireReader) throws(WireError) {
        guard try reader.byte() == Self.format else { throw .value }
        key = try VoterKey(from: &reader)
        let flags = try reader.byte()
        unknownFlags = flags & ~15
        mayVote = flags & 1 != 0
        expects = try reader.varint()
        founder = flags & 2 == 0 ? nil : try NodeID(from: &reader)
        lineage = flags & 4 == 0 ? nil : try Lineage(from: &reader)
        voting = flags & 8 == 0 ? nil : Epoch(try reader.varint())
    }
}
