import Testing

@testable import GossipCore
@testable import Sharding

@Suite("The only voter after its restart")
struct OnlyVoterTests {
    private let own = NodeID(high: 0, low: 1)
    private let start = Instant.zero + .seconds(100)

    @Test(
        "It takes over at once only from its own former run, and only if no other node votes",
        arguments: [(1, true, true), (2, true, false), (1, false, false)])
    func takeover(former: UInt64, isAlone: Bool, isAtOnce: Bool) {
        var (election, conditions) = (Election(own: own, boot: 2), PoolConditions())
        conditions.onlyVoter = isAlone ? own : nil
        election.adapt(to: conditions, ShardTerms())
        election.see(
            PoolRecord(coordinator: NodeID(high: 0, low: former), boot: 1, hold: 70_000).encoded, at: start)
        #expect((election.takeOver(rank: 0, hold: 70_000, at: start) { _ in } != nil) == isAtOnce)
    }

    enum Survivor: CaseIterable { case none, unheard, renewed, keeper }

    @Test(
        "Its first turn waits for a host that is not heard yet, or may have given turns",
        arguments: Survivor.allCases)
    func firstTurn(survivor: Survivor) {
        var record = PoolRecord(coordinator: own, boot: 2, hold: 70_000)
        (record.term, record.reach, record.size) = (2, 1, PoolSize(shards: 1, buckets: 1, source: .setting))
        let former = Election.Predecessors(
            answeredUntil: start, hold: 70_000, turnsEnd: start, wasResting: true)
        var coordinator = PoolCoordinator(
            record, askedAt: start, after: former, terms: ShardTerms(), at: start)
        let session = SessionID(high: 1 << 20, low: 1 << 40).granted(0, 0, in: 1)
        var slots = SlotBlock(term: 1)
        if survivor != .none { slots.slots[0] = ShardSlot(session: session, instance: 1 << 30, cluster: 1) }
        for (block, change) in coordinator.slotProposals() {
            coordinator.decided(block, .decided(change.applied(to: slots.encoded)))
        }
        if survivor == .renewed || survivor == .keeper {
            var report = SessionReport()
            (report.cluster, report.isKept) = (1, survivor == .keeper)
            #expect(coordinator.beat(session, report, at: own, start) != nil)
        }
        coordinator.openTurnsEarly(at: start)
        let wait = coordinator.pacer.opening(of: 0, at: start) - start
        #expect(wait == (survivor == .none || survivor == .renewed ? .zero : IdentifyPacer.window))
    }
}
