import GossipCore
import TestTraits
import Testing

@testable import Sharding

@Suite("A host's last claim can be older than the end of its program", .slow)
struct StaleClaimTests {
    @Test("A restarted cluster waits for its host, which has fewer shards than it has claimed")
    func restartedCluster() {
        let hosts = [UInt64(1), 2].map { host in
            var claim = ClusterClaim(host: host, size: 1, room: 2)
            claim.load = 2
            return Spare(
                place: BotPlace(node: NodeID(high: 1, low: host), instance: host), abilities: [], claim: claim
            )
        }
        var spares = Spares()
        for host in hosts { spares.onSpare(host, at: .zero) }
        let waits = hosts.map {
            spares.prefersAnother(to: $0, for: .cluster([0], leased: [1: 1, 2: 2]), at: .zero)
        }
        #expect(waits == [false, true])
    }
}
