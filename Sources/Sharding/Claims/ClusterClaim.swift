import GossipCore

/// A host's request for one more cluster: a block of shards that is granted, and ends, as a whole (docs/internals/clusters.md).
package struct ClusterClaim: Hashable, Sendable {
    package static let shardsMax = IdentifyTurn.othersMax + 1
    package static let avoidedMax = 256

    /// Names this run of `exec`. Its high bits are those of `--instance`, or random.
    package let host: UInt64
    /// The shards of a full cluster.
    package let size: Int
    /// How many further processes the host could run.
    package var room: Int
    /// How many more it could run once the pool has grown, and those that are ending have ended.
    package var laterRoom = 0
    /// How many shards it runs.
    package var load = 0
    /// The shards that are in back-off at this host. A host with another `size` may split their clusters.
    package var avoided: [Int] = []
    package var abilities: BotAbilities = []
    /// Whether it wants a standby that never takes over, if it gets nothing else (docs/operating/containers.md, Rollouts).
    package var wantsTrial = false
    /// Whether its program has failed in a trial, and has not worked since. Such a host is no spare, and goes last.
    package var hasFailedTrial = false
    /// Whether a program of the pool has said hello, so that one can stand by.
    package var hasAdapter = false
    /// `SessionReport.hasSigns`.
    package var hasSigns = false
    /// `SessionReport.ownTurns` of the clusters that it has lost since its last claim was answered.
    package var ownTurns = 0
    package var hostLoad: HostLoad?
    /// A tag of the version on its disk. Its node clears it unless the pool runs another version.
    package var otherVersion: UInt32?
    /// `DeployReport.generation` of a process that it would start now. An offer has none.
    package var generation: Int?
    /// nil unless it wants only the cluster of a process that stands aside.
    package var offer: ClusterOffer?

    private static let runMask: UInt64 = 0xF_FFFF

    package init(host: UInt64, size: Int, room: Int) {
        (self.host, self.size, self.room) = (host, size, room)
    }

    /// - Parameter run: random at each start of `exec`.
    package static func host(instance: String?, run: UInt64) -> UInt64 {
        max(instance.map { Shards.hash($0 + "/host") & ~runMask | run & runMask } ?? run, 1)
    }

    /// Whether a lease is this host's, and no program can run on it. No two running hosts have one `--instance`.
    func mayReplace(_ lease: Lease) -> Bool {
        lease.holder.instance == host
            ? lease.phase == .over && !lease.grant.isTold : isOfHost(lease.holder.instance)
    }

    /// Also true for a former run of this host.
    func isOfHost(_ other: UInt64) -> Bool { other ^ host <= Self.runMask }

    func accepts(_ shards: [Int]) -> Bool { !avoided.contains(where: shards.contains) }

    /// The shards of the cluster that has this one, in a pool of `count`.
    func block(of shard: Int, count: Int) -> Range<Int> {
        shard / size * size..<min((shard / size + 1) * size, count)
    }

    /// The same host with one more process.
    var afterGrant: ClusterClaim {
        var next = self
        (next.room, next.load) = (room - 1, load + size)
        next.abilities.insert(.lastResort)
        return next
    }
}

/// The answer to a claim.
package struct ClusterGrant: Hashable, Sendable {
    /// One for each shard, ascending.
    package var sessions: [SessionID]
    /// The size of the pool.
    package var shards: Int
    package var promiseMilliseconds: UInt64
    package var isShort = false
    package var isStandby = false
    package var isTrial = false
    /// nil unless it answers an offer.
    package var absence: Absence?
}

/// `host 8 | size, room, load, later room varint | abilities 1 | avoided: count, then each, varint | flags 1 | own turns varint |
/// host's load | version 4 | offer, or generation varint`
/// The flags are 1 wants a trial, 2 has failed one, 4 has an adapter, 8 has signs, 16 has a version, and 32 has a generation.
extension ClusterClaim {
    func write(to writer: inout PayloadWriter) {
        writer.word64(host)
        for number in [size, room, load, min(laterRoom, PoolSize.shardsMax)] { writer.varint(UInt64(number)) }
        writer.byte(abilities.rawValue)
        writer.shards(Array(avoided.prefix(Self.avoidedMax)))
        let flags = [
            wantsTrial, hasFailedTrial, hasAdapter, hasSigns, otherVersion != nil, generation != nil,
        ]
        writer.byte(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
        writer.varint(UInt64(ownTurns))
        HostLoad.write(hostLoad, to: &writer)
        if let otherVersion { writer.word32(otherVersion) }
        if let generation { writer.varint(UInt64(generation)) }
        offer?.write(to: &writer)
    }

    init?(from reader: inout PayloadReader) {
        let limit = UInt64(PoolSize.shardsMax)
        guard let host = reader.word64(), host > Self.runMask,
            let size = reader.varint(max: UInt64(Self.shardsMax)), size > 0,
            let room = reader.varint(max: limit), room > 0, let load = reader.varint(max: limit),
            let later = reader.varint(max: limit), let abilities = reader.byte(),
            let avoided = reader.shards(max: Self.avoidedMax)
        else { return nil }
        self.init(host: host, size: Int(size), room: Int(room))
        let flags = reader.byte() ?? 0
        (laterRoom, wantsTrial, hasFailedTrial) = (Int(later), flags & 1 != 0, flags & 2 != 0)
        ownTurns = Int(reader.varint(max: UInt64(UInt32.max)) ?? 0)
        hostLoad = HostLoad(from: &reader)
        if flags & 16 != 0 { otherVersion = reader.word32() }
        if flags & 32 != 0 { generation = reader.varint(max: UInt64(UInt32.max)).map { Int($0) } }
        (hasAdapter, hasSigns, offer) = (flags & 4 != 0, flags & 8 != 0, ClusterOffer(from: &reader))
        (self.load, self.avoided, self.abilities) = (Int(load), avoided, BotAbilities(rawValue: abilities))
    }
}

/// `sessions: count varint, then 16 each | shards, promise varint | flags 1 (1 short, 2 standby, 4 trial) | absence`
extension ClusterGrant {
    func write(to writer: inout PayloadWriter) {
        writer.list(sessions) { $0.session($1) }
        writer.varint(UInt64(shards))
        writer.varint(promiseMilliseconds)
        writer.byte((isShort ? 1 : 0) | (isStandby ? 2 : 0) | (isTrial ? 4 : 0))
        absence?.write(to: &writer)
    }

    init?(from reader: inout PayloadReader) {
        guard let sessions = reader.list(max: ClusterClaim.shardsMax, { $0.session() }), !sessions.isEmpty,
            let shards = reader.varint(max: UInt64(PoolSize.shardsMax)),
            let promise = reader.varint(max: UInt64(UInt32.max)),
            let flags = reader.byte()
        else { return nil }
        self.init(
            sessions: sessions, shards: Int(shards), promiseMilliseconds: promise, isShort: flags & 1 != 0,
            isStandby: flags & 2 != 0, isTrial: flags & 4 != 0, absence: Absence(from: &reader))
    }
}
