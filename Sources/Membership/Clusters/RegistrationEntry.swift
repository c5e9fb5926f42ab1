import GossipCore

/// The payload of a registration in the map: all that every node knows of a cluster, besides its number and
/// report. The key is the identity. The node that wrote the entry is the cluster's home.
///
/// ```
///  0        1        2          10          18
///  +--------+--------+----------+-----------+--------------+--------------+---------------+
///  | format | flags  | since ms | last seen | fleet:       | version:     | scrape target:|
///  | 1      | 1      | 8        | ms 8      | varint, UTF-8| varint, UTF-8| varint, UTF-8 |
///  +--------+--------+----------+-----------+--------------+--------------+---------------+
///  then the hash of the lease 32, if flag 2 is set, of the former lease 32, if flag 4 is set, and the run 4,
///  if flag 8 is set
/// ```
/// Flag 1: down for missed beats. Flag 16: forgotten; former versions show such a cluster as down. Flag 32: idle.
/// Flag 64: uses a pool. Flag 128: a `ShardBlock` follows the run.
/// The format is 1. Bytes after the end are of a later version, and are
/// kept. The longest is 1 + 1 + 16 + 258 + 65 + 261 + 64 + 4 = 670 bytes (`Limits.entryPayloadBytesMax`).
struct RegistrationEntry: Hashable, Sendable {
    static let space = Keyspace(rawValue: 1)
    static let versionBytesMax = 64
    /// The longest host name (RFC 1035, 2.3.4) with a colon and a port.
    static let scrapeTargetBytesMax = 259

    var fleet: FleetName
    /// Whether the home missed its heartbeats. That the home itself is dead is not written: all nodes see it.
    var isDown: Bool
    /// When it went up or down.
    var since: WallTime
    /// The last sign of life when the home wrote this; reports carry newer ones.
    var lastSeen: WallTime
    var version: String
    var scrapeTarget: String
    /// nil in entries of nodes that gave no lease.
    var leases: LeaseHashes?
    /// The run of the home that wrote this (`MemberRecord.bootTag`). nil in entries of former versions.
    var run: UInt32?
    /// Whether the cluster is gone for good. Then it is also down.
    var isForgotten = false
    /// Whether its bot gave its shards back, or waits as a spare.
    var isIdle = false
    /// Whether its bot takes its shards from a pool. Other bots may run shards with the same numbers.
    var usesPool = false
    /// nil unless `exec` has named it after its shards.
    var block: ShardBlock?
    /// Flags and trailing fields of a later release, which a rewrite keeps.
    private var unknownFlags: UInt8 = 0
    private var tail: [UInt8] = []

    /// Whether it only holds a number for a bot that has not registered (`Registration.isReservation`).
    var isReservation: Bool { isDown && leases == nil && !isForgotten && block == nil }

    /// Whether `exec` reports for it.
    var isStandIn: Bool { version == Registration.standInVersion }

    /// This entry with the fields of `former` that this release does not know.
    func keepingUnknownFields(of former: RegistrationEntry?) -> RegistrationEntry {
        guard let former else { return self }
        var entry = self
        (entry.unknownFlags, entry.tail) = (former.unknownFlags, former.tail)
        return entry
    }

    static func key(of identity: ClusterIdentity) -> EntryKey {
        EntryKey(space: space, bytes: identity.utf8)
    }

    static func identity(of key: EntryKey) -> ClusterIdentity? {
        key.space == space ? ClusterIdentity(utf8: key.bytes) : nil
    }

    /// The writer's key and signature take 96 bytes.
    private static let bytesMax = Limits.entryPayloadBytesMax - 96
    private static let format: UInt8 = 1
    private enum Flag {
        static let down: UInt8 = 1
        static let lease: UInt8 = 2
        static let formerLease: UInt8 = 4
        static let run: UInt8 = 8
        static let forgotten: UInt8 = 16
        static let idle: UInt8 = 32
        static let usesPool: UInt8 = 64
        static let block: UInt8 = 128
    }

    func encoded() -> [UInt8] {
        var writer = PayloadWriter()
        writer.byte(Self.format)
        writer.byte(
            (isDown ? Flag.down : 0) | (leases == nil ? 0 : Flag.lease)
                | (leases?.former == nil ? 0 : Flag.formerLease) | (run == nil ? 0 : Flag.run)
                | (isForgotten ? Flag.forgotten : 0) | (isIdle ? Flag.idle : 0)
                | (usesPool ? Flag.usesPool : 0) | (block == nil ? 0 : Flag.block) | unknownFlags)
        writer.word64(since.milliseconds)
        writer.word64(lastSeen.milliseconds)
        writer.bytes(fleet.utf8)
        writer.text(version, max: Self.versionBytesMax)
        // A block takes up to 188 bytes, which the longest names do not leave.
        let fits = block == nil || fleet.utf8.count + scrapeTarget.utf8.count <= 360
        writer.text(fits ? scrapeTarget : "", max: Self.scrapeTargetBytesMax)
        if let leases {
            writer.fixed(leases.current)
            if let former = leases.former { writer.fixed(former) }
        }
        if let run { writer.word32(run) }
        block?.write(to: &writer)
        // An oversized tail from another writer must not make the map refuse this cluster.
        return writer.bytes.count + tail.count <= Self.bytesMax ? writer.bytes + tail : writer.bytes
    }

    /// - Returns: nil where the bytes are not an entry of this format.
    init?(decoding payload: [UInt8]) {
        var reader = PayloadReader(payload)
        guard reader.byte() == Self.format, let flags = reader.byte(),
            let since = reader.word64(), let lastSeen = reader.word64(),
            let fleet = reader.bytes(max: FleetName.bytesMax).flatMap(FleetName.init(utf8:)),
            let version = reader.text(max: Self.versionBytesMax),
            let scrapeTarget = reader.text(max: Self.scrapeTargetBytesMax)
        else { return nil }
        var leases: LeaseHashes?
        if flags & Flag.lease != 0 {
            guard let current = reader.fixed(LeaseHashes.hashBytes) else { return nil }
            leases = LeaseHashes(current: current)
            if flags & Flag.formerLease != 0 {
                guard let former = reader.fixed(LeaseHashes.hashBytes) else { return nil }
                leases?.former = former
            }
        }
        var run: UInt32?
        if flags & Flag.run != 0 {
            run = reader.word32()
            guard run != nil else { return nil }
        }
        self.init(
            fleet: fleet, isDown: flags & Flag.down != 0, since: WallTime(milliseconds: since),
            lastSeen: WallTime(milliseconds: lastSeen), version: version, scrapeTarget: scrapeTarget,
            leases: leases, run: run,
            isForgotten: flags & Flag.forgotten != 0)
        isIdle = flags & Flag.idle != 0
        usesPool = flags & Flag.usesPool != 0
        tail = reader.tail()
        guard flags & Flag.block != 0 else { return }
        var rest = PayloadReader(tail)
        block = ShardBlock(from: &rest)
        if block == nil { unknownFlags = Flag.block } else { tail = rest.tail() }
    }

    init(
        fleet: FleetName, isDown: Bool, since: WallTime, lastSeen: WallTime, version: String,
        scrapeTarget: String, leases: LeaseHashes?, run: UInt32? = nil,
        isForgotten: Bool = false
    ) {
        self.fleet = fleet
        self.isDown = isDown
        self.since = since
        self.lastSeen = lastSeen
        self.version = version
        self.scrapeTarget = scrapeTarget
        self.leases = leases
        self.run = run
        self.isForgotten = isForgotten
    }
}
