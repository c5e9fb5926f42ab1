import GossipCore
import Testing

@testable import Membership

@Suite("A cluster's figures when its process changes")
struct SwitchFiguresTests {
    /// Each snapshot is `[time, uptime, interactions, connected shards]`.
    private func rates(_ snapshots: [[Double]], isHosted: Bool = true) throws -> [Double?] {
        var (reporter, published) = (Reporter(), ClusterReport?.none)
        let identity = try #require(ClusterIdentity("shard-0"))
        return try snapshots.map {
            var digest = SnapshotDigest()
            (digest.uptimeSeconds, digest.interactionsTotal, digest.shardsUp, digest.isHosted) = (
                $0[1], $0[2], $0[3], isHosted
            )
            let moment = Moment(
                now: .zero + .seconds($0[0]), wall: WallTime(milliseconds: UInt64($0[0]) * 1_000))
            reporter.take(digest, published: published, at: moment)
            let rows = reporter.publish(
                identity, Stamp(ticks: 1, writer: NodeID(high: 0, low: 1)), at: moment.now,
                interval: .seconds(15))
            published = ClusterReport(pages: try rows.map { try ClusterReport.decode(page: $0.page) })
            return published?.metrics.interactionsRate
        }
    }

    private let old: [[Double]] = [[0, 1_000, 9_000, 1], [15, 1_015, 9_030, 1]]

    @Test("The rate neither falls in a switch, nor jumps on the way back")
    func switches() throws {
        let later: [[Double]] = [
            [20, 8, 0, 1], [35, 23, 45, 1], [40, 1_040, 9_040, 1], [55, 1_055, 9_040, 1],
        ]
        #expect(try rates(old + later) == [0, 2, 2, 3, 3, 0])
    }

    @Test("It falls in an outage, and when a bot without exec restarts")
    func outage() throws {
        #expect(try rates(old + [[20, 0, 0, 0], [25, 4, 0, 1]]) == [0, 2, 0, 0])
        #expect(try rates(old + [[20, 4, 0, 1]], isHosted: false) == [0, 2, 0])
    }
}
