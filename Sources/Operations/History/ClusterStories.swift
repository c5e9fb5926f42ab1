import GossipCore
package import Membership
import Sharding

/// Retells the history of `exec`'s clusters: the outages, grants and changes of one incident become one sentence.
package struct ClusterStories {
    package enum Role: Equatable {
        case tells(String)
        /// The id of the record whose story covers this one.
        case toldBy(UInt64)
    }

    /// Outages that overlap, and are those of one cluster or of one lost host.
    private struct Episode {
        /// The one that ended last.
        var lead: HistoryRecord
        var start: WallTime
        var members: [HistoryRecord]

        func includes(_ outage: HistoryRecord) -> Bool {
            // A first program counts as running from its turn until its first report.
            if lead.isOfStart, outage.isOfStart { return outage.start.age(of: lead.lastAt) < 60_000 }
            return outage.start <= lead.lastAt && outage.start.age(of: start) < 15_000
        }
    }

    /// By id. Other records speak for themselves.
    package private(set) var roles: [UInt64: Role] = [:]
    private let picture: FleetPicture
    private var clusters: [String: FleetPicture.Cluster] = [:]
    /// By application and shard.
    private var owners: [String: [Int: FleetPicture.Cluster]] = [:]

    /// By the name of each node; empty if all clusters have one fleet.
    private var regions: [String: String] = [:]

    /// A cluster's node and the coordinator notice a change within this time of each other.
    private static let slack: Int64 = 3_000

    /// - Parameter records: events, and outages with their ends, oldest first.
    package init(_ records: [HistoryRecord], in picture: FleetPicture) {
        self.picture = picture
        for pool in picture.pools {
            for cluster in picture.clusters(of: pool) {
                clusters[cluster.identity] = cluster
                for shard in cluster.shardIDs where !cluster.isRetired {
                    owners[pool.name, default: [:]][shard] = cluster
                }
            }
        }
        guard !clusters.isEmpty else { return }
        if Set(clusters.values.map(\.fleet)).count > 1 {
            for member in picture.members { regions[member.record.name] = member.record.region }
        }
        let changes = records.compactMap { record -> HistoryRecord? in
            guard [.granted, .up, .down, .failed].contains(HistoryChange(rawValue: record.what)),
                let cluster = cluster(of: record)
            else { return nil }
            var record = record
            record.cluster = cluster.identity
            return record
        }
        let byCluster = Dictionary(grouping: changes, by: \.cluster)
        for episode in episodes(in: records) { tell(episode, byCluster) }
        for record in records where record.kind == .cluster {
            foldGrants(byCluster[record.cluster] ?? [], into: record)
        }
        for own in byCluster.values { foldRepeats(in: own.filter { !$0.isFailure }) }
        for record in changes where roles[record.id] == nil && isRenamed(since: record) {
            roles[record.id] = .tells(record.sentence)
        }
    }

    /// A cluster gets another number in another region, so only its identity fits what happened before.
    private func isRenamed(since record: HistoryRecord) -> Bool {
        regions[record.node].map { $0 != cluster(of: record)?.fleet } ?? false
    }

    private func cluster(of record: HistoryRecord) -> FleetPicture.Cluster? {
        record.cluster.isEmpty ? owners[record.application]?[record.shard ?? -1] : clusters[record.cluster]
    }

    private func episodes(in records: [HistoryRecord]) -> [Episode] {
        let deaths = records.filter { $0.what == HistoryChange.dead.rawValue }
        var (episodes, latest) = ([Episode](), [[String]: Int]())
        for var outage in records where outage.kind == .outage {
            guard let cluster = cluster(of: outage) else { continue }
            if outage.what == OutageCause.silent.rawValue,
                deaths.between(outage.start, outage.lastAt).contains(where: { $0.node == outage.node })
            {
                outage.what = OutageCause.nodeDown.rawValue
            }
            let topic =
                outage.what == OutageCause.nodeDown.rawValue
                ? [outage.application, outage.node] : [cluster.identity]
            if let index = latest[topic], episodes[index].includes(outage) {
                episodes[index].members.append(outage)
                if outage.lastAt > episodes[index].lead.lastAt { episodes[index].lead = outage }
            } else {
                latest[topic] = episodes.count
                episodes.append(Episode(lead: outage, start: outage.start, members: [outage]))
            }
        }
        return episodes
    }

    private mutating func tell(_ episode: Episode, _ changes: [String: [HistoryRecord]]) {
        let lead = episode.lead
        guard let pool = picture.pools.first(where: { $0.name == lead.application }) else { return }
        let identities = Set(episode.members.compactMap { cluster(of: $0)?.identity })
        let (from, until) = (episode.start.shifted(by: -Self.slack), lead.lastAt.shifted(by: Self.slack))
        let covered = identities.flatMap { (changes[$0] ?? []).between(from, until) }
        // The first and the last failure of a crash loop keep their lines.
        let failures = covered.filter(\.isFailure).sorted { $0.start < $1.start }.dropFirst().dropLast()
        for record in episode.members + covered.filter({ !$0.isFailure }) + failures {
            roles[record.id] = .toldBy(lead.id)
        }
        let who = Affected(
            Set(episode.members.compactMap(\.shard)).sorted(), of: pool,
            among: identities.compactMap { clusters[$0] }.sorted {
                ($0.fleet, $0.number?.value ?? 0) < ($1.fleet, $1.number?.value ?? 0)
            }, byIdentity: (episode.members + covered).contains(where: isRenamed))
        let lastGrants = Dictionary(covered.filter { $0.kind == .shard }.map { ($0.cluster, $0.node) }) { $1 }
        roles[lead.id] = .tells(lead.story(of: who, startedAt: Set(lastGrants.values).sorted()))
    }

    /// A new version and the way back say more than the grants that have led to them.
    private mutating func foldGrants(_ changes: [HistoryRecord], into record: HistoryRecord) {
        guard [.versionChanged, .returned].contains(HistoryChange(rawValue: record.what)) else { return }
        for grant in changes.between(
            record.start.shifted(by: -Self.slack), record.start.shifted(by: Self.slack))
        where grant.kind == .shard && roles[grant.id] == nil {
            roles[grant.id] = .toldBy(record.id)
        }
    }

    /// The grants of one process, and a change that two nodes have recorded.
    private mutating func foldRepeats(in records: [HistoryRecord]) {
        var last: [HistoryRecord.Kind: HistoryRecord] = [:]
        for record in records {
            if let first = last[record.kind],
                (first.what, first.node, first.detail) == (record.what, record.node, record.detail),
                record.start.age(of: first.start) < 60_000
            {
                if case .toldBy = roles[first.id] { roles[record.id] = roles[record.id] ?? roles[first.id] }
                roles[record.id] = roles[record.id] ?? .toldBy(first.id)
                continue
            }
            last[record.kind] = record
            if record.kind == .shard, roles[record.id] == nil, let cluster = clusters[record.cluster] {
                roles[record.id] = .tells(
                    "\(isRenamed(since: record) ? cluster.identity : cluster.name) got a new process at \(record.node)"
                )
            }
        }
    }
}

extension [HistoryRecord] {
    /// Of records that are ordered by their start.
    fileprivate func between(_ from: WallTime, _ until: WallTime) -> ArraySlice<HistoryRecord> {
        self[partitioningIndex { $0.start >= from }...].prefix { $0.start <= until }
    }
}
