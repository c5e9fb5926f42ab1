/// A voting message as it is sent. The signature covers everything before it. The set's id stands for the
/// lineage, the epoch and the keys of all voters. The ballot stands for the request and also for the value,
/// because a ballot has only one value for a register.
package struct VotingPacket: Sendable {
    /// The sender of a signed message.
    package struct Origin: Hashable, Sendable {
        package var set: VoterSetID
        /// Tells which side is behind if the set is not known.
        package var epoch: Epoch
        package var sender: NodeID
    }
    package let origin: Origin?
    package let message: VotingMessage
    private let signed: [UInt8]
    private let signature: Signature?

    private static let context = Array("rollcall vote 1".utf8)

    /// - Parameter set: a set in which the sender is a voter.
    package static func encode(_ message: VotingMessage, set: VoterSet, key: SigningKey) -> [UInt8] {
        precondition(VotingMessage.isSigned(kind: message.kind))
        let origin = Origin(set: set.id, epoch: set.epoch, sender: key.id)
        var bytes = Head(message: message, origin: origin).encoded()
        bytes += key.sign(context + bytes).bytes
        precondition(bytes.count <= Limits.votingPacketBytesMax)
        return bytes
    }

    /// A message that needs no signature.
    package static func encode(_ message: VotingMessage) -> [UInt8] {
        precondition(!VotingMessage.isSigned(kind: message.kind))
        return Head(message: message, origin: nil).encoded()
    }

    package init(_ bytes: [UInt8]) throws(WireError) {
        guard let kind = bytes.first, bytes.count <= Limits.votingPacketBytesMax else { throw .truncated }
        let tail = VotingMessage.isSigned(kind: kind) ? Signature.wireBytes : 0
        guard bytes.count > tail else { throw .truncated }
        signed = Array(bytes.dropLast(tail))
        signature = tail == 0 ? nil : Signature(bytes: Array(bytes.suffix(tail)))
        let head = try Head(decoding: signed, skipsTail: true)
        message = head.message
        origin = tail == 0 ? nil : head.origin
    }

    /// Whether the sender is a voter of `set` and signed this.
    func isSigned(by set: VoterSet) -> Bool {
        guard let origin, let signature, origin.set == set.id, let key = set.key(of: origin.sender) else {
            return false
        }
        return key.verifies(signature, of: Self.context + signed)
    }

    /// The packet's bytes with a signature by `key`.
    func signed(by key: SigningKey) -> [UInt8] { signed + key.sign(Self.context + signed).bytes }

    private struct Head: WireValue {
        var message: VotingMessage
        var origin: Origin?

        init(message: VotingMessage, origin: Origin?) {
            self.message = message
            self.origin = origin
        }

        func write(to sink: inout some WireSink) {
            sink.byte(message.kind)
            if let origin {
                origin.set.write(to: &sink)
                sink.varint(origin.epoch.number)
                origin.sender.write(to: &sink)
            }
            message.writeBody(to: &sink)
        }

        init(from reader: inout WireReader) throws(WireError) {
            let kind = try reader.byte()
            if VotingMessage.isSigned(kind: kind) {
                origin = Origin(
                    set: try VoterSetID(from: &reader), epoch: Epoch(try reader.varint()),
                    sender: try NodeID(from: &reader))
            } else {
                origin = nil
            }
            message = try VotingMessage(kind: kind, body: &reader)
        }
    }
}
