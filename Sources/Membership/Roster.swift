package import GossipCore
package import Sharding

/// The domain of one node on top of its `GossipCore.Node`: clusters, numbers, reports and shards. The agent
/// and the simulator drive this value. It has no input or output. `Roster+Routing.swift` shows the parts, and
/// what they tell each other.
package struct Roster: Sendable {
    package let settings: Settings
    package internal(set) var node: Node

    var clusters: Clusters
    var registrations: PendingRegistrations
    var numbers: NumberAuthority
    var reports: Reports
    var subscription: ReportSubscription
    var shards: Shards
    var poolBoard: PoolBoard
    var noticeBoard: NoticeBoard
    var failures: FailureLog
    var deploys: DeployLog
    var stops: StopBoard
    var outputs: FailureOutputs
    var witnesses = Witnesses()
    var groupKeys: GroupKeys
    var meshLevel: MeshLevel
    var plannedStop: PlannedStop?
    var retention: Retention
    var painter: FleetPainter

    /// Empty between two inputs.
    var effects = Effects()
    /// Whether the voters or a member changed, and the parts that ask voters were not told yet.
    var areVotersStale = false
    var startedAt: Moment?
    private var clock = ClockWatch()
    /// As the last picture said.
    var shownFreshness: FleetPicture.Freshness?
    /// What the process around this roster told.
    var findings = Findings()
    /// Where a copy of this node was noticed last.
    var clone: (address: Address, at: Instant)?

    package init(settings: Settings, configuration: Configuration, restored: Restored, now: Instant) {
        var configuration = configuration
        configuration.countAsInUse(Self.isInUse)
        self.init(
            settings: settings, node: Node(configuration: configuration, restored: restored, now: now),
            restored: restored, boot: configuration.boot, painter: FleetPainter(), now: now)
    }

    /// Makes the parts around a node.
    /// - Parameter boot: never used twice.
    init(
        settings: Settings, node: Node, restored: Restored, boot: BootID, painter: FleetPainter, now: Instant
    ) {
        let configuration = node.configuration
        let own = configuration.id
        self.settings = settings
        self.node = node
        self.painter = painter
        clusters = Clusters(own: node.own, settings: settings, restored, members: node.members, at: now)
        registrations = PendingRegistrations(settings: settings)
        numbers = NumberAuthority(own: own, inherited: InheritedNumbers(restored.entries))
        reports = Reports(run: boot.low, interval: settings.heartbeatInterval)
        subscription = ReportSubscription(own: own)
        shards = Shards(own: own, boot: boot.high, terms: settings.shardTerms)
        poolBoard = PoolBoard(settings.applications, own: own, boot: boot.high)
        let keys = configuration.keyring.keys.map(\.hint)
        noticeBoard = NoticeBoard(own, NodeNotice(of: node.own, settings, keys: keys))
        (failures, outputs) = (FailureLog(restored), FailureOutputs(own: own))
        deploys = DeployLog(restored)
        stops = StopBoard(own: own, applications: settings.applications.map(\.id), restored, at: now)
        groupKeys = GroupKeys(configuration, restored, at: now)
        meshLevel = MeshLevel(rollbackWindow: settings.rollbackWindow, restored)
        retention = Retention(restored, at: now)
        for index in clusters.all { self.painter.change(index, clusters[index]) }
    }

    /// Whether a register has something that clients rely on: a number, or a shard that a bot holds.
    private static func isInUse(_ key: RegisterKey, _ value: [UInt8]) -> Bool {
        guard ShardRegisters.owns(key) else { return true }
        guard key.space == ShardRegisters.slots(0, of: ApplicationID(number: 0)).space else { return false }
        return SlotBlock(encoded: value)?.slots.contains { $0.session != nil } ?? true
    }

    /// When to hand in `.gossip(.wake)` at the latest.
    package var nextDeadline: Instant? {
        // Read after every input, so without an array.
        var earliest = Instant.earlier(node.nextDeadline, clusters.nextDeadline)
        earliest = Instant.earlier(earliest, registrations.nextDeadline)
        earliest = Instant.earlier(earliest, numbers.nextDeadline)
        earliest = Instant.earlier(earliest, shards.nextDeadline)
        earliest = Instant.earlier(earliest, reports.nextDeadline)
        earliest = Instant.earlier(earliest, subscription.nextDeadline)
        earliest = Instant.earlier(earliest, poolBoard.nextDeadline)
        earliest = Instant.earlier(earliest, poolBoard.extras.nextDeadline)
        earliest = Instant.earlier(earliest, witnesses.nextDeadline)
        earliest = Instant.earlier(earliest, groupKeys.nextDeadline)
        earliest = Instant.earlier(earliest, meshLevel.nextDeadline)
        earliest = Instant.earlier(earliest, plannedStop?.dueAt)
        earliest = Instant.earlier(earliest, retention.nextDeadline)
        earliest = Instant.earlier(earliest, outputs.nextDeadline)
        earliest = Instant.earlier(earliest, stops.nextDeadline)
        return earliest
    }

    /// Whether members, clusters or shards changed since the last picture.
    package var hasNews: Bool { painter.hasNews || poolBoard.hasNews }

    /// An immutable picture of everything that the HTTP side serves. Its cost is that of what changed since
    /// the last one, and of a pointer for each cluster.
    package mutating func picture(at now: Instant, wall: WallTime) -> FleetPicture {
        watchClock(at: Moment(now: now, wall: wall))
        let freshness = freshness(at: now)
        if freshness != shownFreshness || poolBoard.isStale(at: wall) { painter.touch() }
        shownFreshness = freshness
        let pools = paintPools(at: wall)
        painter.setMajority(node.voting.hasMajority, clusters, at: now)
        if painter.hasNews { painter.leaveOutOfTotals(replacedClusters(in: pools, at: now), clusters) }
        var (global, fleets) = painter.paint(clusters, reports)
        reports.addTrends(to: &fleets, global, at: wall, isLive: freshness.isLive)
        var picture = FleetPicture(
            version: painter.version, generatedAt: wall, global: global, trend: reports.trend, fleets: fleets,
            freshness: freshness, members: node.members,
            status: FleetPicture.Status(
                own: node.own, startedAt: startedAt?.wall ?? wall, isSynchronised: node.isSynchronised,
                hasMajority: node.voting.hasMajority, pendingReason: numbers.reason(at: now, numberView),
                entries: node.entryCount, fingerprint: node.fingerprint, traffic: node.traffic,
                voting: node.voting, isNotifier: noticeBoard.isNotifier(clusters.homes)),
            pools: pools,
            isComplete: hearsHomes && poolBoard.areFirstHand(shards, at: now) && !poolBoard.showsRemoteExtras,
            nodeNotices: noticeBoard.notices)
        picture.meshLevel = meshLevel.level
        picture.failures = failures
        picture.commonTime = node.commonTime
        (picture.status.hasJoined, picture.status.isDrained) = (node.hasJoined, shards.isDraining)
        picture.status.awaitsVoters = node.awaitsVoters
        for place in picture.pools.indices {
            let application = picture.pools[place].application
            picture.pools[place].source = poolBoard.source(of: application, shards, at: now)
            picture.pools[place].deploy = deploys[application]
            picture.pools[place].stop = stops[application]
            picture.pools[place].restart = noticeBoard.restart(of: application, at: node)
        }
        (picture.now, picture.settings, picture.findings) = (now, settings, findings(at: now))
        return picture
    }

    /// Takes what this node's judge knows, for other nodes that ask.
    package mutating func keep(_ testimony: Testimony) { witnesses.own = testimony }

    /// After a step of the wall clock, the times in memory keep their age.
    mutating func watchClock(at moment: Moment) {
        guard let step = clock.step(at: moment) else { return }
        startedAt?.wall.shift(by: step)
        node.onClockStep(milliseconds: step)
        poolBoard.onClockStep(milliseconds: step)
    }

    private func findings(at now: Instant) -> Findings {
        var findings = findings
        // Gossip tells it once a minute, for as long as the other one runs.
        findings.clone = clone.flatMap { now - $0.at < .seconds(90) ? $0.address : nil }
        findings.stranger = node.stranger
        findings.network = node.networkFaults
        findings.clocks = node.wrongClocks.map {
            Findings.Clock(node: $0.node, minutesAhead: $0.minutesAhead)
        }
        findings.sharedIdentities = clusters.sharedIdentities(at: now)
        findings.isDrained = shards.isDraining
        findings.wasSynchronised = node.wasSynchronised
        findings.nextKey = groupKeys.next
        findings.pools = poolBoard.knowledge(shards, at: now)
        findings.isVoteNeeded = node.dispensability == .needed && plannedStop == nil && !node.isAlone
        findings.voterNames = node.voting.voters.reduce(into: [:]) { $0[$1] = node.name(of: $1) }
        let (usage, numbers) = (node.usage, clusters.numbers)
        findings.usage = Findings.Usage(
            clusters: clusters.shownCount, registrations: clusters.count, members: usage.members,
            entries: usage.entries, registers: usage.registers,
            highestNumber: Int(numbers.fleets.compactMap { numbers.highest(of: $0)?.value }.max() ?? 0))
        findings.hasSeeds = node.hasOtherSeeds
        findings.activeVoters = node.activeVoters
        findings.testimonies = witnesses.testimonies(at: now)
        return findings
    }

    private mutating func paintPools(at wall: WallTime) -> [ShardPool] {
        let (node, homes) = (node, clusters.homes)
        return poolBoard.paint(clusters, shards, at: wall) { id in
            if id == node.own.id { return (node.own.name, node.own.state != .alive) }
            return (node.member(id)?.record.name, !homes.isHere(id))
        }
    }

    /// Whether this node coordinated a pool when it last looked for changes.
    package func coordinates(_ application: ApplicationID) -> Bool {
        shards.isServing(application, at: poolBoard.readAt)
    }
}

// Facts that several parts need.
extension Roster {
    /// The voters besides this node, without those that are dead or left.
    var otherVoters: [NodeID] {
        node.voting.voters.filter { $0 != node.configuration.id && !clusters.homes.isGone($0) }
    }

    /// The other voters that say since when things have been wrong.
    var witnessingVoters: [NodeID] {
        otherVoters.filter { noticeBoard.notices.level(of: $0) ?? .first >= Feature.sharedProblems.level }
    }

    var mayPrune: Bool { meshLevel.level >= Feature.pruning.level }
    /// An earlier release would keep them, and send them back.
    var mayPruneFailures: Bool { meshLevel.level >= Feature.clusters.level }

    /// Whether all homes send their reports to this node: it votes, or there is no other node.
    var hearsHomes: Bool { node.isAlone || node.voting.voters.contains(node.configuration.id) }

    /// How new the metrics of other nodes' clusters are here.
    func freshness(at now: Instant) -> FleetPicture.Freshness {
        subscription.freshness(isFirstHand: hearsHomes, at: now)
    }

    /// The group keys of the other living members.
    var peerKeys: GroupKeys.Peers {
        let peers = node.members.lazy.map(\.record).filter { record in
            record.id != node.configuration.id && (record.state == .alive || record.state == .suspect)
        }
        return peers.map { ($0.id, noticeBoard.notices.notice(of: $0)?.keys) }
    }

    /// Everything that the numbers depend on.
    var numberView: NumberView {
        let voting = node.voting
        let candidates = voting.voters.filter { voter in
            voter == node.configuration.id ? voting.isVoter : !clusters.homes.isGone(voter)
        }
        return NumberView(
            voting: voting, candidates: candidates, book: clusters.numbers,
            isSynchronised: node.isSynchronised, attestor: node.attestor,
            hasLaps: mayPrune && shards.oldVoters.isEmpty, isBusy: node.isBusy)
    }
}
