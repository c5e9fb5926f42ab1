/// The state of one register at one voter (CASPaxos, 2.2).
package struct RegisterState: Hashable, Sendable {
    /// The highest ballot that was promised. The voter refuses all lower ones. It is never below `accepted`.
    package var promised: Ballot = .zero
    /// The ballot of `value`; zero if nothing was accepted.
    package var accepted: Ballot = .zero
    /// Empty if nothing was accepted.
    package var value: [UInt8] = []
}

extension Ballot: WireValue {
    /// After a round of zero, nothing else is written.
    func write(to sink: inout some WireSink) {
        sink.varint(round)
        guard round > 0 else { return }
        sink.varint(epoch.number)
        node.write(to: &sink)
        sink.word64(boot)
    }

    init(from reader: inout WireReader) throws(WireError) {
        let round = try reader.varint()
        guard round > 0 else {
            self = .zero
            return
        }
        self.init(
            epoch: Epoch(try reader.varint()), round: round, node: try NodeID(from: &reader),
            boot: try reader.word64())
    }
}

extension RegisterState: WireValue {
    func write(to sink: inout some WireSink) {
        promised.write(to: &sink)
        accepted.write(to: &sink)
        sink.bytes(value)
    }

    init(from reader: inout WireReader) throws(WireError) {
        promised = try Ballot(from: &reader)
        accepted = try Ballot(from: &reader)
        value = try reader.bytes(max: Limits.registerBytesMax)
        guard accepted <= promised, accepted > .zero || value.isEmpty else { throw .value }
    }
}
