import GossipCore
import Membership
import Sharding

/// Finds out what the clusters of one pool are doing, and what Rollcall does about their faults. It has no words.
struct Diagnosis {
    private let pool: ShardPool
    private let evidence: Evidence
    private let clusters: [FleetPicture.Cluster]
    private var watch: ClusterWatch? { evidence.watches[pool.application]?.clusters }
    private var isResuming: Bool { evidence.resuming.contains(pool.application) }

    /// From a turn to identify until a start counts as stuck.
    private static let startSeconds = 60.0
    /// Failures within this time have one cause.
    private static let failureSeconds = 180.0

    /// - Returns: nil unless `exec --processes` runs the pool.
    init?(_ pool: ShardPool, _ evidence: Evidence) {
        (self.pool, self.evidence, clusters) = (pool, evidence, evidence.clusters(of: pool))
        if clusters.isEmpty { return nil }
    }

    // MARK: Phases

    /// Of the clusters that are not up.
    var phases: [String: ClusterPhase] {
        let dark = clusters.filter { $0.down == .disconnected }
        guard !dark.isEmpty else { return [:] }
        var (phases, room) = ([String: ClusterPhase](), room)
        for cluster in dark {
            phases[cluster.identity] = phase(of: cluster, holders(of: cluster), &room)
        }
        return phases
    }

    private func phase(of cluster: FleetPicture.Cluster, _ holders: [ShardPool.Holder], _ room: inout Int)
        -> ClusterPhase
    {
        guard evidence.picture.status.hasMajority else {
            return cluster.home == evidence.picture.status.own.id && cluster.block?.isGivenUp != true
                ? .down : .unknown
        }
        if isResuming { return .starting }
        guard failures(of: cluster).isEmpty else { return .down }
        guard !holders.isEmpty else {
            guard let host = lostHost(of: cluster) else { return .down }
            if let standby = standbys(for: cluster.shardIDs).first { return .moving(from: host, to: standby) }
            room -= cluster.shardIDs.count
            return room >= 0 && !cluster.shardIDs.contains(where: isOverdue)
                ? .moving(from: host, to: nil) : .down
        }
        guard isOnItsWay(holders) else { return .down }
        return lostHost(of: cluster).map { .moving(from: $0, to: holders[0].home) } ?? .starting
    }

    private func isPresent(_ holder: ShardPool.Holder) -> Bool {
        holder.state == .held && holder.wasHeard && !evidence.isLost(holder)
    }

    private func holders(of cluster: FleetPicture.Cluster) -> [ShardPool.Holder] {
        cluster.shardIDs.compactMap(pool.holder).filter(isPresent)
    }

    /// Whether a host with room would have got this shard by now.
    private func isOverdue(_ shard: Int) -> Bool {
        let age = evidence.watches[pool.application]?.outage(of: shard)?.age(at: evidence.picture.now)
        return age ?? .zero > .seconds(evidence.takeoverSeconds) + PoolWatch.patience
    }

    private func isOnItsWay(_ holders: [ShardPool.Holder]) -> Bool {
        holders.allSatisfy {
            [.starting, .held, .connected].contains($0.shardState)
                && evidence.watches[pool.application]?.isCut($0.shard) != true
        }
            && holders.contains {
                evidence.age(of: max($0.since, $0.turnAt)) < Self.startSeconds + (watch?.startSeconds ?? 0)
            }
    }

    private func lostHost(of cluster: FleetPicture.Cluster) -> NodeID? {
        isResuming
            ? nil
            : [cluster.home, watch?.origin(of: cluster)].compactMap(\.self).first(where: evidence.isDead)
    }

    /// Those of its present outage, newest first.
    private func failures(of cluster: FleetPicture.Cluster) -> [ClusterFailure] {
        let all = evidence.picture.failures[cluster.identity].filter {
            $0.isOutage && $0.at >= pool.resumedAt ?? $0.at
        }
        guard let last = all.first, (cluster.isUp ? evidence.now : cluster.since).age(of: last.at) < 10_000,
            !evidence.isDead(last.node)
        else { return [] }
        return all.filter { last.at.age(of: $0.at) < UInt64(Self.failureSeconds * 1_000) }
    }

    /// In shards. The coordinator counts the room of a dead host for some seconds more.
    private var room: Int {
        let failing = pool.nodeLoads.filter { $0.load.failingHosts >= $0.hosts }.map(\.node)
        return pool.spares
            - pool.health.sparePlaces.reduce(0) {
                $0 + (evidence.isDead($1.node) || failing.contains($1.node) ? $1.count : 0)
            }
    }

    private func standbys(for shards: [Int]) -> [NodeID] {
        pool.standbyPlaces.filter {
            !$0.isTrial && !evidence.isDead($0.node) && shards.contains(where: $0.shards.contains)
        }.map(\.node)
    }

    // MARK: Outages

    /// What the loss of a host still does to this pool. A successor that fails is an incident of its own.
    func impacts(ofLosing host: NodeID) -> [Incident.Impact] {
        var (moving, targets, stranded) = ([Int](), [NodeID](), [[Int]]())
        for cluster in clusters where !cluster.isUp && lostHost(of: cluster) == host {
            if case .moving(_, let target) = evidence.phases[cluster.identity] {
                moving += cluster.shardIDs
                if let target { targets.append(target) }
            } else if cluster.home == host,
                holders(of: cluster).isEmpty,
                room < cluster.shardIDs.count || !cluster.shardIDs.contains(where: isOverdue)
            {
                stranded.append(cluster.shardIDs)
            }
        }
        return [
            impact(moving, .moves(to: targets, secondsLeft: secondsLeft(for: moving))),
            impact(stranded.flatMap(\.self), .lacksRoom(processes: stranded.count)),
        ].filter { !$0.shards.isEmpty }
    }

    /// An estimate, rounded up to 5 s: the rest of the former leases, the program's start, and the turns to identify.
    private func secondsLeft(for shards: [Int]) -> Int {
        let (wanted, start) = (Set(shards), watch?.startSeconds ?? ShardPool.usualStart.seconds)
        let holders = pool.holders.filter { wanted.contains($0.shard) }
        let untilLogin = holders.map { holder in
            if isPresent(holder) { return max(start - evidence.age(of: holder.since), 0) }
            return Double(holder.endsAt.age(of: evidence.now)) / 1_000 + ShortLease.grace.seconds + start
        }
        let dark = shards.count - holders.count { isPresent($0) && $0.shardState == .connected }
        let seconds =
            (untilLogin.max() ?? start) + (pool.timeToIdentify(max(dark, 1)) - pool.timeToIdentify(1)).seconds
        return max(Int((seconds / 5).rounded(.up)), 1) * 5
    }

    /// For shards without a process that reports, or whose process was started again.
    func outage(of shards: [Int]) -> Incident {
        let wanted = Set(shards)
        let own = clusters.filter { !wanted.isDisjoint(with: $0.shardIDs) }
        let holders = pool.holders.filter {
            wanted.contains($0.shard) && isPresent($0) && $0.shardState != .silent
        }
        let count = own.map { failures(of: $0).count }.max() ?? 0
        let (missing, each) = (
            shards.count - holders.count - room, clusters.map(\.shardIDs.count).reduce(1, max)
        )
        let response: Incident.Response =
            // A host that has failed offers no room, but more of it would not help.
            if missing > 0, count == 0 {
                .lacksRoom(processes: (missing + each - 1) / each)
            } else if holders.isEmpty ? !shards.contains(where: isOverdue) : isOnItsWay(holders) {
                .restarts
            } else { .nothing }
        return incident(
            count > 0
                ? .failed(count: count) : .offline(lastAt: own.map { watch?.origin(of: $0) ?? $0.home }),
            shards, response)
    }

    /// For shards whose process hangs, or reports no connection.
    func disconnection(of holders: [ShardPool.Holder]) -> Incident {
        let (shards, homes, isHung) = (
            holders.map(\.shard), holders.map(\.home), holders.allSatisfy(\.isHung)
        )
        let isEverywhere = pool.health.isMassFailure && !isHung
        let patience = evidence.settings.moveAfter.seconds
        // By then the first standby would have helped.
        let isOverdue = holders.contains {
            evidence.age(of: $0.darkSince ?? evidence.now) > patience + Self.startSeconds
                + pool.timeToIdentify(shards.count).seconds
        }
        let response: Incident.Response =
            if patience == 0 || isEverywhere || isOverdue { .nothing } else if !standbys(for: shards).isEmpty
            {
                .startsStandby(at: standbys(for: shards))
            } else if room > 0, holders.allSatisfy(\.report.hasGate) {
                .willTryStandby
            } else if room > 0 || isHung {
                // Without a standby, only a process that answers nothing is replaced.
                evidence.affected(shards, of: pool).clusters.isEmpty ? .nothing : .restarts
            } else { .lacksRoom(processes: 1) }
        let codes = Set(holders.compactMap { $0.closeCode.map { Int($0.number) } }).sorted()
        return incident(
            isHung
                ? .hung(at: homes) : .disconnected(at: homes, closeCodes: codes, isEverywhere: isEverywhere),
            shards, response)
    }

    // MARK: Programs

    var faultsOfPrograms: [Incident] {
        let code = CodeFaults(pool, evidence)
        // An unfinished deploy explains why versions differ, and why starts fail.
        let causes = code.unfinishedDeploy.map { [$0] } ?? [mixedCode(code), cannotStart]
        return ([noLogin, code.failingCommands, code.crashes] + causes).compactMap(\.self)
    }

    private var noLogin: Incident? {
        let stuck = clusters.filter { cluster in
            cluster.block?.startsWithAdapter == true
                && holders(of: cluster).contains {
                    $0.shardState == .held && evidence.age(of: $0.turnAt) >= Self.startSeconds
                }
        }
        return stuck.isEmpty ? nil : incident(.noLogin(at: stuck.map(\.home)), stuck.flatMap(\.shardIDs))
    }

    private func mixedCode(_ code: CodeFaults) -> Incident? {
        guard pool.restart == nil, pool.resize == nil, pool.health.standbys.count == 0 else { return nil }
        if let deployed = evidence.picture.deployedVersion(of: pool) {
            let others = clusters.filter { $0.isUp && ![deployed, ""].contains($0.block?.version) }
            guard !others.isEmpty else {
                if let missed = code.missedDeploy { return missed }
                let hosts = pool.nodeLoads.filter { $0.load.outdatedHosts > 0 }.map(\.node)
                return hosts.isEmpty ? nil : incident(.otherVersionOnDisk(at: hosts, deployed: deployed), [])
            }
            let versions = Set(others.compactMap { $0.block?.version }).sorted()
            return incident(
                .otherVersions(versions, at: others.map(\.home), deployed: deployed),
                others.flatMap(\.shardIDs))
        }
        if pool.deploy != nil { return code.missedDeploy }
        // Without labels and generations, only the age of the processes tells.
        guard let order = evidence.picture.lastRestart(of: pool.application), order.state != .done else {
            return nil
        }
        let (running, start) = (pool.holders.filter(\.isRunning), WallTime(milliseconds: order.serial))
        let former = running.filter { $0.since < start }
        guard !former.isEmpty,
            running.contains(where: { $0.since >= start && $0.since.age(of: start) < 600_000 })
        else { return nil }
        return incident(.halfDeployed, former.map(\.shard))
    }

    private var cannotStart: Incident? {
        let hosts = pool.nodeLoads.filter { $0.load.failingHosts > 0 }.map(\.node)
        // Otherwise the bot itself is broken, and its outage tells that.
        guard !hosts.isEmpty, clusters.allSatisfy(\.isUp) else { return nil }
        let failures = clusters.compactMap { cluster in
            evidence.picture.failures[cluster.identity].first { hosts.contains($0.node) }.map {
                (cluster: cluster, failure: $0)
            }
        }
        return incident(.cannotStart(at: hosts, failures.max { $0.failure.at < $1.failure.at }), [])
    }

    private func impact(_ shards: [Int], _ response: Incident.Response) -> Incident.Impact {
        Incident.Impact(pool: pool, shards: shards.sorted(), response: response)
    }

    private func incident(_ cause: Incident.Cause, _ shards: [Int], _ response: Incident.Response = .nothing)
        -> Incident
    {
        Incident(cause: cause, impacts: [impact(shards, response)])
    }
}

extension FleetPicture.Cluster {
    var shardIDs: [Int] { block?.shards ?? [] }
}
