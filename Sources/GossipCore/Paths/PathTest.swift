/// Finds out whether the path to a peer drops large datagrams (an MTU black hole). Each round is a small ping and, if that
/// is answered, pings of full size. One answer to those ends the test.
struct PathTest: Sendable {
    private enum State {
        case idle
        case testing(NodeID, rounds: Int)
        /// The test goes on at a slow pace, to notice a repair.
        case narrow(NodeID, periods: Int)
    }

    private var state = State.idle

    /// With 30 % loss in each direction, all 1 + 5 * 4 large pings fail by chance in one test of a million.
    private static let roundsMax = 6
    private static let pingsPerRound = 4
    private static let periodsPerRetest = 20

    var peer: NodeID? {
        switch state {
        case .idle: nil
        case .testing(let peer, _), .narrow(let peer, _): peer
        }
    }

    /// Whether the path to `peer` carries only small datagrams.
    var isNarrow: Bool { if case .narrow = state { true } else { false } }

    mutating func start(with peer: NodeID) { if case .idle = state { state = .testing(peer, rounds: 0) } }

    /// - Returns: whether to send a small ping now.
    mutating func onPeriod() -> Bool {
        switch state {
        case .idle: return false
        case .testing: return true
        case .narrow(let peer, let periods):
            state = .narrow(peer, periods: (periods + 1) % Self.periodsPerRetest)
            return periods == 0
        }
    }

    /// - Returns: how many pings of full size to send.
    mutating func onSmallAck() -> Int {
        switch state {
        case .idle: return 0
        case .narrow: return 1
        case .testing(let peer, let rounds):
            state = rounds < Self.roundsMax ? .testing(peer, rounds: rounds + 1) : .narrow(peer, periods: 0)
            // On a sound path the first one is enough.
            return rounds == 0 ? 1 : Self.pingsPerRound
        }
    }

    mutating func stop() { state = .idle }
}
