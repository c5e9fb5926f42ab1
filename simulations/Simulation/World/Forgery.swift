import GossipCore

/// Makes records of a hostile member by hand from the tables in docs/internals/protocol.md (Datagram), independently of the
/// code under test.
enum Forgery {
    /// A suspicion (type 6) or a death (type 7).
    static func accusation(_ type: UInt8, of victim: NodeID, at incarnation: UInt64, by liar: NodeID)
        -> [UInt8]
    {
        record(type, bytes(of: victim) + varint(incarnation) + bytes(of: liar))
    }

    /// A ping to any receiver.
    static func ping(_ challenge: UInt64, fingerprint: UInt64) -> [UInt8] {
        record(1, littleEndian(challenge) + littleEndian(0) + [0] + littleEndian(fingerprint))
    }

    /// A member without an HTTP server.
    static func member(_ member: MemberRecord) -> [UInt8] {
        var body = bytes(of: member.id) + varint(member.incarnation.number) + [member.state.rawValue]
        body += littleEndian(UInt64(member.bootTag)).prefix(4)
        body += bytes(of: NodeID(high: member.gossip.high, low: member.gossip.low))
        body += littleEndian(UInt64(member.gossip.port)).prefix(2)
        body.append(0)
        for text in [member.name, member.region] { body += [UInt8(text.utf8.count)] + Array(text.utf8) }
        body += varint(member.forgottenAt.milliseconds)
        body += [UInt8(member.proof.count)] + member.proof
        return record(8, body)
    }

    /// - Parameters:
    ///   - writer: by default the owner of `signer`.
    ///   - signer: nil for an entry without a signature.
    static func entry(
        _ space: UInt8, key: [UInt8], ticks: UInt64, writer: NodeID? = nil, by signer: SigningKey?,
        payload: [UInt8]
    ) -> [UInt8] {
        let writer = writer ?? signer?.id ?? NodeID(high: 0, low: 0)
        let body =
            [space] + varint(UInt64(key.count)) + key + littleEndian(ticks) + bytes(of: writer)
            + varint(UInt64(payload.count)) + payload
        var entry = Entry(
            key: EntryKey(space: Keyspace(rawValue: space), bytes: key),
            stamp: Stamp(ticks: ticks, writer: writer), payload: payload)
        if let signer { entry.sign(by: signer) }
        return record(9, body + [UInt8(entry.proof.count)] + entry.proof)
    }

    static func voterSet(_ set: VoterSet) -> [UInt8] {
        bytes(of: set.lineage) + varint(set.epoch.number) + [UInt8(set.voters.count)]
            + set.voters.flatMap(\.bytes)
    }

    static func bytes(of lineage: Lineage) -> [UInt8] {
        bytes(of: NodeID(high: lineage.high, low: lineage.low))
    }

    /// Any record: type, length and body.
    static func record(_ type: UInt8, _ body: [UInt8]) -> [UInt8] {
        [type] + varint(UInt64(body.count)) + body
    }

    static func bytes(of id: NodeID) -> [UInt8] {
        littleEndian(id.high).reversed() + littleEndian(id.low).reversed()
    }

    static func littleEndian(_ word: UInt64) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: word >> (8 * UInt64($0))) }
    }

    private static func varint(_ value: UInt64) -> [UInt8] {
        var bytes: [UInt8] = []
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        return bytes + [UInt8(rest)]
    }
}
