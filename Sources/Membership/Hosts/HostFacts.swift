package import GossipCore
package import Sharding

/// What a host needs to know to take its share of the pool, to name its clusters, and to outlast its node.
package struct HostFacts: Hashable, Sendable {
    /// The region of the node; empty if that is unknown.
    package var fleet: String
    /// The living nodes that are not drained.
    package var nodes: Int
    package var heartbeatSeconds: Int
    /// The size of the pool, if the node knows it.
    package var shards: Int?
    package var application = ShardApplication.defaultName
    /// False while a voter lacks `Feature.clusters`.
    package var grantsClusters = false
    package var isDrained = false
    /// Whether a cluster of the pool has ever reported a connection. Then a silent program has not started yet.
    package var hasProof = false
    /// Whether the last program of a cluster has had an adapter, which asks for each turn itself.
    package var hasAdapter = false
    /// Whether all clusters of the pool report a connection now.
    package var isConnected = false
    /// Whether a rolling restart is under way.
    package var isRestarting = false
    /// Of the last deploy, or zero; nil from a node before 0.8.0.
    package var generation: Int?
    package var hasDeployJustBegun = false
    package var stops = StopCount()
    /// A tag of `FleetPicture.deployedVersion`. It stays at the node.
    var version: UInt32?
    package var hasMajority = true
    /// Whether no other node can give out shards.
    package var isOnlyVoter = false
    /// The only voter is a majority even if it cannot write, but then it has no current pool.
    package var mayHaveCoordinator: Bool { hasMajority && (!isOnlyVoter || shards != nil) }
    /// Whether a host that is out of reach may be running on, so that a program without signs must not take over.
    package var needsSigns = false
    /// `--without-majority stop`, which voids the mandates of a former run.
    package var mustStop = false
    /// The HTTP addresses of some other voters that accept a `PeerKey`. A host sends them its secret, which a mere member must not get.
    package var peers: [String] = []
    package static let peersMax = 4
    /// A hash of the node's id and address. It outlasts a reboot, and differs in a copy of the host.
    package var machine: UInt64 = 0
    /// A hash of the kernel's boot and the node's port, by which `exec` tells its own node from a tunnel to another.
    package var listener: UInt64 = 0
    package var buckets = 1
    package var identifiesLeft = 0
    /// The id of the bot whose clusters the pool has; zero if that is unknown.
    package var bot: UInt64 = 0

    /// nil if only the member's own host can reach it.
    package static func publicAddress(of member: MemberRecord) -> String? {
        member.http.map(\.description).flatMap { $0.hasPrefix("127.") || $0.hasPrefix("[::1]") ? nil : $0 }
    }

    package init(fleet: String, nodes: Int, heartbeatSeconds: Int, shards: Int?) {
        (self.fleet, self.nodes, self.heartbeatSeconds, self.shards) = (
            fleet, nodes, heartbeatSeconds, shards
        )
    }

    private static func blocks(of id: ApplicationID, _ picture: FleetPicture) -> [ShardBlock] {
        picture.fleets.flatMap { $0.clusters.compactMap { $0.isRetired ? nil : $0.block } }.filter {
            $0.application == id
        }
    }

    package static func needsSigns(_ picture: FleetPicture, _ id: ApplicationID) -> Bool {
        guard picture.settings.shardTerms.asksWitness, picture.meshLevel >= Feature.signs.level,
            picture.members.contains(where: { [.suspect, .dead].contains($0.record.state) })
        else { return false }
        let blocks = blocks(of: id, picture)
        return blocks.contains(where: \.wasProven) && blocks.allSatisfy { $0.adapter == .withSigns }
    }

    package init(
        _ picture: FleetPicture, _ id: ApplicationID,
        address: (MemberRecord) -> String? = HostFacts.publicAddress
    ) {
        let living = picture.members.map(\.record).filter { !$0.state.isGone }
        let drained = picture.nodeNotices.values(of: living) { $0.isDrained }
        let pool = picture.pools.first { $0.application == id }
        self.init(
            fleet: picture.status.own.region, nodes: living.count - drained.count { $0 == true },
            heartbeatSeconds: Int(picture.settings.heartbeatInterval.seconds),
            shards: pool?.source == .stale ? nil : pool?.size?.shards)
        (application, isDrained) = (pool?.name ?? application, picture.status.isDrained)
        let blocks = Self.blocks(of: id, picture)
        hasProof = blocks.contains(where: \.wasProven)
        bot = blocks.filter { $0.bot != 0 }.min { $0.shards.lexicographicallyPrecedes($1.shards) }?.bot ?? 0
        isConnected =
            hasProof
            && picture.fleets.allSatisfy {
                $0.clusters.allSatisfy {
                    $0.isRetired || $0.block?.application != id || $0.isUp && $0.block?.wasProven == true
                }
            }
        hasAdapter = blocks.contains { $0.wasProven ? $0.adapter != .missing : $0.startsWithAdapter }
        grantsClusters = picture.status.voting.voters.allSatisfy {
            picture.nodeNotices.level(of: $0) ?? .current >= Feature.clusters.level
        }
        let (own, voting) = (picture.status.own, picture.status.voting)
        (hasMajority, isRestarting) = (picture.status.hasMajority, pool?.restart != nil)
        generation = pool?.deploy?.generation ?? 0
        hasDeployJustBegun = pool?.deploy?.hasJustBegun(in: picture) == true
        stops = pool?.stop.count ?? stops
        isOnlyVoter = voting.voters.allSatisfy { $0 == own.id } && voting.quarrel == nil
        version = pool.flatMap(picture.deployedVersion).map(Shards.tag)
        let terms = picture.settings.shardTerms
        mustStop = !terms.asksWitness && !terms.runsWithoutMajority
        needsSigns = Self.needsSigns(picture, id)
        let others = zip(living, drained).filter {
            $0.id != own.id && $1 != true && voting.voters.contains($0.id)
                && picture.nodeNotices.level(of: $0.id) ?? .current >= Feature.clusters.level
        }.map(\.0)
        for member in others.filter({ $0.region == own.region }) + others.filter({ $0.region != own.region })
        where peers.count < Self.peersMax {
            if let text = address(member) { peers.append(text) }
        }
        machine = Shards.hash("\(own.id)/\(own.gossip)")
        (buckets, identifiesLeft) = (pool?.size?.buckets ?? 1, Int(UInt32(clamping: pool?.budget?.left ?? 0)))
    }
}

/// What is known of the adapter in a cluster's program. Release 0.6.0 also writes 1 to 3, which count as `other`.
package enum AdapterKind: UInt8, Sendable {
    case other
    /// The program cannot hold its events.
    case missing = 4
    case withSigns
}
