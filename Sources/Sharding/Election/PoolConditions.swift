package import GossipCore

/// The facts from outside the pools that their coordinators go by.
package struct PoolConditions: Sendable {
    /// By most clocks of the mesh.
    package var time = WallTime(milliseconds: 0)
    /// `--move-after`; zero for never.
    package var moveAfter = Instant.Span.seconds(30)
    /// How long the voters take for a decision at present.
    package var decisionTime = Instant.Span.zero
    /// Whether pools may grow by themselves at this time of the day.
    package var mayGrow = true
    /// Whether the mesh and all voters have `Feature.extensibleFormats`.
    package var mayExtendRegisters = true
    /// Whether that may become true within seconds, as in a new mesh.
    package var isLevelSettling = false
    /// Whether the mesh has `Feature.standbys`.
    package var allowsStandbys = true
    /// Whether it has `Feature.clusters`, so that any coordinator can finish a `JointSwitch`.
    package var allowsJointSwitch = true
    /// Whether it has `Feature.eventAges`, and so `Feature.comebacks` and `Feature.signs`.
    package var allowsAges = true
    /// The bots that an operator has stopped, and whether this pool's is one of them.
    package var stopped: Set<ApplicationID> = []
    var isStopped = false
    /// This node, if no other one votes.
    var onlyVoter: NodeID?
    /// Those of `PoolRecord.keepers` that are members, and not known to run.
    package var absentKeepers: [NodeID] = []
    /// `Node.isBusy`.
    package var isBusy = false

    package init() {}
}
