package import GossipCore
package import Membership
import Sharding

/// A deploy that nobody works on, although it has not finished.
struct UnfinishedDeploy {
    enum Ending { case failed, cancelled, interrupted }

    var ending: Ending
    var leader: NodeID
    /// Whether a cluster runs a process of this generation.
    var hasSpread: Bool
    var culprit: (cluster: FleetPicture.Cluster, failure: ClusterFailure)?
    /// The shards whose new processes fail most commands.
    var failingShards: [Int]
}

/// Finds bad or outdated code in a pool whose clusters may all be connected (docs/reference/problems.md, The bot's code).
struct CodeFaults {
    private let pool: ShardPool
    private let evidence: Evidence
    private let clusters: [FleetPicture.Cluster]
    private let deployStart: WallTime

    private static let crashesMin = 3
    private static let crashSeconds = 3_600.0
    /// After this time, a deploy that has left no old process is judged only by how the new ones run.
    private static let probationSeconds = 600.0

    init(_ pool: ShardPool, _ evidence: Evidence) {
        (self.pool, self.evidence, clusters) = (pool, evidence, evidence.clusters(of: pool))
        deployStart = evidence.picture.startOfLastDeploy(in: pool) ?? WallTime(milliseconds: 0)
    }

    var unfinishedDeploy: Incident? {
        guard let deploy = pool.deploy, let ending = ending(of: deploy) else { return nil }
        let old = pool.sessions.filter(isOld)
        guard !old.isEmpty || evidence.age(of: deployStart) < Self.probationSeconds else { return nil }
        let facts = UnfinishedDeploy(
            ending: ending, leader: deploy.leader, hasSpread: old.count < pool.sessions.count,
            culprit: ending == .failed
                ? evidence.picture.firstFailure(of: clusters, since: deployStart) : nil,
            failingShards: failing.filter { !isOld($0) }.map(\.shard))
        return incident(.unfinishedDeploy(facts), old.map(\.shard))
    }

    var missedDeploy: Incident? {
        guard let deploy = pool.deploy, deploy.state == .done else { return nil }
        let missed = clusters.filter { cluster in
            guard cluster.isUp, let report = pool.holder(of: cluster.shardIDs.first)?.report.deploy else {
                return false
            }
            if !deploy.version.isEmpty, cluster.block?.version == deploy.version { return false }
            return report.hasMissedDeploy || report.generation ?? .max < deploy.generation
        }
        return missed.isEmpty
            ? nil : incident(.missedDeploy(at: missed.map(\.home)), missed.flatMap(\.shardIDs))
    }

    var failingCommands: Incident? {
        let failing = failing
        guard !failing.isEmpty, unfinishedDeploy == nil || failing.contains(where: isOld) else { return nil }
        return incident(.failingCommands(at: failing.map(\.home)), failing.map(\.shard))
    }

    var crashes: Incident? {
        // An unfinished deploy tells of the cluster that has stopped it.
        let blamed =
            pool.deploy?.state != .failed || unfinishedDeploy == nil
            ? nil : evidence.picture.firstFailure(of: clusters, since: deployStart)?.cluster
        // A host at which every start fails is a problem of its own.
        let unfit = Set(pool.nodeLoads.filter { $0.load.failingHosts > 0 }.map(\.node))
        let found = clusters.compactMap {
            cluster -> (cluster: FleetPicture.Cluster, failure: ClusterFailure)? in
            let crashes = evidence.picture.failures[cluster.identity].filter {
                !$0.wasStandby && [.exit, .hang].contains($0.cause) && !unfit.contains($0.node)
                    && $0.at >= deployStart && evidence.age(of: $0.at) < Self.crashSeconds
                    && $0.version == cluster.block?.version
            }
            return crashes.count < Self.crashesMin || cluster === blamed ? nil : (cluster, crashes[0])
        }
        return found.max { $0.failure.at < $1.failure.at }.map {
            incident(.crashes(latest: $0.failure, of: $0.cluster), found.flatMap(\.cluster.shardIDs))
        }
    }

    private var failing: [ShardPool.Holder] {
        pool.holders.filter { $0.isRunning && $0.report.deploy?.isFailing == true }
    }

    private func isOld(_ holder: ShardPool.Holder) -> Bool {
        holder.report.deploy?.generation.map { $0 < pool.deploy?.generation ?? 0 }
            ?? (holder.since < deployStart)
    }

    private func ending(of deploy: Deploy) -> UnfinishedDeploy.Ending? {
        if pool.restart != nil { return nil }
        switch deploy.state {
        case .done: return nil
        case .failed, .lostSpares: return .failed
        case .cancelled: return .cancelled
        case .running:
            let leader = evidence.picture.members.map(\.record).filter {
                $0.id == deploy.leader && !$0.state.isGone
            }
            let tickets: [ActionTicket?] = evidence.picture.nodeNotices.values(of: leader) { $0.ticket }
            return tickets.contains { $0?.kind == .restart && $0?.application == pool.application }
                ? nil : .interrupted
        }
    }

    private func incident(_ cause: Incident.Cause, _ shards: [Int]) -> Incident {
        Incident(
            cause: cause, impacts: [Incident.Impact(pool: pool, shards: shards.sorted(), response: .nothing)])
    }
}

extension FleetPicture {
    /// The stored time is right only to the minute, and the leader's announcement ends with its process.
    func startOfLastDeploy(in pool: ShardPool) -> WallTime? {
        let announced = lastRestart(of: pool.application).map { WallTime(milliseconds: $0.serial) }
        guard let stored = pool.deploy?.beganAt else { return announced }
        return announced.flatMap { $0.distance(from: stored).magnitude <= 120_000 ? $0 : nil } ?? stored
    }

    /// The failure that has most likely stopped an action. Its end is not announced. Only the failure of a standby or a canary is
    /// surely its own, so others count for ten minutes, or while their cluster is down.
    package func firstFailure(of clusters: [Cluster], since start: WallTime) -> (
        cluster: Cluster, failure: ClusterFailure
    )? {
        let found = clusters.flatMap { cluster in
            failures[cluster.identity].filter { $0.at >= start }.map { (cluster: cluster, failure: $0) }
        }.sorted { $0.failure.at < $1.failure.at }
        return found.first { !$0.failure.isOutage }
            ?? found.first { !$0.cluster.isUp || $0.failure.at.age(of: start) < 600_000 }
    }
}

extension ClusterFailure {
    /// Whether its cluster was left without a process.
    var isOutage: Bool { !wasStandby && cause != .rejected }
}
