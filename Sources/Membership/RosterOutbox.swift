package import GossipCore

/// All that a roster wants its driver to do. The caller owns it, carries it out after each `handle`, and
/// empties it.
package struct RosterOutbox: Sendable {
    /// Datagrams and persist requests. The roster takes the events out; see `changes`.
    package var gossip = Outbox()
    /// Each request is answered once.
    package internal(set) var answers: [(RequestID, Answer)] = []
    /// For the log and the event stream.
    package internal(set) var changes: [Change] = []

    package init() {}

    package mutating func removeAll() {
        gossip.removeAll()
        answers.removeAll(keepingCapacity: true)
        changes.removeAll(keepingCapacity: true)
    }
}
