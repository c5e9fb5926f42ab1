package import GossipCore
package import Operations

/// The parts of a node beside its roster that operators use: the history, and restarts and evacuations.
package protocol OperationsService: Sendable {
    /// Waits a few seconds for the records that other nodes have.
    func history() async -> (book: Logbook, isComplete: Bool)
    /// - Parameter timeout: for each wait of the action.
    func start(_ goal: Rollout.Goal, timeout: Instant.Span) async throws(Rollout.Refusal) -> Action
    /// The running action of this node, or its last one.
    var action: Action? { get async }
    func cancelAction() async
    /// Also cancels an evacuation.
    func undrain() async
    /// Called on an event loop, so it must not block.
    func mark(cluster identity: String, isIdle: Bool)
}

/// A restart or evacuation that this node leads.
package struct Action: Sendable {
    package var rollout: Rollout
    package let startedAt: WallTime

    package init(_ rollout: Rollout, startedAt: WallTime) {
        (self.rollout, self.startedAt) = (rollout, startedAt)
    }
}
