import Testing

@testable import GossipCore
@testable import Sharding

@Suite("The right to act follows the speed of the voters")
struct ElectionTests {
    private func conditions(seconds: Int, mayExtend: Bool = true) -> PoolConditions {
        var conditions = PoolConditions()
        (conditions.decisionTime, conditions.mayExtendRegisters) = (.seconds(seconds), mayExtend)
        return conditions
    }

    @Test(
        "Nobody takes over while the coordinator may act, even if it never hears of a shorter renewal",
        arguments: [(false, true, 17), (true, true, 6), (false, false, 5)])
    func exclusive(shortens: Bool, mayExtend: Bool, takeoverSecond: Int) throws {
        var first = Election(own: NodeID(high: 0, low: 1), boot: 1)
        var second = Election(own: NodeID(high: 0, low: 2), boot: 2)
        first.adapt(to: conditions(seconds: 4, mayExtend: mayExtend), ShardTerms())
        var register = first.takeOver(rank: 0, hold: 70_000, at: .zero) { _ in }?.applied(to: nil)
        _ = first.decided(.decided(register), at: .zero)
        #expect(first.mayAct(at: .zero + .seconds(15)) == mayExtend)
        var now = Instant.zero
        if shortens {
            now = now + .seconds(1)
            first.adapt(to: conditions(seconds: 0), ShardTerms())
            register = first.renew(isUrgent: true, at: now) { _ in }?.applied(to: register)
        }
        second.see(register, at: now)
        while second.takeOver(rank: 0, hold: 70_000, at: now, { _ in }) == nil {
            now = now + .milliseconds(100)
        }
        #expect(!first.mayAct(at: now))
        #expect(Int((now - .zero).seconds) == takeoverSecond)
    }

    @Test(
        "After a cut, a coordinator that was seen at work gets a second to renew",
        arguments: [(true, false), (true, true), (false, false)])
    func afterCut(wasSeenAtWork: Bool, renews: Bool) throws {
        func at(_ milliseconds: Int) -> Instant { .zero + .milliseconds(milliseconds) }
        var first = Election(own: NodeID(high: 0, low: 1), boot: 1)
        var second = Election(own: NodeID(high: 0, low: 2), boot: 2)
        var register = first.takeOver(rank: 0, hold: 70_000, at: .zero) { _ in }?.applied(to: nil)
        _ = first.decided(.decided(register), at: .zero)
        if wasSeenAtWork { second.see(register, at: .zero) }
        register = first.renew(isUrgent: true, at: .zero) { _ in }?.applied(to: register)
        _ = first.decided(.decided(register), at: .zero)
        second.see(register, at: .zero)
        func ask(_ milliseconds: Int) -> RegisterChange? {
            second.takeOver(rank: 0, hold: 70_000, at: at(milliseconds)) { _ in }
        }
        #expect(ask(5_000)?.applied(to: register) != nil)
        _ = second.decided(.unknown, at: at(6_000))
        let next = try #require(ask(20_000))
        #expect((next.applied(to: register) == nil) == wasSeenAtWork)
        guard wasSeenAtWork else { return }
        _ = second.decided(.decided(register), at: at(20_000))
        #expect(ask(20_900) == nil)
        if renews {
            register = first.renew(isUrgent: false, at: at(20_900)) { _ in }?.applied(to: register)
            second.see(register, at: at(20_900))
        }
        #expect((ask(21_000)?.applied(to: register) == nil) == renews)
    }

    @Test(
        "A voter that never heard of its own election asks again at once, and still honours its predecessor")
    func lostOutcome() throws {
        var first = Election(own: NodeID(high: 0, low: 1), boot: 1)
        var second = Election(own: NodeID(high: 0, low: 2), boot: 2)
        var register = first.takeOver(rank: 0, hold: 70_000, at: .zero) { _ in }?.applied(to: nil)
        second.see(register, at: .zero)
        for seconds in [5, 6, 7] {
            let now = Instant.zero + .seconds(seconds)
            let change = second.takeOver(rank: 0, hold: 1_000, at: now) { _ in }
            register = try #require(change?.applied(to: register))
            second.see(register, at: now)
            if seconds < 7 { _ = second.decided(.unknown, at: now) }
            #expect(!second.mayAct(at: now))
        }
        let now = Instant.zero + .seconds(7)
        guard case .elected(_, _, let former?) = second.decided(.decided(register), at: now) else {
            Issue.record("it is not elected")
            return
        }
        #expect(second.mayAct(at: now))
        #expect(former.hold == 70_000 && former.answeredUntil >= .zero + .seconds(4))
    }
}
