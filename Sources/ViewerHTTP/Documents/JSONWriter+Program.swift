import GossipCore
import Membership
import Operations
import Sharding

/// The versions and failures of the programs that `exec` runs.
extension JSONWriter {
    private static let failuresMax = 10

    /// A retired cluster is listed only if its standby has failed, as in a resize that could not begin.
    mutating func clusters(of pool: ShardPool, in picture: FleetPicture) {
        let clusters = picture.clusters(of: pool).filter {
            !$0.isRetired || pool.resize != nil && picture.failures[$0.identity].first?.wasStandby == true
        }
        if let deploy = pool.deploy { self.deploy(deploy, in: picture) }
        guard !clusters.isEmpty else { return }
        if let version = picture.deployedVersion(of: pool) { field("deployed_version", version) }
        standbys(of: pool, in: picture)
        let loads = pool.clusterLoads
        key("clusters")
        array { json in
            for cluster in clusters {
                json.object { json in
                    json.program(of: cluster, in: picture, failures: 1)
                    if let load = loads[cluster.identity] { json.fields(of: load) }
                }
            }
        }
    }

    private mutating func deploy(_ deploy: Deploy, in picture: FleetPicture) {
        let state =
            switch deploy.state {
            case .running: "running"
            case .done: "done"
            case .failed, .lostSpares: "failed"
            case .cancelled: "cancelled"
            }
        key("deploy")
        object { json in
            json.field("generation", deploy.generation)
            json.field("state", state)
            json.field("led_by", picture.name(of: deploy.leader))
            json.field("started_at", deploy.beganAt)
            if !deploy.version.isEmpty { json.field("version", deploy.version) }
        }
    }

    private mutating func standbys(of pool: ShardPool, in picture: FleetPicture) {
        guard !pool.standbyPlaces.isEmpty else { return }
        key("standby_processes")
        array { json in
            for place in pool.standbyPlaces {
                json.object { json in
                    json.field("node", picture.name(of: place.node))
                    json.field("first_shard", place.shards.lowerBound)
                    json.field("last_shard", place.shards.upperBound)
                    json.field("ready", place.isReady)
                    json.field("trial", place.isTrial)
                    if place.isReserve { json.field("reserve", true) }
                }
            }
        }
    }

    mutating func program(
        of cluster: FleetPicture.Cluster, in picture: FleetPicture, failures limit: Int = failuresMax
    ) {
        field("name", cluster.name)
        field("identity", cluster.identity)
        field("status", cluster.isRetired ? "retired" : cluster.status)
        field("node", picture.name(of: cluster.home))
        field("phase", picture.phase(of: cluster).label)
        if case .moving(let origin, let target) = picture.phase(of: cluster) {
            field("moving_from", picture.name(of: origin))
            if let target { field("moving_to", picture.name(of: target)) }
        }
        if let guilds = cluster.guildCount { field("guilds", guilds) }
        key("shards")
        array { json in
            for shard in cluster.block?.shards ?? [] { json.number(shard) }
        }
        if let block = cluster.block, !block.version.isEmpty {
            field("version", block.version)
            field("version_since", block.versionSince)
        }
        let pool = picture.pools.first { $0.application == cluster.block?.application }
        if !cluster.isRetired,
            let generation = pool?.holder(of: cluster.block?.shards.first)?.report.deploy?.generation
        {
            field("generation", generation)
        }
        key("failures")
        array { json in
            for failure in picture.failures[cluster.identity].prefix(limit) {
                json.object { json in
                    json.field("at", failure.at)
                    json.field("node", picture.name(of: failure.node))
                    json.field("reason", failure.reason)
                    json.field("exit_code", Int(failure.exitCode))
                    json.field("signal", failure.signal)
                    json.field("standby", failure.wasStandby)
                    if failure.cause == .rejected { json.field("rejected", true) }
                    if !failure.version.isEmpty { json.field("version", failure.version) }
                }
            }
        }
    }
}
