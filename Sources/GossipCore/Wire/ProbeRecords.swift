/// Asks whether the target is there (SWIM 3.1).
struct Ping: Hashable, Sendable {
    /// Random. The ack echoes it, so that a recorded ack proves nothing.
    var challenge: UInt64
    /// The `NodeID.low` of the target, or zero for any node.
    var target: UInt64
    /// The sender's incarnation.
    var incarnation: Incarnation
    /// The fingerprint of the sender's map.
    var fingerprint: UInt64
}

/// The answer to a ping.
struct Ack: Hashable, Sendable {
    /// The challenge of the ping.
    var challenge: UInt64
    /// The sender's incarnation.
    var incarnation: Incarnation
    /// The fingerprint of the sender's map.
    var fingerprint: UInt64
    /// The sender's wall clock, in minutes since 1970 (`MeshTime`).
    var clockMinutes: UInt32
}

/// Asks the receiver to ping `target` on behalf of the sender (SWIM 3.1).
struct PingRequest: Hashable, Sendable {
    /// The `IndirectAck` or the `Nack` echoes it.
    var challenge: UInt64
    var target: NodeID
    var address: Address
}

/// Says that the target did not answer the relay in time. It also proves that the asker can hear the relay
/// (Lifeguard 3.1).
struct Nack: Hashable, Sendable {
    /// The challenge of the ping request.
    var challenge: UInt64
}

/// Says that the target answered the relay.
struct IndirectAck: Hashable, Sendable {
    /// The challenge of the ping request.
    var challenge: UInt64
    var target: NodeID
    /// The target's incarnation, as it told the relay.
    var incarnation: Incarnation
}

/// Says when this boot of a node started. It answers the `Call` of another boot with the same id (`CloneWatch`).
struct BootAnswer: Hashable, Sendable {
    /// The challenge of the call.
    var challenge: UInt64
    /// By the wall clock of the sender.
    var startedAt: WallTime
    /// `MemberRecord.bootTag`
    var bootTag: UInt32
    /// By the key of the node. A clone has it, too, and nobody else.
    var signature = Signature(bytes: [UInt8](repeating: 0, count: Signature.wireBytes))
    /// The tail. Release 0.4.0 does not send it.
    var uptime: Uptime?

    /// How long the sender has run, by its monotonic clock.
    struct Uptime: Hashable, Sendable {
        var milliseconds: UInt64
        /// Of `BootAnswer.statement(uptime:)`.
        var signature: Signature

        static let wireBytes = 8 + Signature.wireBytes
    }

    /// Uptimes that differ by no more than this many milliseconds prove no order, because the answer was under way.
    private static let uptimeTolerance: UInt64 = 1_000

    /// The bytes that are signed.
    var statement: [UInt8] {
        Array("rollcall boot 1".utf8) + VotingRows.bytes(challenge) + VotingRows.bytes(startedAt.milliseconds)
            + VotingRows.bytes(UInt64(bootTag))
    }

    func statement(uptime milliseconds: UInt64) -> [UInt8] { statement + VotingRows.bytes(milliseconds) }

    /// Whether the sender started before the receiver, which has these values.
    ///
    /// Uptimes decide, because a wall clock may be wrong. If they are about equal, both compare the same start times. A delay
    /// only makes the sender look younger, so the two never both find that they are later.
    func isBefore(_ startedAt: WallTime, _ bootTag: UInt32, uptime own: UInt64) -> Bool {
        if let other = uptime?.milliseconds, max(own, other) - min(own, other) > Self.uptimeTolerance {
            return other > own
        }
        return (self.startedAt.milliseconds, self.bootTag) < (startedAt.milliseconds, bootTag)
    }
}

/// Says that `by` holds `member` suspect or dead at `incarnation` (SWIM 4.2). Lifeguard 3.2 counts the
/// different accusers.
struct Accusation: Hashable, Sendable {
    var member: NodeID
    var incarnation: Incarnation
    var by: NodeID
}
