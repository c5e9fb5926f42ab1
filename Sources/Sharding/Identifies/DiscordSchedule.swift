import GossipCore

/// Decides when Discord is to be asked about an application, and by which node. It keeps Discord's
/// last answer until the pool's register has it.
struct DiscordSchedule: Sendable {
    private var dueAt: Instant
    /// How long to wait for an answer before the next node is asked.
    private var patience = patienceMin
    private var questions = 0
    /// The nodes that were asked since the last answer.
    private var asked: Set<NodeID> = []
    private var askedAt = Instant.zero
    /// Discord's last answer, and when it was asked for.
    private(set) var answer: (info: GatewayInfo, askedAt: Instant)?

    /// Nodes whose bot token Discord refused.
    private(set) var refused: Set<NodeID> = []

    private static let patienceMin = Instant.Span.seconds(10)
    private static let patienceMax = Instant.Span.seconds(300)
    private static let period = Instant.Span.seconds(600)

    init(dueAt: Instant) { self.dueAt = dueAt }

    /// - Returns: the node that is to ask Discord now, of those that can.
    mutating func next(of nodes: [NodeID], at now: Instant) -> NodeID? {
        // A node restarts to get a new token.
        if !refused.isSubset(of: nodes) {
            (refused, dueAt, patience) = (refused.intersection(nodes), now, Self.patienceMin)
        }
        guard dueAt <= now, !nodes.isEmpty else { return nil }
        askedAt = now
        dueAt = now + patience
        patience = min(patience * 2, Self.patienceMax)
        defer { questions += 1 }
        let node = nodes[questions % nodes.count]
        asked.insert(node)
        return node
    }

    /// - Returns: false if the node was not asked.
    mutating func take(_ info: GatewayInfo, from node: NodeID, at now: Instant) -> Bool {
        guard asked.contains(node) else { return false }
        asked = []
        refused.remove(node)
        answer = (info, askedAt)
        patience = Self.patienceMin
        dueAt = now + Self.period
        // Ask again soon after Discord begins to count the day's identifies anew.
        let (wait, isPast) = info.resetAt.milliseconds.subtractingReportingOverflow(info.askedAt.milliseconds)
        if !isPast, wait > 0, wait < 600_000 {
            dueAt = min(dueAt, now + .milliseconds(Int(wait)) + .seconds(5))
        }
        return true
    }

    mutating func onRefusal(at node: NodeID) { if asked.contains(node) { refused.insert(node) } }

    /// The pool's register has this answer now.
    mutating func adopt(_ decided: GatewayInfo?) {
        if let answer, answer.info.askedAt == decided?.askedAt { self.answer = nil }
    }
}
