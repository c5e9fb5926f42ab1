/// Follows one peer whose map differs from this node's, until the two agree. Agreement with other peers proves nothing:
/// they may be on this side of a broken tunnel.
struct SyncWatch: Sendable {
    private struct Watch {
        let peer: NodeID
        /// Between the two fingerprints. They are sums, so news that reaches both nodes does not change it.
        var difference: UInt64
        var periods = 0
        var checks = 0
        var checksWithoutProgress = 0
    }

    private var watch: Watch?

    /// News reaches every node well within this time.
    private static let periodsPerCheck = 5
    /// One minute with the default profile.
    private static let checksMax = 12

    var peer: NodeID? { watch?.peer }

    /// The peer, if reconciliation with it makes no progress.
    var stalledPeer: NodeID? { watch.flatMap { $0.checksWithoutProgress >= Self.checksMax ? $0.peer : nil } }

    /// Takes the result of an ordinary probe.
    mutating func onComparison(with peer: NodeID, difference: UInt64) {
        if difference == 0 {
            if peer == watch?.peer { stop() }
        } else if watch == nil {
            watch = Watch(peer: peer, difference: difference)
        }
    }

    /// - Returns: whether to ask the peer for its fingerprint now.
    mutating func onPeriod() -> Bool {
        watch?.periods += 1
        return watch?.periods.isMultiple(of: Self.periodsPerCheck) ?? false
    }

    /// Takes the peer's answer.
    /// - Returns: whether to test the path to it.
    mutating func onCheck(difference: UInt64) -> Bool {
        guard var next = watch, difference != 0 else {
            stop()
            return false
        }
        next.checks += 1
        if difference == next.difference { next.checksWithoutProgress += 1 }
        next.difference = difference
        watch = next
        return next.checks % Self.checksMax == 1
    }

    mutating func stop() { watch = nil }
}
