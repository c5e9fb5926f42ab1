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

    package init() {}
}

/// `guilds: there 1, then varint | latency, loop delay likewise | extra: count varint, bytes | switching: there 1, then it`
extension SessionReport {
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
