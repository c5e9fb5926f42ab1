/// The record of a member: its statement about itself at one incarnation, and the state that others believe it
/// to be in.
package struct MemberRecord: Hashable, Sendable {
    package var id: NodeID
    package var incarnation: Incarnation
    package var state: MemberState
    /// The low 32 bits of the boot id that wrote this incarnation. They show when two living boots share an
    /// id, because a disk was cloned.
    package var bootTag: UInt32
    package var gossip: Address
    /// Where the member's HTTP server listens; nil if it has none.
    package var http: Address?
    /// UTF-8, at most `Limits.nameBytesMax`.
    package var name: String
    /// UTF-8, at most `Limits.nameBytesMax`.
    package var region: String
    /// When the member was forgotten, by `MeshTime`, so that all nodes drop the tombstone at about the same
    /// time. Zero in other states.
    package var forgottenAt: WallTime
    /// The member's public key and signature (`MemberRecord+Proof.swift`). Empty if nodes have no keys, as in some
    /// tests.
    package var proof: [UInt8]

    package init(
        id: NodeID, incarnation: Incarnation, state: MemberState, bootTag: UInt32, gossip: Address,
        http: Address?, name: String, region: String,
        forgottenAt: WallTime = WallTime(milliseconds: 0), proof: [UInt8] = []
    ) {
        self.id = id
        self.incarnation = incarnation
        self.state = state
        self.bootTag = bootTag
        self.gossip = gossip
        self.http = http
        self.name = name
        self.region = region
        self.forgottenAt = forgottenAt
        self.proof = proof
    }
}

/// The state of a member. At one incarnation, a later state in this list overrides an earlier one:
/// `alive(n) < suspect(n) < dead(n) < left(n) < forgotten(n) < alive(n + 1)`
/// (SWIM, section 4.2; `left` and `forgotten` are additions).
@usableFromInline
package enum MemberState: UInt8, Comparable, Hashable, Sendable, CaseIterable {
    case alive = 0
    case suspect = 1
    case dead = 2
    case left = 3
    /// A tombstone, which no view shows. An operator forgot the member, or it left long ago.
    case forgotten = 4

    package var isGone: Bool { !isLiving }

    @inlinable
    package static func < (left: MemberState, right: MemberState) -> Bool { left.rawValue < right.rawValue }
}
