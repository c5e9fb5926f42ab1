/// The state of one register at its proposer, until it is decided.
struct Proposal: Sendable {
    enum Phase: Sendable {
        /// Waits for the end of the back-off.
        case waiting
        /// Phase 1. It keeps the value with the highest accepted ballot among the promises so far.
        case preparing(highest: Ballot, value: [UInt8]?)
        /// Phase 2.
        case accepting(value: [UInt8])
    }

    let change: RegisterChange
    /// On fast disks and networks. `Proposer.phaseTime` adds to it.
    let giveUpAt: Instant
    var ballot = Ballot.zero
    var phase = Phase.waiting
    var phaseStart = Instant.zero
    /// The voters that agreed in this phase, and those that refused.
    var yes: Set<NodeID> = []
    var no: Set<NodeID> = []
    /// When to act if no majority has answered before.
    var dueAt: Instant
    /// How often the request of this phase was sent.
    var sends = 0
    var attempts = 0
}
