import GossipCore

/// Whether a cluster is up, as far as this node knows.
enum ClusterState: Equatable, Sendable {
    /// Its home hears it.
    case up
    /// Its home was restarted, or was not heard since this node started. The first heartbeat tells, or its absence for the
    /// time to live. An idle cluster is also unknown until its home has been gone for that long.
    case unknown
    /// `since` is nil if it was so before this node started.
    case down(DownReason, since: WallTime?)

    var downReason: DownReason? {
        if case .down(let reason, _) = self { reason } else { nil }
    }
}
