import Sharding
import Testing

@testable import GossipCore
@testable import Membership
@testable import Operations

/// Keepers of different releases copy each other's records, so another id would show an event twice.
@Suite("Events have the ids of release 0.4.0")
struct HistoryIDTests {
    private let node = MemberRecord(
        id: NodeID(high: 0, low: 1), incarnation: Incarnation(3), state: .alive, bootTag: 7,
        gossip: Address(ipv4: 0x0A00_0001, port: 9189), http: nil, name: "a", region: "")

    private func cluster(since: UInt64, down: DownReason? = nil, isUp: Bool? = nil, isRetired: Bool = false)
        -> FleetPicture.Cluster
    {
        FleetPicture.Cluster(
            identity: "bot", fleet: "asia", number: nil, down: down, since: WallTime(milliseconds: since),
            lastSeen: WallTime(milliseconds: since), home: node.id, version: "", scrapeTarget: "",
            metrics: nil,
            shards: [], history: [], isUp: isUp, isRetired: isRetired)
    }

    /// The ids of the records for a series of pictures, without repetitions.
    private func ids(_ steps: [(MemberRecord, FleetPicture.Cluster?)]) -> [UInt64] {
        let wall = WallTime(milliseconds: 1_000)
        let assessments = steps.map { member, cluster in
            let fleet = FleetPicture.Fleet(
                name: "asia", clustersUp: 0, clustersTotal: 0, rollup: nil,
                clusters: cluster.map { [$0] } ?? [])
            let status = FleetPicture.Status(
                own: node, startedAt: wall, isSynchronised: true, hasMajority: true, entries: 0,
                fingerprint: 0,
                traffic: Traffic())
            return Assessment(
                FleetPicture(
                    version: 1, generatedAt: wall, global: nil, fleets: [fleet],
                    members: [Member(record: member, since: .zero, sinceWall: wall)], status: status))
        }
        var (stream, seen) = (ChangeStream(assessments[0]), Set<UInt64>())
        return assessments.flatMap { stream.observe($0) }
            .flatMap { MeshRecorder.records(of: $0.news, at: wall, own: node) }.map(\.id)
            .filter { seen.insert($0).inserted }
    }

    @Test("of a node")
    func nodes() {
        var (dead, back, left) = (node, node, node)
        (dead.state, back.incarnation, left.state) = (.dead, Incarnation(4), .left)
        var next = back
        next.bootTag = 8
        let keys = ["7 dead 3", "7 back 3", "7 stopped ", "8 started "]
        #expect(
            ids([node, dead, back, left, next].map { ($0, nil) })
                == keys.map { Shards.hash("7 \(node.id) \($0)") })
    }

    @Test("of a cluster, also through a restart of its node")
    func clusters() {
        let rows = [
            nil, cluster(since: 10), cluster(since: 20, down: .missedBeats), cluster(since: 30),
            cluster(since: 35),
            cluster(since: 40, down: .left, isRetired: true), cluster(since: 35, isUp: false),
            cluster(since: 35),
        ]
        let keys = ["up 10", "down 20", "up 30", "up 35", "retired \(node.id) 7", "up \(node.id) 7"]
        #expect(ids(rows.map { (node, $0) }) == keys.map { Shards.hash("8 \($0) bot") })
    }

    @Test("An imported number has no event, also when its node comes back")
    func imported() {
        let (imported, gone) = (cluster(since: 10, down: .missedBeats), cluster(since: 20, down: .nodeDead))
        #expect(ids([nil, imported, gone, imported].map { (node, $0) }).isEmpty)
    }
}
