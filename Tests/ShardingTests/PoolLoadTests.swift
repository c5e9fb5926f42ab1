import GossipCore
import Testing

@testable import Sharding

@Suite("The load of a pool")
struct PoolLoadTests {
    /// Hosts of 10,000 MiB and two processors, with two clusters each.
    private func load(hosts: Int, memory: Int, processor: Int = 5, delay: UInt64 = 0) -> PoolLoad {
        var (host, report) = (HostLoad(), SessionReport())
        (host.memory, host.usableMemory, host.processor, host.usableProcessor) = (10_000, 10_000, 200, 200)
        (report.cluster, report.load, report.need, report.loopDelay) = (
            1, ClusterLoad(), ClusterNeed(memory: memory, processor: processor), delay
        )
        host.processesMax = 10
        report.load?.isSettled = true
        let nodes = (0..<hosts).map {
            NodeLoad(node: NodeID(high: 1, low: UInt64($0)), hosts: 1, load: host)
        }
        return PoolLoad(
            nodes,
            (0..<2 * hosts).map { shard in
                report.process = UInt32(shard + 1)
                return (shard, nodes[shard / 2].node, report)
            })
    }

    @Test(
        "The wished hosts follow the memory",
        arguments: [
            (1, 3_000, 1), (1, 4_200, 2), (3, 100, 3), (3, 3_000, 3), (3, 3_100, 4), (5, 1_000, 4),
            (5, 1_300, 5),
        ])
    func wishedHosts(hosts: Int, memory: Int, wished: Int) {
        #expect(
            load(hosts: hosts, memory: memory).wishedHosts(shards: 2 * hosts, wishedShards: 2 * hosts)
                == wished)
    }

    @Test("Loops that lag on busy hosts need a host, and on idle ones shards", arguments: [true, false])
    func remedy(isBusy: Bool) {
        let load = load(hosts: 3, memory: 100, processor: isBusy ? 95 : 5, delay: 900_000)
        #expect(
            load.lacksShards != isBusy && load.wishedHosts(shards: 6, wishedShards: 6) == (isBusy ? 4 : 3))
    }

    @Test("A live doubling needs memory for all new processes beside the last old one")
    func doubling() {
        let load = load(hosts: 1, memory: 3_000)
        #expect(load.shortage(growingFrom: 2, to: 4, isLive: true) == nil)
        let tight = self.load(hosts: 1, memory: 3_100)
        #expect(
            tight.shortage(growingFrom: 2, to: 4, isLive: true)?.memory == 1_550
                && tight.shortage(growingFrom: 2, to: 4, isLive: false) == nil)
    }

    @Test("Figures equal their encodings, and a full page fits a row")
    func encodings() {
        var (host, report) = (HostLoad(), SessionReport())
        for field in HostLoad.fields { host[keyPath: field] = HostLoad.figureMax - 1 }
        (report.cluster, report.load, report.hostLoad) = (1, ClusterLoad(), host)
        report.load?.delayMilliseconds = 0
        let beat = HostRequest.beat(SessionID(high: 1, low: 1), report)
        #expect(HostRequest(encoded: beat.encoded) == beat)
        let node = NodeLoad(
            node: NodeID(high: 1, low: 1), hosts: 999, load: host, headroom: -1)
        let (row, time) = (
            ShardRow.loads(page: 1, Array(repeating: node, count: NodeLoad.pageSize)),
            WallTime(milliseconds: 1)
        )
        #expect(
            ShardRow(encoded: row.encoded(at: time), at: time) == row && row.encoded(at: time).count < 800)
    }
}
