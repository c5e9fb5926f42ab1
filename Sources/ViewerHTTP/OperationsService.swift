package import GossipCore
package import Operations

/// The parts of a node beside its roster that operators use: the history, and actions.
package protocol OperationsService: Sendable {
    /// Waits a few seconds for the records that other nodes have.
    func history() async -> (book: Logbook, isComplete: Bool)
    func start(_ goal: Rollout.Goal, _ options: Rollout.Options) async throws(Rollout.Refusal) -> Action
    /// Starts an action, and returns when it has ended.
    func perform(_ goal: Rollout.Goal, _ options: Rollout.Options) async throws(Rollout.Refusal) -> Action
    /// The running action of this node, or its last one.
    var action: Action? { get async }
    func cancelAction() async
    /// Also cancels an evacuation.
    func undrain() async
    /// Called on an event loop, so it must not block.
    func mark(cluster identity: String, isIdle: Bool)
}

/// An action that this node leads.
package struct Action: Sendable {
    package var rollout: Rollout
    package let startedAt: WallTime

    package init(_ rollout: Rollout, startedAt: WallTime) {
        (self.rollout, self.startedAt) = (rollout, startedAt)
    }
}
