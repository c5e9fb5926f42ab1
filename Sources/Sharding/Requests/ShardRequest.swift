package import GossipCore

/// A request about shards, of a bot or an operator (docs/reference/http.md). The HTTP side has checked its secret.
package enum ShardRequest: Hashable, Sendable {
    /// `GET /connect`, with the headers `Rollcall-Instance` and `Rollcall-Cluster`. `waiter` tells spares without an instance
    /// apart; it is zero if the bot does not name its process.
    case connect(
        ApplicationID, instance: String?, cluster: String? = nil, can: BotAbilities = [], waiter: UInt32 = 0)
    /// A host wants one more cluster.
    case claim(ApplicationID, ClusterClaim)
    /// `POST /beat`.
    case beat(ApplicationID, SessionID, SessionReport)
    /// `GET /disconnect`, or `POST /handover` with JSON for the next bot on the shard.
    case disconnect(ApplicationID, SessionID, handover: [UInt8] = [])
    /// `POST /identify`. Its answer may take 45 s.
    case identify(ApplicationID, SessionID, IdentifyTurn = IdentifyTurn())
    /// `POST /v1/shards/{application}/resize`.
    case resize(ApplicationID, shards: Int, ResizeMode)
    /// A step of a restart or an evacuation. `since` names the session (`ShardPool.Holder.since`).
    case release(ApplicationID, shard: Int, since: WallTime, LeaveReason)
    /// The same step with standbys.
    case succeed(ApplicationID, shard: Int, since: WallTime, StandbyOrder)
    /// `GET /disconnect` with `switched_at`: the bot leaves the events from that time on to its standbys.
    case switchOver(ApplicationID, SessionID, from: UInt64)
}

/// What a bot can do, as the headers of its `/connect` say.
package struct BotAbilities: OptionSet, Hashable, Sendable {
    package let rawValue: UInt8

    package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// `Rollcall-Handover`: it can resume the session that another bot left.
    package static let resume = BotAbilities(rawValue: 1)
    /// `Rollcall-Standby`: it can wait with its events until it is told to begin (`Switching`).
    package static let standBy = BotAbilities(rawValue: 2)
    /// `Rollcall-Identify`: it asks for its turn to identify when it is ready, so none is reserved.
    package static let askForTurn = BotAbilities(rawValue: 4)
    /// `Rollcall-Failed`: it lost its last shard while it was not connected, so other spares go first.
    package static let lastResort = BotAbilities(rawValue: 8)
    /// `Rollcall-Lease: short`, at a node with `--failover fast`.
    package static let shortLease = BotAbilities(rawValue: 16)
    /// `Rollcall-Room`: it can load a shard beside its holder (`Standbys`).
    package static let succeed = BotAbilities(rawValue: 32)
    /// `Rollcall-Room: elastic`: its host offers more places when the pool grows.
    package static let multiply = BotAbilities(rawValue: 64)
    /// A host has its share, and wants only the clusters of its former run.
    package static let returning = BotAbilities(rawValue: 128)
}

/// The turn to identify that a process needs.
package struct IdentifyTurn: Hashable, Sendable {
    package static let othersMax = 31
    package static let spanMaxPerShard = Instant.Span.seconds(10)

    /// The sessions of its other shards. It identifies them in the same turn, one after the other.
    package var others: [SessionID]
    /// How long it takes.
    package var span: Instant.Span
    /// Whether the process has not used the longer turn that `exec` took for it, and wants this one in its place.
    package var isFirst = false
    /// Zero if the request stays open until the turn has come. A host is answered at once instead, and asks again under the same
    /// ticket until it could use a permit. That needs `Feature.clusters` at all voters.
    package var ticket: UInt64 = 0

    var isPolled: Bool { ticket != 0 }
    package var spanMax: Instant.Span { Self.spanMaxPerShard * (1 + others.count) }

    package init(others: [SessionID] = [], span: Instant.Span = .milliseconds(500)) {
        self.others = others
        self.span = span
    }
}
