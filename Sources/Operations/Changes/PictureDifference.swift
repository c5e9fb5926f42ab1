import GossipCore
import Membership
import Sharding

/// The changes of members, clusters and voters between two pictures of a node.
///
/// Pictures share the objects of unchanged rows. So rows are compared by identity, and 5,000 clusters with 80 changes take
/// only microseconds.
struct PictureDifference {
    private(set) var news: [FleetEvent.News] = []
    /// Aligned with the newer picture.
    private(set) var rows: [RowAges] = []
    /// The last known state of each cluster that is neither up nor down in the newer picture.
    private(set) var unknown: [ClusterIdentity: FleetEvent.ClusterState]
    private let members: (old: [Member], new: [Member])
    private let stopped: [ApplicationID]
    /// Made when the first one is needed: most pictures have no news of clusters.
    private lazy var homes = Dictionary((members.old + members.new).map { ($0.record.id, $0.record) }) { $1 }
    private var departed: [ClusterIdentity: FleetPicture.Cluster] = [:]
    private var arrived: [FleetPicture.Cluster] = []

    /// - Parameter rows: of `old`, as is `unknown`.
    init(
        from old: FleetPicture, rows: [RowAges], unknown: [ClusterIdentity: FleetEvent.ClusterState] = [:],
        to new: FleetPicture
    ) {
        (members, self.unknown) = ((old.members, new.members), unknown)
        stopped = new.pools.filter(\.stop.isStopped).map(\.application)
        compareMembers(old, new)
        compareNotices(old, new)
        var position = 0
        for fleet in new.fleets {
            while position < old.fleets.count, old.fleets[position].name.precedes(fleet.name) {
                depart(old.fleets[position].clusters)
                position += 1
            }
            if position < old.fleets.count, old.fleets[position].name.isSpelt(fleet.name) {
                compare(old.fleets[position], rows[position], fleet, new.version)
                position += 1
            } else {
                arrived += fleet.clusters
                self.rows.append(RowAges(all: fleet.clusters.count, changedIn: new.version))
            }
        }
        for fleet in old.fleets[position...] { depart(fleet.clusters) }
        reportArrivals()
        let voting = new.status.voting
        if let epoch = old.status.voting.epoch, voting.epoch ?? epoch != epoch {
            let voters = new.members.map(\.record).filter { voting.voters.contains($0.id) }
            news.append(.voters(voting, names: voters.map(\.name).sorted()))
        }
    }

    private mutating func compareMembers(_ old: FleetPicture, _ new: FleetPicture) {
        func isSame(_ old: MemberRecord, _ new: MemberRecord) -> Bool {
            old.id == new.id && old.state == new.state && old.incarnation == new.incarnation
                && old.bootTag == new.bootTag
        }
        if old.members.elementsEqual(new.members, by: { isSame($0.record, $1.record) }) { return }
        var former = Dictionary(
            old.members.map { ($0.record.id, $0.record) }, uniquingKeysWith: { first, _ in first })
        for member in new.members {
            let previous = former.removeValue(forKey: member.record.id)
            if let previous, isSame(previous, member.record) { continue }
            news.append(.member(member.record, previous: previous))
        }
        for member in old.members {
            guard var gone = former[member.record.id] else { continue }
            gone.state = .forgotten
            news.append(.member(gone, previous: member.record))
        }
    }

    private mutating func compareNotices(_ old: FleetPicture, _ new: FleetPicture) {
        for place in new.members.indices {
            let id = new.members[place].record.id
            guard let stamp = new.nodeNotices.stamp(of: id), stamp != old.nodeNotices.stamp(of: id) else {
                continue
            }
            let node = new.members[place].record
            guard let notice = new.nodeNotices.notice(of: node) else { continue }
            let former = old.nodeNotices.notice(of: node)
            // What a member says when this node first hears of it may be old.
            guard
                former != nil
                    || old.members.contains(where: { $0.record.id == id && $0.record.bootTag == node.bootTag }
                    )
            else { continue }
            if notice.isDrained != former?.isDrained ?? false {
                news.append(.drain(node, isDrained: notice.isDrained, stamp))
            }
            if let order = notice.restart, order != former?.restart {
                news.append(.restart(node, order, isNew: order.serial != former?.restart?.serial))
            }
        }
    }

    private mutating func depart(_ clusters: [FleetPicture.Cluster]) {
        for cluster in clusters {
            if let identity = ClusterIdentity(cluster.identity) { departed[identity] = cluster }
        }
    }

    private mutating func compare(
        _ old: FleetPicture.Fleet, _ ages: RowAges, _ new: FleetPicture.Fleet, _ version: UInt64
    ) {
        if old.clusters.isShared(with: new.clusters) { return rows.append(ages) }
        guard Self.isAligned(old.clusters, new.clusters) else {
            return compareAnew(old, new, version)
        }
        var ages = ages
        for index in new.clusters.indices where old.clusters[index] !== new.clusters[index] {
            ages.changedIn[index] = version
            compare(old.clusters[index], new.clusters[index])
        }
        rows.append(ages)
    }

    private static func isAligned(_ old: [FleetPicture.Cluster], _ new: [FleetPicture.Cluster]) -> Bool {
        guard old.count == new.count else { return false }
        for index in new.indices where old[index] !== new[index] {
            guard old[index].identity.isSpelt(new[index].identity) else { return false }
        }
        return true
    }

    /// Compares a fleet whose rows were added, removed or reordered. Readers then need all rows.
    private mutating func compareAnew(
        _ old: FleetPicture.Fleet, _ new: FleetPicture.Fleet, _ version: UInt64
    ) {
        var former: [ClusterIdentity: FleetPicture.Cluster] = [:]
        for cluster in old.clusters {
            if let identity = ClusterIdentity(cluster.identity) { former[identity] = cluster }
        }
        for cluster in new.clusters {
            guard let identity = ClusterIdentity(cluster.identity) else { continue }
            if let known = former.removeValue(forKey: identity) {
                compare(known, cluster)
            } else {
                arrived.append(cluster)
            }
        }
        departed.merge(former) { _, last in last }
        rows.append(RowAges(all: new.clusters.count, changedIn: version))
    }

    private mutating func compare(_ old: FleetPicture.Cluster, _ new: FleetPicture.Cluster) {
        guard
            old.home != new.home || old.number != new.number
                || FleetEvent.ClusterState(old) != FleetEvent.ClusterState(new),
            let about = about(new, after: old)
        else { return }
        if old.home != new.home { news.append(.cluster(about, .moved(from: homes[old.home]?.name))) }
        if old.number != new.number, new.number != nil { news.append(.number(about)) }
        // A restart of its node is no change of a cluster that is up again in time.
        guard new.isKnown else { return }
        if about.previous?.down != new.down {
            news.append(.cluster(about, new.down.map { .down($0, isRetired: new.isRetired) } ?? .up))
        } else if FleetEvent.ClusterState(old) != about.state {
            news.append(.cluster(about, .revised))
        }
    }

    private mutating func reportArrivals() {
        for cluster in arrived {
            let former = ClusterIdentity(cluster.identity).flatMap { departed.removeValue(forKey: $0) }
            guard let about = about(cluster, after: former) else { continue }
            news.append(.cluster(about, former.map { .joined(from: $0.fleet) } ?? .registered))
            if cluster.number != nil { news.append(.number(about)) }
            if let reason = cluster.down {
                news.append(.cluster(about, .down(reason, isRetired: cluster.isRetired)))
            }
        }
        for cluster in departed.values.sorted(by: { $0.identity.precedes($1.identity) }) {
            guard let about = about(cluster, after: cluster) else { continue }
            unknown[about.identity] = nil
            news.append(.cluster(about, .forgotten))
        }
    }

    /// Also keeps `unknown` up to date.
    private mutating func about(_ cluster: FleetPicture.Cluster, after old: FleetPicture.Cluster?)
        -> FleetEvent.ClusterNews?
    {
        guard let identity = ClusterIdentity(cluster.identity) else { return nil }
        let previous = old.map { unknown[identity] ?? FleetEvent.ClusterState($0) }
        unknown[identity] = cluster.isKnown ? nil : previous
        let home = homes[cluster.home]
        return FleetEvent.ClusterNews(
            identity: identity, fleet: cluster.fleet, number: cluster.number, home: cluster.home,
            homeName: home?.name, homeBootTag: home?.bootTag, state: FleetEvent.ClusterState(cluster),
            previous: previous, isStopped: stopped.contains { $0 == cluster.block?.application })
    }
}

extension String {
    /// Compares bytes. With `==`, NFC and NFD spellings would be equal.
    package func isSpelt(_ other: String) -> Bool { utf8.elementsEqual(other.utf8) }

    /// Whether it comes first in the order of code points.
    fileprivate func precedes(_ other: String) -> Bool { utf8.lexicographicallyPrecedes(other.utf8) }
}
