package import GossipCore

/// All that `Shards` wants done after one input, in order.
package struct ShardOutbox: Sendable {
    /// Changes of registers for the voters to decide. Each outcome comes back as `ShardInput.decided`.
    package var proposals: [(key: RegisterKey, change: RegisterChange)] = []
    /// For `Command.send`; never to this node itself.
    package var messages: [(to: NodeID, bytes: [UInt8])] = []
    package var answers: [(request: RequestID, answer: ShardAnswer)] = []
    /// Applications about which this node is to ask Discord.
    package var discordIsDue: [ApplicationID] = []

    /// A proposal is given up after this.
    package static let decisionSpan = Instant.Span.seconds(1)

    package init() {}

    package mutating func removeAll() {
        proposals.removeAll(keepingCapacity: true)
        messages.removeAll(keepingCapacity: true)
        answers.removeAll(keepingCapacity: true)
        discordIsDue.removeAll(keepingCapacity: true)
    }
}
