import GossipCore
import Testing

@testable import Sharding

@Suite("A pool's table at a node whose clock differs from the coordinator's")
struct ShardRowTests {
    @Test("Times have the same distance from the present as at the coordinator")
    func clocks() throws {
        let heardAt = Instant.zero + .seconds(96)
        let now = heardAt + .seconds(4)
        let coordinators = WallTime(milliseconds: 1_790_000_000_000)
        let own = WallTime(milliseconds: coordinators.milliseconds + 600_000)
        let session = SessionID(high: 1 << 40, low: 3)
        var grant = Grant(
            of: session, to: .init(instance: 0, cluster: 0, node: NodeID(high: 1, low: 2)), isShort: false,
            isTold: true,
            until: now + .seconds(60))
        grant.outlast(now + .seconds(70))
        let lease = Lease(grant: grant, seat: Seat(session: session, stage: .written, heardAt: heardAt))
        let row = ShardRow.held(ShardHolding(lease, at: Moment(now: now, wall: coordinators)))
        guard case .held(let holding) = ShardRow(encoded: row.encoded(at: coordinators), at: own) else {
            throw Unreadable()
        }
        #expect(holding.heardAt.milliseconds == own.milliseconds - 4_000)
        #expect(holding.endsAt.milliseconds == own.milliseconds + 60_000)
        #expect(holding.freeAt.milliseconds == own.milliseconds + 70_000)

        let idle = ShardRow.pool(PoolSummary(size: nil, term: 1, idleSince: coordinators))
        let read = ShardRow(encoded: idle.encoded(at: coordinators), at: own)
        #expect(read == .pool(PoolSummary(size: nil, term: 1, idleSince: own)))
    }

    private struct Unreadable: Error {}
}
