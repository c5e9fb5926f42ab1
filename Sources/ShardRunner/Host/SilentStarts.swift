import GossipCore
import Membership

/// Limits the starts without a turn after a program has ended before its hello. Most such programs never reached Discord, and
/// turns would slow down their return. But one that has lost its adapter identifies without asking.
struct SilentStarts: Sendable {
    /// The identifies that such programs may have made.
    private var doubted = 0
    private var allowance = 0
    private var buckets = 1
    /// The least time that a program on this host has needed to reach its login.
    private var loginSpan: Instant.Span?

    var areAllowed: Bool { doubted == 0 || doubted < allowance }

    /// All hosts together risk a quarter of the day's budget.
    mutating func take(_ facts: HostFacts) {
        if facts.identifiesLeft > 0 { allowance = facts.identifiesLeft / (4 * max(facts.nodes, 1)) }
        if facts.shards != nil { buckets = facts.buckets }
        if facts.isConnected { doubted = 0 }
    }

    mutating func onHello(after span: Instant.Span) { loginSpan = min(loginSpan ?? span, span) }

    /// A library identifies after its login, and then once a bucket in 5 s.
    mutating func onSilentEnd(shards: Int, after span: Instant.Span) {
        let time = span - (loginSpan ?? .zero)
        if time >= .zero { doubted += min(shards, buckets * (Int(time.seconds) / 5 + 1)) }
    }
}
