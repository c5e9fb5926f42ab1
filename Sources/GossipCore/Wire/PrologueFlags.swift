/// Flags for a whole datagram. Versions that do not know a flag ignore it, so a datagram must also be right
/// without them.
struct PrologueFlags: OptionSet, Hashable, Sendable {
    var rawValue: UInt8

    /// The members and entries in the datagram answer a reconciliation. They are not news, so the receiver
    /// need not pass them on. It treats a death among them as a suspicion first.
    static let reconciliation = PrologueFlags(rawValue: 1)
    /// The sender has found a path that drops large datagrams, and asks for small ones.
    static let wantsSmall = PrologueFlags(rawValue: 2)
    /// The datagram is a ping of full size. Its ack is padded too, so that it tests the way back.
    static let padded = PrologueFlags(rawValue: 4)
}
