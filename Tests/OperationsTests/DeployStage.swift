import Sharding

@testable import GossipCore
@testable import Membership
@testable import Operations

/// A picture of two healthy clusters at one node, a minute after a deploy has begun.
struct DeployStage {
    static let home = NodeID(high: 0, low: 1)
    static let start = WallTime(milliseconds: 1_800_000_000_000)

    let node = MemberRecord(
        id: home, incarnation: Incarnation(1), state: .alive, bootTag: 1, gossip: Address(ipv4: 1, port: 1),
        http: nil,
        name: "tokyo", region: "asia")
    var pool = ShardPool(
        application: ShardApplication().id, name: "default",
        size: PoolSize(shards: 2, buckets: 1, source: .discord))
    var labels = ["", ""]
    var seconds: Int64 = 60
    var notices = NodeNotices()
    private var failures = FailureLog()

    /// - Parameter generations: of the processes. The deploy has generation 2.
    init(_ state: RestartState, generations: [Int]) {
        pool.deploy = Deploy(generation: 2, leader: Self.home, state: state, beganAt: Self.start, version: "")
        pool.holders = generations.enumerated().map { shard, generation in
            var report = SessionReport()
            (report.gateway, report.cluster, report.deploy) = (.connected, 1, DeployReport())
            report.deploy?.generation = generation
            var holder = ShardPool.Holder(
                shard: shard, state: .held, home: Self.home, homeName: "tokyo",
                cluster: .init(identity: "shard-\(shard)", fleet: "asia", number: nil),
                since: Self.time(generation < 2 ? -100 : 10), lastBeat: Self.time(60),
                endsAt: Self.time(9_000), freeAt: Self.time(9_000), report: report)
            holder.shardState = .connected
            return holder
        }
    }

    static func time(_ seconds: Int64) -> WallTime { start.shifted(by: seconds * 1_000) }

    /// Sets the failures of the first cluster.
    mutating func fail(
        at times: [Int64], _ cause: ProgramFailure.Cause = .exit, asStandby: Bool = false,
        version: String = ""
    ) {
        var (key, payload) = (PayloadWriter(), PayloadWriter())
        key.node(Self.home)
        key.fixed(Array("shard-0".utf8))
        payload.list(times.map(Self.time)) {
            ClusterFailure(
                id: $1.milliseconds, node: Self.home, at: $1, cause: cause, exitCode: 1,
                wasStandby: asStandby, version: version
            ).write(to: &$0)
        }
        failures.take(
            Entry(
                key: EntryKey(space: FailureLog.space, bytes: key.bytes),
                stamp: Stamp(ticks: 1, writer: Self.home), payload: payload.bytes))
    }

    var picture: FleetPicture {
        let clusters = labels.enumerated().map { shard, label in
            FleetPicture.Cluster(
                identity: "shard-\(shard)", fleet: "asia", number: ClusterNumber(UInt32(shard + 1)),
                down: nil, since: Self.start,
                lastSeen: Self.start, home: Self.home, version: "", scrapeTarget: "", metrics: nil,
                shards: [], history: [],
                block: ShardBlock(
                    application: pool.application, shards: [shard], version: label,
                    versionSince: pool.holders[shard].since))
        }
        var picture = FleetPicture(
            version: 1, generatedAt: Self.time(seconds), global: nil,
            fleets: [.init(name: "asia", clustersUp: 2, clustersTotal: 2, rollup: nil, clusters: clusters)],
            members: [Member(record: node, since: .zero, sinceWall: Self.start, roundTrip: nil)],
            status: .init(
                own: node, startedAt: Self.start, isSynchronised: true, hasMajority: true, entries: 0,
                fingerprint: 0, traffic: Traffic()),
            pools: [pool], nodeNotices: notices)
        picture.failures = failures
        return picture
    }

    var problems: [Problem] { PoolProblems.find(pool, Evidence(picture)) }
    var told: [String] { problems.map(\.what.plain) }
}
