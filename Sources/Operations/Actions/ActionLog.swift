import GossipCore
import Membership
import Sharding

/// What the parts of an action read in one step.
struct ActionInput {
    let goal: Rollout.Goal
    let options: Rollout.Options
    /// Those that the action concerns.
    let pools: [ShardPool]
    let check: StepCheck
    let now: Instant
    /// Of a deploy; nil in other actions, and in a mesh without `Feature.canaries`.
    var generation: Int?

    /// Whether the new version has to prove itself against the old one.
    var isJudged: Bool { generation != nil && !options.isForced }

    /// Whether this process is known to have started before the deploy.
    func isOutdated(_ holder: ShardPool.Holder) -> Bool {
        holder.report.deploy?.generation ?? .max < generation ?? 0
    }

    /// The node that is being evacuated.
    var emptied: NodeID? { goal == .evacuate ? check.own : nil }
}

/// What the parts of an action write: orders for the node, progress for the operator, and the clock of the timeout.
struct ActionLog: Sendable {
    var orders: [Rollout.Order] = []
    var steps: [String] = []
    /// In shards.
    var done = 0
    var total = 0
    /// In a deploy whose processes are all clusters: how many there are, and how many are done.
    var clusters: (done: Int, total: Int)?
    var timeLeft: Instant.Span?
    var hasChanged = false
    /// The pools in which it has begun a move, by name.
    var movedPools: Set<String> = []
    var wait = Wait.turn(after: nil)
    /// Where to look if the action stops now.
    var clues: [Clue] = []
    /// The part of the present wait that is planned, and so is added to the timeout.
    var grace = Instant.Span.zero
    private var progressAt: Instant

    /// The place of a bot that has just been succeeded is free again within this time.
    private static let roomSpan = Instant.Span.seconds(15)
    private static let repetition = Instant.Span.seconds(2)

    init(at now: Instant) { progressAt = now }

    func waited(at now: Instant) -> Instant.Span { now - progressAt }

    mutating func onProgress(at now: Instant) { progressAt = now }

    mutating func beginWait(at now: Instant) { (progressAt, grace) = (now, .zero) }

    /// Sends a request, unless that was done a moment ago.
    mutating func ask(_ request: ShardRequest, last askedAt: inout Instant?, at now: Instant) {
        if let askedAt, now - askedAt < Self.repetition { return }
        (askedAt, hasChanged) = (now, true)
        orders.append(.ask(request))
    }

    /// Whether to wait a little longer for room, before the action does without standbys.
    mutating func awaitsRoom(in pool: ShardPool, _ input: ActionInput) -> Bool {
        // The standbys of an action that was interrupted keep their room for a while.
        let summary = pool.health.standbys
        if summary.isRoomComing || summary.count > 0 { onProgress(at: input.now) }
        guard waited(at: input.now) < min(Self.roomSpan, input.options.timeout / 2) else { return false }
        wait = .room(isRequired: false)
        return true
    }
}
