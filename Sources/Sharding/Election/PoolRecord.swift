package import GossipCore

/// The register `pool` of one application: who coordinates it, and what must survive that coordinator
/// (docs/internals/grants.md, Registers).
package struct PoolRecord: Hashable, Sendable {
    package enum State: UInt8, Sendable {
        case serving = 1
        /// The coordinator stopped by itself: anybody may take over at once.
        case resigned
        /// `recover-voters` wrote it.
        case recovered
    }

    package var coordinator: NodeID
    /// Of the coordinator's run.
    package var boot: UInt64
    /// Counts coordinators.
    package var term: UInt64 = 1
    /// Rises with each request to write this register in a term.
    package var renewal: UInt64 = 0
    package var state = State.serving
    /// Whether grants that were decided may be lost, and a promise to their bots may still run.
    package var mayHaveLostGrants = false
    /// The longest promise and grace that may still run, in milliseconds.
    package var hold: UInt64
    /// How far ahead turns to identify are promised, in milliseconds from when this record was asked for. Zero says
    /// that no former turn holds up the next one either.
    package var turns = UInt64(IdentifyPacer.spareCover.nanoseconds / 1_000_000)
    /// By how many seconds this record extends its coordinator's right to act, because decisions are slow.
    var extraSeconds: UInt8 = 0
    var extra: Instant.Span { .seconds(Int(extraSeconds)) }
    /// nil until an operator or Discord said how large the pool is.
    package var size: PoolSize?
    /// Only shards below this number can be held. It does not fall when the pool shrinks.
    package var reach: UInt64 = 0
    var phase = ResizePhase.steady
    /// The number of shards before the resize that is under way; nil without one.
    package var formerShards: Int? { phase.formerShards }
    package var isResizingStepwise: Bool { formerShards != nil && !phase.isLive }
    /// Flips at each resize. Sessions carry it.
    package var generation: UInt8 = 0
    /// Discord's last answer. `identifiesLeft` does not include those that the coordinator took to give them
    /// out.
    package var discord: GatewayInfo?
    /// Counts the identifies until Discord answers.
    var assumed: AssumedBudget?
    var identifiesLeft: UInt64? { discord?.identifiesLeft ?? assumed?.left }

    /// For how many milliseconds no bot has held a shard; nil while one does, and if none ever did.
    package var idle: UInt64?
    /// The last complete `GuildTotal`.
    var guilds: UInt64?
    /// The nodes, now or formerly the only voter, beside which a host may renew its leases itself.
    var keepers: [NodeID] = []
    static let keepersMax = 4
    var hostShares: [HostTurns.Share] = []
    var growthTrial: GrowthTrial?
    /// The trailing fields of a later release, which a rewrite keeps.
    package var tail: [UInt8] = []

    package init(coordinator: NodeID, boot: UInt64, hold: UInt64) {
        self.coordinator = coordinator
        self.boot = boot
        self.hold = hold
    }

    /// Whether `other` was written before this one.
    func isNewer(than other: PoolRecord) -> Bool { (other.term, other.renewal) < (term, renewal) }

    /// Begins a resize, turns back the one that is under way, or changes its mode.
    mutating func resize(to shards: Int, isLive: Bool) {
        guard let former = size?.shards, former != shards else {
            phase = ResizePhase(from: formerShards, isLive: isLive)
            return
        }
        size?.shards = shards
        phase = ResizePhase(from: former, isLive: isLive)
        generation ^= 1
        reach = max(reach, UInt64(shards))
    }

    /// Whether both are of one coordinator in one term.
    func isSameTerm(as other: PoolRecord) -> Bool {
        (coordinator, boot, term) == (other.coordinator, other.boot, other.term)
    }
}

/// `format 1 | coordinator 16 | boot 8 | term, renewal varint | state 1, with 128 added if grants may be lost |
/// hold, turns, reach varint |
/// size, discord: each a byte 1 and the value, or a byte 0`. Then, only if one of them is set:
/// `formerShards varint (0 for nil) | flags 1 | idle varint, unless it is nil | budget | extra 1 | guilds varint | keepers |
/// shares, growth trial | tail`. The flags
/// are 1 generation, 2 live resize, 4 if something follows without `idle`, and 8 to 128 if there are an assumed budget, extra
/// seconds, guilds, keepers, and shares or a trial.
extension PoolRecord {
    private static let format: UInt8 = 1
    private static let lostGrantsFlag: UInt8 = 0x80
    /// A longer promise than a day means that the register is damaged. Nobody waits for longer than this.
    static let holdMax: UInt64 = 86_400_000

    package var encoded: [UInt8] {
        var writer = PayloadWriter()
        writer.byte(Self.format)
        writer.node(coordinator)
        writer.word64(boot)
        writer.varint(term)
        writer.varint(renewal)
        writer.byte(state.rawValue | (mayHaveLostGrants ? Self.lostGrantsFlag : 0))
        for number in [hold, turns, reach] { writer.varint(number) }
        writer.optional(size) { $1.write(to: &$0) }
        writer.optional(discord) { $1.write(to: &$0) }
        let hasLoad = !hostShares.isEmpty || growthTrial != nil
        let skipsIdle =
            idle == nil
            && (assumed != nil || extraSeconds > 0 || guilds != nil || !keepers.isEmpty || hasLoad
                || !tail.isEmpty)
        var flags = generation | (hasLoad ? 128 : 0)
        if phase.isLive { flags |= 2 }
        if skipsIdle { flags |= 4 }
        if assumed != nil { flags |= 8 }
        if extraSeconds > 0 { flags |= 16 }
        if guilds != nil { flags |= 32 }
        if !keepers.isEmpty { flags |= 64 }
        if formerShards != nil || flags != 0 || idle != nil {
            writer.varint(UInt64(formerShards ?? 0))
            writer.byte(flags)
            if let idle { writer.varint(idle) }
            assumed?.write(to: &writer)
            if extraSeconds > 0 { writer.byte(extraSeconds) }
            if let guilds { writer.varint(guilds) }
            if !keepers.isEmpty { writer.list(keepers) { $0.node($1) } }
            if hasLoad {
                writer.list(hostShares) { $1.write(to: &$0) }
                writer.optional(growthTrial) { $1.write(to: &$0) }
            }
        }
        return writer.bytes + tail
    }

    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard reader.byte() == Self.format, let coordinator = reader.node(), let boot = reader.word64(),
            let term = reader.varint(), let renewal = reader.varint(),
            let flags = reader.byte(), let state = State(rawValue: flags & ~Self.lostGrantsFlag),
            let hold = reader.varint(),
            let turns = reader.varint(), let reach = reader.varint(),
            let size = reader.optional({ PoolSize(from: &$0) }),
            let discord = reader.optional({ GatewayInfo(from: &$0) })
        else { return nil }
        self.init(coordinator: coordinator, boot: boot, hold: min(hold, Self.holdMax))
        (self.term, self.renewal, self.state) = (term, renewal, state)
        mayHaveLostGrants = flags & Self.lostGrantsFlag != 0
        (self.turns, self.reach) = (min(turns, Self.holdMax), min(reach, UInt64(PoolSize.shardsMax)))
        (self.size, self.discord) = (size.value, discord.value)
        guard reader.remaining > 0 else { return }
        guard let former = reader.varint(), former <= PoolSize.shardsMax, let generation = reader.byte()
        else { return nil }
        phase = ResizePhase(from: former == 0 ? nil : Int(former), isLive: generation & 2 != 0)
        self.generation = generation & 1
        if generation & 4 == 0, reader.remaining > 0 {
            guard let idle = reader.varint() else { return nil }
            self.idle = idle
        }
        if generation & 8 != 0 {
            guard let assumed = AssumedBudget(from: &reader) else { return nil }
            self.assumed = assumed
        }
        if generation & 16 != 0 {
            guard let seconds = reader.byte() else { return nil }
            extraSeconds = seconds
        }
        if generation & 32 != 0 {
            guard let guilds = reader.varint() else { return nil }
            self.guilds = guilds
        }
        if generation & 64 != 0 {
            guard let keepers = reader.list(max: Self.keepersMax, { $0.node() }) else { return nil }
            self.keepers = keepers
        }
        if generation & 128 != 0 {
            guard let shares = reader.list(max: HostTurns.hostsMax, { HostTurns.Share(from: &$0) }),
                let trial = reader.optional({ GrowthTrial(from: &$0) })
            else {
                return nil
            }
            (hostShares, growthTrial) = (shares, trial.value)
        }
        tail = reader.tail()
    }
}
