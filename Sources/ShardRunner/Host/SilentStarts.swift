import Membership

/// Limits the starts without a turn after a program has ended before its hello. Most such programs never reached Discord, and
/// turns would slow down their return. But one that has lost its adapter identifies without asking.
struct SilentStarts: Sendable {
    /// The identifies that such programs may have made.
    private var doubted = 0
    /// Those of them since `lastCount`.
    private var recent = 0
    private var allowance = 0
    private var lastCount: CountReading.Count?

    var areAllowed: Bool { doubted < allowance }

    /// All hosts together risk a quarter of the day's budget.
    mutating func take(_ facts: HostFacts) {
        if facts.identifiesLeft > 0 { allowance = facts.identifiesLeft / (4 * max(facts.nodes, 1)) }
        if facts.isConnected { doubted = 0 }
    }

    /// A count that stays across a silent run shows that the program does not identify.
    mutating func take(_ reading: CountReading) {
        guard case .count(let count, _) = reading else { return }
        if exchange(&lastCount, with: count)?.left == count.left { doubted = max(doubted - recent, 0) }
        recent = 0
    }

    mutating func onSilentEnd(shards: Int) { (doubted, recent) = (doubted + shards, recent + shards) }
}
