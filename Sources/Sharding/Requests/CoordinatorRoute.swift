import GossipCore

/// How this node reaches the coordinator of one pool, and whether answers come back (docs/internals/grants.md, Questions).
struct CoordinatorRoute: Sendable {
    /// As a voter named it.
    private(set) var coordinator: NodeID?
    /// The voter through which the last answer came, and when it began to be used.
    private var detour: (voter: NodeID, since: Instant)?
    /// The place among the other voters at which a new request begins to try them.
    private(set) var turn: UInt64
    /// When the first question after the last answer was sent.
    private var unansweredSince: Instant?
    /// Whether bots here have or want short leases.
    var hasShortLeases = false
    /// When each node may get the next check. One check stands for all questions that are held back.
    private var checksDue: [NodeID: Instant] = [:]
    /// How long the last answer to a beat took.
    var answerTime = Instant.Span.zero
    private var random: SeededGenerator
    /// From 0 to 99. It changes with each round of repetitions, so that those of one round stay together.
    private var jitter = 0

    /// After this time the direct way is tried again.
    private static let detourSpan = Instant.Span.seconds(10)

    /// - Parameter turn: differs from node to node, which spreads the relays.
    init(turn: UInt64) { (self.turn, random) = (turn, SeededGenerator(seed: turn)) }

    /// The least time before a beat is repeated. Copies would only add to the load of a coordinator that answers slowly.
    var backOff: Instant.Span { min(answerTime, .seconds(1)) * (150 + jitter) / 100 }

    mutating func onRepetitions() { jitter = Int(random.next() % 100) }

    /// Checks slow down once a change of coordinator would be over, to one in two seconds for each voter.
    mutating func takeCheck(of node: NodeID, at now: Instant) -> Bool {
        guard now >= checksDue[node] ?? .zero else { return false }
        let pause = min(max((now - (unansweredSince ?? now)) / 25, .milliseconds(400)), .seconds(2))
        checksDue[node] = now + pause * (100 + jitter) / 200
        return true
    }

    /// A voter that passes a question on names the coordinator. So one that has answered without that is the coordinator.
    var presumedCoordinator: NodeID? { coordinator ?? detour?.voter }

    mutating func know(_ node: NodeID) {
        if node != coordinator { (coordinator, detour) = (node, nil) }
    }

    /// Asks in turn the node that answered last and one of the other voters. These pass the question on, in case only the direct
    /// way to the coordinator is cut.
    /// - Parameter turn: as of the start of the request.
    func target(repetition: UInt64, turn: UInt64, _ voters: [NodeID], at now: Instant) -> NodeID? {
        let first = relay(at: now).flatMap { voters.contains($0) ? $0 : nil } ?? coordinator
        if let first, repetition % 2 == 0 { return first }
        let others = voters.filter { $0 != first }
        return others.isEmpty ? first : others[Int((turn &+ repetition / 2) % UInt64(others.count))]
    }

    /// Whether this node may be deaf. Then its beats would keep leases alive that its bots have given up, and its spares would
    /// take shards without hearing of them.
    func isUnanswered(at now: Instant) -> Bool {
        let patience: Instant.Span = hasShortLeases ? .milliseconds(1_200) : .seconds(4)
        return unansweredSince.map { now - $0 >= patience } ?? false
    }

    mutating func onQuestion(at now: Instant) { unansweredSince = unansweredSince ?? now }

    /// A detour begins only if the direct way has failed where another has worked. The first answer after a cut or from a new
    /// coordinator does not show that, and a detour doubles the datagrams.
    /// - Parameter tried: `Request.triedCoordinator`.
    mutating func onAnswer(from sender: NodeID, tried: NodeID?, _ voters: [NodeID], at now: Instant) {
        (unansweredSince, checksDue) = (nil, [:])
        guard sender != coordinator else { return detour = nil }
        if relay(at: now).map({ $0 != sender }) ?? (tried == coordinator) { detour = (sender, now) }
        if let place = voters.filter({ $0 != coordinator }).firstIndex(of: sender) { turn = UInt64(place) }
    }

    /// A request got no answer. The next one goes on with the voters that this one did not try.
    mutating func onTimeout(repetitions: UInt64, turn: UInt64) {
        if unansweredSince != nil { self.turn = turn &+ (repetitions + 1) / 2 }
    }

    private func relay(at now: Instant) -> NodeID? {
        detour.flatMap { now - $0.since < Self.detourSpan ? $0.voter : nil }
    }
}
