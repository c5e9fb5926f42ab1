package import GossipCore

/// How a shard changed, for the log, the event stream and notifications.
package enum ShardChange: Hashable, Sendable {
    case held(by: NodeID)
    /// Its session ended; it is free after the grace.
    case ended
    /// The node at which its bot beat is gone, and the bot beats at no other yet.
    case lost
    case free

    /// The word for it in logs and events.
    package var label: String {
        switch self {
        case .held: "held"
        case .ended: "ended"
        case .lost: "lost"
        case .free: "free"
        }
    }
}
