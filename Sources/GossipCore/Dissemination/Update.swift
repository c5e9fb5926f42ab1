/// A piece of news that waits to be gossiped. Its contents are looked up when it is sent.
enum Update: Hashable, Sendable {
    case member(NodeID)
    /// One accuser of a member. The first K + 1 are passed on (Lifeguard 3.2).
    case suspicion(NodeID, by: NodeID)
    case entry(EntryKey)

    /// How urgent an update is; the lower goes first.
    enum Urgency: Int, CaseIterable {
        /// This node's refutations and its goodbye, suspicions, and deaths.
        case urgent
        /// Other news about members.
        case member
        /// This node's own entries, and those about voters.
        case entry
        /// Other entries. Each node passes them to one random peer, besides its successor on the ring.
        case relayed
    }
}
