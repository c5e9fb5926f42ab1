import GossipCore
import Sharding

// Clusters that are blocks of shards (docs/internals/clusters.md). Only `exec` says whether such a cluster is up, and where. Argus in its
// program supplies nothing but metrics, so a standby can share the identity.
extension Clusters {
    /// `exec` reports every 5 s, and may miss one.
    static let hostSilence = Instant.Span.seconds(11)

    mutating func take(
        _ message: HostMessage, of application: ApplicationID, in incarnation: Incarnation, at moment: Moment,
        into effects: inout Effects
    ) {
        for cluster in message.clusters
        where hostOrder.admits(message, about: cluster.identity, at: moment.now) {
            take(cluster, of: application, in: incarnation, at: moment, into: &effects)
        }
        guard !message.startedAs.isEmpty else { return }
        let prefix = Array((message.startedAs + "-p").utf8)
        for index in all where self[index].entry.usesPool && (isHome(index) || state(index).downReason != nil)
        {
            let name = self[index].identity.text.utf8
            if name.starts(with: prefix),
                UInt(String(decoding: name.dropFirst(prefix.count), as: UTF8.self)) != nil
            {
                retire(index, at: moment.wall, into: &effects)
            }
        }
    }

    private mutating func take(
        _ cluster: HostedCluster, of application: ApplicationID, in incarnation: Incarnation,
        at moment: Moment,
        into effects: inout Effects
    ) {
        guard let identity = ClusterIdentity(cluster.identity), let fleet = FleetName(cluster.fleet) else {
            return
        }
        let known = shown(cluster.identity)
        let isHere = known.map { isHome($0) && !self[$0].entry.isIdle } ?? false
        guard known != nil || hasRoom(at: moment.wall), !cluster.state.isUnleased || isHere else { return }
        if let known { noteOwnWord(cluster.state, of: known, at: moment) }
        guard cluster.state != .upElsewhere else { return }
        let former = known.map { self[$0].entry }
        // A new cluster waits as a retired one. Argus in its standby would make it an ordinary one, with an alarm if that fails.
        guard cluster.state != .standby || former?.block == nil else { return }
        let wasProven = cluster.state == .up || former?.block?.wasProven == true
        let isDown = cluster.state != (wasProven ? .up : .unreported)
        // Without a lease it vouches for nothing anew: that write would overtake the entry of its successor.
        let incarnation = cluster.state.isUnleased ? former?.block?.incarnation ?? incarnation : incarnation
        var entry =
            former
            ?? RegistrationEntry(
                fleet: fleet, isDown: isDown, since: moment.wall, lastSeen: moment.wall,
                version: Registration.standInVersion, scrapeTarget: "", leases: nil)
        if case .down(_, let since) = known.map(state) {
            entry.since = isDown ? since ?? entry.lastSeen : moment.wall
        } else if isDown {
            entry.since = moment.wall
        }
        (entry.fleet, entry.isDown, entry.isIdle, entry.run) = (fleet, isDown, cluster.state == .standby, run)
        entry.block = ShardBlock(
            application: application, shards: cluster.shards, wasProven: wasProven, adapter: cluster.adapter,
            incarnation: incarnation, bot: isDown ? former?.block?.bot ?? 0 : cluster.bot)
        if cluster.state != .up, cluster.adapter != .missing, let known = former?.block?.adapter {
            entry.block?.adapter = known
        }
        entry.block?.isGivenUp = cluster.state.isUnleased
        entry.block?.startsWithAdapter = cluster.hasAdapter && !wasProven
        entry.block?.setVersion(of: cluster, after: former?.block, at: moment.wall)
        let isChange = entry != former || !isHere
        if isChange || moment.wall.age(of: entry.lastSeen) > Self.dayMilliseconds {
            entry.lastSeen = moment.wall
            put(entry, of: identity, into: &effects)
        }
        var digest = (try? HeartbeatBody.parse(cluster.figures.span.bytes, names: HostedCluster.samples))?
            .digest
        digest?.isHosted = true
        if let known {
            if !cluster.state.isUnleased { noteHeartbeat(known, at: moment) }
            if table[known].keeping?.prefersArgus(to: digest, for: settings.timeToLive, at: moment.now)
                == true
            {
                return
            }
        }
        if digest != nil { effects.append(.report(identity, digest, isUrgent: isChange)) }
    }

    /// What `exec` has said of a cluster for which this node cannot vouch. It stays out of the map, where a later write would
    /// replace the entry of a successor.
    struct OwnWord: Equatable, Sendable {
        var isUp: Bool
        var since: WallTime
    }

    /// By index.
    func ownWords(at now: Instant) -> [Int: OwnWord] {
        words.reduce(into: [:]) { found, each in
            guard now - each.value.at < Self.hostSilence, let index = index(of: each.key), isHome(index)
            else { return }
            found[index] = each.value.word
        }
    }

    private mutating func noteOwnWord(_ state: HostedCluster.State, of index: Int, at moment: Moment) {
        let (identity, entry) = (self[index].identity, self[index].entry)
        let former =
            words.removeValue(forKey: identity)?.word ?? OwnWord(isUp: !entry.isDown, since: entry.since)
        guard [.alone, .aloneAndDown, .upElsewhere].contains(state) else { return }
        let isUp = state != .aloneAndDown
        words[identity] = (isUp == former.isUp ? former : OwnWord(isUp: isUp, since: moment.wall), moment.now)
    }

    /// A heartbeat of Argus in the cluster's program, or in its standby.
    mutating func take(
        metrics digest: SnapshotDigest?, of index: Int, at now: Instant, into effects: inout Effects
    ) {
        guard var digest, table[index].keeping?.admitsArgus(uptime: digest.uptimeSeconds, at: now) == true
        else { return }
        digest.isHosted = true
        effects.append(.report(self[index].identity, digest, isUrgent: false))
    }

    /// Retires the clusters whose shards no longer exist, or belong to other clusters. The coordinator of their pool does this.
    func retireReplaced(in pools: PoolBoard, at wall: WallTime, into effects: inout Effects) {
        for index in all
        where self[index].entry.block != nil && !self[index].entry.isIdle {
            guard let block = self[index].entry.block, pools.isReplaced(block, named: self[index].identity)
            else { continue }
            retire(index, at: wall, into: &effects)
        }
    }

    private func retire(_ index: Int, at wall: WallTime, into effects: inout Effects) {
        var entry = self[index].entry
        guard !entry.isIdle || !entry.isDown else { return }
        (entry.isIdle, entry.isDown, entry.since) = (true, true, wall)
        put(entry, of: self[index].identity, into: &effects)
    }
}

extension ShardBlock {
    fileprivate mutating func setVersion(
        of cluster: HostedCluster, after former: ShardBlock?, at wall: WallTime
    ) {
        if let former { (version, versionSince) = (former.version, former.versionSince) }
        let runs =
            switch cluster.state {
            case .up, .unreported: true
            case .down: !cluster.version.isEmpty
            case .lost, .standby, .alone, .aloneAndDown, .upElsewhere: false
            }
        if runs, cluster.version != version { (version, versionSince) = (cluster.version, wall) }
    }
}

extension Keeping {
    /// Whether Argus's metrics stand, because they are recent and of the process that runs the cluster.
    fileprivate mutating func prefersArgus(
        to digest: SnapshotDigest?, for span: Instant.Span, at now: Instant
    ) -> Bool {
        // `exec` rounds the uptime, and started the process before Argus began to count.
        if let last = argus,
            now - last.at > span || digest.map({ $0.uptimeSeconds + 2 < last.uptime }) == true
        {
            argus = nil
        }
        return argus != nil
    }

    /// A standby is younger than the process that it is to replace.
    fileprivate mutating func admitsArgus(uptime: Double, at now: Instant) -> Bool {
        guard uptime >= argus?.uptime ?? 0 else { return false }
        argus = (now, uptime)
        return true
    }
}
