import GossipCore
import Membership
import Sharding

/// What may still fail before bots stop, or before nobody is told (docs/reference/problems.md).
package struct Margin: Hashable, Sendable {
    package struct Voter: Hashable, Sendable {
        /// The raw values are those of `/v1/status`.
        package enum State: String, Sendable {
            case voting
            /// Its node is stopped, dead, or has been suspect for 3 s.
            case off
            /// Its disk takes no writes, or hangs.
            case diskFailed = "disk failed"
            /// Its state directory is an old copy.
            case restored
            /// It does not have all registers yet.
            case catchingUp = "catching up"
        }

        var id: NodeID
        package var name: String
        package var state: State
    }

    package struct Region: Hashable, Sendable {
        package var name: String
        package var mayFail: Bool
    }

    package struct Pool: Hashable, Sendable {
        package struct Place: Hashable, Sendable {
            package var node: String
            package var spares: Int
        }

        package var application: String
        package var spares: Int
        /// The first 16, by name.
        package var places: [Place]
        package var identifiesLeft: UInt64?
        /// Whether the other hosts have room for the clusters of the largest; nil with one host, or without figures.
        package var mayLoseHost: Bool?
        /// The node of the host that they could not replace.
        var irreplaceable: String?
        /// By the name of each node with room, how many more clusters fit there; nil unless `exec --processes` runs the pool.
        var room: [String: Int]?
    }

    package var voters: [Voter] = []
    /// How many hosts may fail at once, whichever they are, before the voters lose their majority. Nodes with one IP address
    /// are one host.
    package var hostsThatMayFail = 0
    /// Each region, by name, and whether the voters keep their majority without it.
    package var regions: [Region] = []
    /// The pools that bots use, as far as this node has them in view.
    package var pools: [Pool] = []
    /// The running nodes with a webhook that works.
    package var alertingNodes: [String] = []

    /// `Evidence.clustersRunOn`.
    private var runsOn = false

    package init() {}

    package var votingCount: Int { voters.count { $0.state == .voting } }

    init(_ evidence: Evidence) {
        let status = evidence.picture.status
        runsOn = evidence.clustersRunOn && status.voting.voters.count > 1
        var votes: [Address: Int] = [:]
        var votingRegions: [String] = []
        for id in status.voting.voters {
            let node = evidence.living.first { $0.id == id } ?? Self.justSuspected(id, evidence)
            let state = node.map { Self.state(of: $0, evidence) } ?? .off
            voters.append(Voter(id: id, name: evidence.name(of: id).plain, state: state))
            guard let node, state == .voting else { continue }
            votes[node.gossip.host, default: 0] += 1
            votingRegions.append(node.region)
        }
        let critical = RegionSpread.critical(votingRegions, of: voters.count)
        let hasMajority = status.hasMajority && votingRegions.count * 2 > voters.count
        regions = evidence.regions.map { Region(name: $0, mayFail: hasMajority && !critical.contains($0)) }
        voters.sort { $0.name < $1.name }
        let byHost = status.hasMajority ? votes.values.sorted(by: >) : []
        hostsThatMayFail = byHost.indices.count {
            byHost.dropFirst($0 + 1).reduce(0, +) * 2 > status.voting.voters.count
        }
        pools = evidence.usedPools.filter(evidence.isInView).map { pool in
            let places = pool.health.sparePlaces.map {
                Pool.Place(node: evidence.name(of: $0.node).plain, spares: $0.count)
            }
            let load = pool.nodeLoads.count > 1 ? pool.load : nil
            let host = load?.isComplete == true ? load?.irreplaceable : nil
            return Pool(
                application: pool.name, spares: pool.spares, places: places.sorted { $0.node < $1.node },
                identifiesLeft: pool.budget?.left, mayLoseHost: load?.isComplete == true ? host == nil : nil,
                irreplaceable: host.map { evidence.name(of: $0.figures.node).plain },
                room: Self.room(in: pool, evidence))
        }
        let works = evidence.picture.nodeNotices.values(of: evidence.living) {
            $0.notifies && ($0.host.webhookFailures.isEmpty || $0.host.hasOtherWebhook)
        }
        alertingNodes = zip(evidence.living, works).filter { $1 == true }.map(\.0.name).sorted()
    }

    private static func room(in pool: ShardPool, _ evidence: Evidence) -> [String: Int]? {
        guard let size = evidence.clusters(of: pool).map(\.shardIDs.count).max(), size > 0 else { return nil }
        let need = pool.holders.lazy.compactMap(\.report.need?.memory).reduce(1, max)
        return pool.health.sparePlaces.reduce(into: [:]) { room, place in
            let load = pool.nodeLoads.first { $0.node == place.node && $0.hosts == 1 }
            let count = min(
                place.count / size, load.map { $0.load.failingHosts > 0 ? 0 : $0.headroom / need } ?? .max)
            if count > 0, !evidence.isDead(place.node) {
                room[evidence.name(of: place.node).plain, default: 0] += count
            }
        }
    }

    /// Nodes that return from a partition, or hear nothing, accuse healthy ones. Those refute it within a round trip.
    private static func justSuspected(_ id: NodeID, _ evidence: Evidence) -> MemberRecord? {
        guard evidence.findings.activeVoters.contains(id) else { return nil }
        return evidence.picture.members.first { $0.record.id == id && evidence.age(of: $0.sinceWall) < 3 }?
            .record
    }

    private static func state(of voter: MemberRecord, _ evidence: Evidence) -> Voter.State {
        if let host = evidence.picture.nodeNotices.notice(of: voter)?.host {
            if host.hasFailedDisk { return .diskFailed }
            if host.isResigned { return .restored }
        }
        return evidence.findings.activeVoters.contains(voter.id) ? .voting : .catchingUp
    }
}

// In words.
extension Margin {
    /// Sentences without their full stops.
    package var summary: [Phrase] {
        let alerts: Phrase =
            alertingNodes.isEmpty ? "No node sends alerts" : "\(Self.nodes(alertingNodes)) can send alerts"
        return (voters.isEmpty ? [] : [hosts]) + regionsText
            + pools.filter { votingCount == voters.count || $0.mayLoseHost == false }.compactMap(Self.room)
            + pools.map(Self.text) + [alerts]
    }

    /// `n2 is off and n3 has a failed disk`
    static func reasons(_ voters: [Voter]) -> Phrase {
        .list(
            voters.compactMap { voter in
                switch voter.state {
                case .voting: nil
                case .off: "\(node: voter.name) is off"
                case .diskFailed: "\(node: voter.name) has a failed disk"
                case .restored: "\(node: voter.name) was restored from a backup"
                case .catchingUp: "\(node: voter.name) is catching up"
                }
            })
    }

    var hosts: Phrase {
        if votingCount * 2 <= voters.count,
            (votingCount + voters.count { $0.state == .catchingUp }) * 2 > voters.count
        {
            return "Failover does not work yet: \(Self.reasons(voters))"
        }
        let tolerance: Phrase =
            votingCount * 2 <= voters.count
            ? "The majority is lost"
            : hostsThatMayFail == 0
                ? "Failover stops working if \(votingCount < voters.count ? "another" : "one") host fails"
                : pools.contains { $0.mayLoseHost == false }
                    ? "The majority outlasts the loss of \(.count(hostsThatMayFail, "host", "hosts"))"
                    : "Failover survives the loss of \(.count(hostsThatMayFail, "host", "hosts"))"
        // This node may be the one that is cut off.
        if votingCount * 2 <= voters.count, voters.allSatisfy({ $0.state == .voting || $0.state == .off }) {
            return
                "\(tolerance): \(votingCount) of \(.count(voters.count, "voter", "voters")) can vote, as far as this node knows"
        }
        guard votingCount == voters.count else {
            return
                "\(tolerance): \(votingCount) of \(.count(voters.count, "voter", "voters")) can vote, since \(Self.reasons(voters))"
        }
        guard hostsThatMayFail == 0 else { return "\(tolerance): all \(voters.count) voters vote" }
        let cause: String =
            voters.count == 1 ? "there is one voter" : "the \(voters.count) voters share too few hosts"
        return "\(tolerance): \(cause). With voters on three hosts, it survives that"
    }

    private var regionsText: [Phrase] {
        guard regions.count > 1, votingCount * 2 > voters.count else { return [] }
        let critical = regions.filter { !$0.mayFail }.map { "\($0.name)" as Phrase }
        return [
            critical.isEmpty
                ? "Any one region may fail"
                : "The loss of the region \(.list(critical, "or")) would stop \(runsOn ? "failover" : "all bots")"
        ]
    }

    private static func room(_ pool: Pool) -> Phrase? {
        guard pool.mayLoseHost != nil else { return nil }
        let name = pool.application == ShardApplication.defaultName ? "" : " of \(pool.application)"
        return pool.irreplaceable.map {
            "If \(node: $0) fails, the other hosts lack room for its clusters\(name)"
        } ?? "If the largest host fails, the others have room for its clusters\(name)"
    }

    private static func text(_ pool: Pool) -> Phrase {
        let name = pool.application == ShardApplication.defaultName ? "" : " of \(pool.application)"
        let places: Phrase = pool.places.isEmpty ? "" : " at \(nodes(pool.places.map(\.node)))"
        let room = pool.room.map { room -> Phrase in
            guard !room.isEmpty else { return "No host has room for another cluster\(name)" }
            return
                "\(nodes(room.keys.sorted())) \(room.count == 1 ? "has" : "have") room for \(.count(room.values.reduce(0, +), "more cluster", "more clusters"))\(name)"
        }
        let spares: Phrase =
            pool.spares == 0
            ? "No spare\(name) waits"
            : "\(.count(pool.spares, "spare\(name) waits", "spares\(name) wait"))\(places)"
        guard let left = pool.identifiesLeft else { return room ?? spares }
        return
            "\(room ?? spares), and \(.count(Int(clamping: left), "identify is", "identifies are")) left today"
    }

    private static func nodes(_ names: [String]) -> Phrase { .list(names.map { "\(node: $0)" }) }
}
