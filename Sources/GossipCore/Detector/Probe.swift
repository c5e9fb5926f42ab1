/// One open question to one member (SWIM 3.1). Its challenge is random, so that no recorded answer counts.
struct Probe: Hashable, Sendable {
    enum Purpose: Hashable, Sendable {
        /// The round-robin probe of a protocol period.
        case period
        /// This node checks a suspicion that it heard.
        case confirmation
        /// One of many, after a sign that several members are gone.
        case survey
        /// The last question before the member is declared dead.
        case lastChance
        /// On behalf of another node, which sent this challenge.
        case relay(for: Address, challenge: UInt64)
        /// To a seed, or to a member that is dead or has not been heard since the start.
        case dial
    }

    var challenge: UInt64
    /// `NodeID.unknown` for a seed whose id is not known.
    var target: NodeID
    var address: Address
    var purpose: Purpose
    let startedAt: Instant
    /// When the target is pinged again, or the probe ends.
    var deadline: Instant
    /// How often the target is pinged if it does not answer.
    var pingsMax = 1
    var pings = 1
    /// How many relays were asked first, and how many nacks came (Lifeguard 3.1).
    var nacksExpected = 0
    var nacks = 0
    /// Whether this node heard another member before it pinged the target for the last time.
    var hasWitness = false
    /// The target's at the start; nil for a single ping.
    var incarnation: Incarnation?
}
