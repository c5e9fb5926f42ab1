/// What a member says about its mesh. Nodes of two meshes that meet decide by it which one gives way
/// (docs/internals/voting.md, Quarrels).
struct Affiliation: Hashable, Sendable {
    /// The first voter set of the mesh. A node that goes over starts from it.
    var founding: VoterSet
    /// The newest epoch that the member knows.
    var epoch: Epoch
    /// Whether the mesh gave out a number, or a shard that a bot holds, or is closed.
    var isInUse: Bool
    /// Whether the voters can decide, as far as the member knows.
    var hasMajority: Bool
    /// Flags of a later release. The signature covers them.
    var unknownFlags: UInt8 = 0

    var lineage: Lineage { founding.lineage }
}

/// An affiliation as the answer to a `Call`. It is signed, because it can make nodes leave their mesh.
struct SignedAffiliation: Hashable, Sendable {
    /// The challenge of the call.
    var challenge: UInt64
    var affiliation: Affiliation
    var key: VoterKey
    private var signature: Signature

    init(_ affiliation: Affiliation, answering challenge: UInt64, by key: SigningKey) {
        self.challenge = challenge
        self.affiliation = affiliation
        self.key = key.publicKey
        signature = key.sign(Self.statement(challenge, affiliation))
    }

    var isValid: Bool { key.verifies(signature, of: Self.statement(challenge, affiliation)) }

    private static func statement(_ challenge: UInt64, _ affiliation: Affiliation) -> [UInt8] {
        Array("rollcall affiliation 1".utf8) + VotingRows.bytes(challenge) + affiliation.encoded()
    }
}

// first voter set | epoch varint | flags 1: in use 1, majority 2
extension Affiliation: WireValue {
    func write(to sink: inout some WireSink) {
        founding.write(to: &sink)
        sink.varint(epoch.number)
        sink.byte((isInUse ? 1 : 0) | (hasMajority ? 2 : 0) | unknownFlags)
    }

    init(from reader: inout WireReader) throws(WireError) {
        founding = try VoterSet(from: &reader)
        epoch = Epoch(try reader.varint())
        let flags = try reader.byte()
        unknownFlags = flags & ~3
        isInUse = flags & 1 != 0
        hasMajority = flags & 2 != 0
    }
}

extension SignedAffiliation: WireValue {
    func write(to sink: inout some WireSink) {
        sink.word64(challenge)
        affiliation.write(to: &sink)
        key.write(to: &sink)
        signature.write(to: &sink)
    }

    init(from reader: inout WireReader) throws(WireError) {
        challenge = try reader.word64()
        affiliation = try Affiliation(from: &reader)
        key = try VoterKey(from: &reader)
        signature = try Signature(from: &reader)
    }
}
