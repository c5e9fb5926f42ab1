import GossipCore

/// The facts about itself that a bot sends with a beat.
package struct SessionReport: Hashable, Sendable {
    package var guilds: UInt64?
    /// Microseconds.
    package var latency: UInt64?
    /// How late the bot's event loop is on average, in microseconds.
    package var loopDelay: UInt64?
    /// The bot's own data. Only `extraBytesMax` of it fit a message; the domain puts a digest in the place of more.
    package var extra: [UInt8] = []
    package static let extraBytesMax = 512
    /// nil unless the bot can change to another number of shards while it runs.
    package var switching: Switching?
    /// nil unless the bot reports it. It travels in the tail of a beat or a row.
    package var gateway: GatewayState?
    /// A hash of `Rollcall-Process`, zero without one. It follows `gateway` in the tail.
    package var process: UInt32 = 0
    /// nil unless the bot wants a share of Discord's global limit. It follows `process` in the tail of a beat.
    package var rest: RestDemand?
    /// Whether the bot can stop or begin to handle events at a given time. This and the next two follow in the tail.
    package var hasGate = false
    /// How many guilds its library has yet to load; zero once that is ready.
    package var loadingGuilds: UInt32 = 0
    /// nil unless the bot stands by for the holder of its shard.
    package var standby: StandbyReport?
    /// A hash of the cluster that `exec` has named after its shards, zero for other bots. It ends the tail of a beat.
    package var cluster: UInt64 = 0
    /// Whether its host renews the lease itself while the only voter does not. It follows `cluster`.
    package var isKept = false
    /// Whether `exec` is stopping the program, and gives the shard back within its `--stop-timeout`.
    package var isStopping = false
    /// Whether its `exec` has got SIGTERM, and wants a standby at another one.
    package var isLeaving = false
    /// Whether a process at its host is ending, and then frees room.
    package var isRoomComing = false
    /// Whether it is a standby that only shows that its host's program works.
    package var isTrial = false
    /// Whether its adapter knows lists of events with ages. An `exec` or a node that does not know them drops this flag.
    package var hasAges = false
    /// Whether its `exec` and its node know `SwitchStep.yield` and `Mandate`.
    package var canYield = false
    /// Whether its adapter gives and reads signs. Before its hello, the last one at its host counts.
    package var hasSigns = false
    /// nil unless its adapter switches in steps. It follows the flags.
    package var progress: SwitchProgress?
    /// The turns that its host has given to its cluster since the last renewal. They follow the progress.
    package var ownTurns = 0
    /// These two follow in a beat of `exec --processes`. In a row, the coordinator's estimate takes the place of the host.
    package var load: ClusterLoad?
    package var hostLoad: HostLoad?
    package var need: ClusterNeed?
    /// nil without `exec --processes`, and before 0.8.0.
    package var deploy: DeployReport?

    package init() {}
}

/// `guilds: there 1, then varint | latency, loop delay likewise | extra: count varint, bytes | switching: there 1, then it`
extension SessionReport {
    var hasReadiness: Bool { hasGate || loadingGuilds > 0 || standby != nil || cluster != 0 }

    /// `gate 1 | loading guilds varint | standby: there 1, then it`
    func writeReadiness(to writer: inout PayloadWriter) {
        writer.byte(hasGate ? 1 : 0)
        writer.varint(UInt64(loadingGuilds))
        writer.optional(standby) { $1.write(to: &$0) }
    }

    mutating func readReadiness(from reader: inout PayloadReader) {
        hasGate = reader.flag() == true
        loadingGuilds = UInt32(clamping: reader.varint() ?? 0)
        standby = reader.optional { StandbyReport(from: &$0) }?.value
    }

    func write(to writer: inout PayloadWriter) {
        writer.optional(guilds) { $0.varint($1) }
        writer.optional(latency) { $0.varint($1) }
        writer.optional(loopDelay) { $0.varint($1) }
        writer.bytes(Array(extra.prefix(Self.extraBytesMax)))
        writer.optional(switching) { $1.write(to: &$0) }
    }

    init?(from reader: inout PayloadReader) {
        guard let guilds = reader.optional({ $0.varint() }), let latency = reader.optional({ $0.varint() }),
            let loopDelay = reader.optional({ $0.varint() }),
            let extra = reader.bytes(max: Self.extraBytesMax),
            let switching = reader.optional({ Switching(from: &$0) })
        else { return nil }
        self.guilds = guilds.value
        self.latency = latency.value
        self.loopDelay = loopDelay.value
        self.extra = extra
        self.switching = switching.value
    }
}
