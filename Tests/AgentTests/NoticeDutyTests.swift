import Membership
import Testing

@testable import GossipCore
@testable import Operations
@testable import member_agent

@Suite("Which node reports a change")
struct NoticeDutyTests {
    private static let timing = Timing.lan
    /// Five probe periods, 2 s of gathering, and half a second between two comparisons.
    private static let margin = 7.5

    private func node(_ number: UInt64) -> NodeID { NodeID(high: 0, low: number) }

    private func member(_ number: UInt64, _ state: MemberState) -> MemberRecord {
        var record = Sample.member(number)
        record.id = node(number)
        record.state = state
        return record
    }

    private func notice(_ number: Int) -> Notice { Sample.notice(number) }

    private func at(_ seconds: Double) -> Instant { .zero + .seconds(100 + seconds) }

    /// Makes node 2 the notifier, and waits until it has settled.
    private func settled(_ duty: inout NoticeDuty<Notice>, _ members: [MemberRecord], from seconds: Double)
        -> [Notice]
    {
        #expect(duty.look([], isNotifier: true, members: members, at: at(seconds)).isEmpty)
        #expect(duty.look([], isNotifier: true, members: members, at: at(seconds + 4.9)).isEmpty)
        return duty.look([], isNotifier: true, members: members, at: at(seconds + 5))
    }

    @Test("Only the notifier reports, and it does so at once")
    func ordinary() {
        var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        #expect(duty.look([notice(1)], isNotifier: false, members: [member(1, .alive)], at: at(0)).isEmpty)
        var alone = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        #expect(settled(&alone, [], from: 0).isEmpty)
        #expect(alone.look([notice(1)], isNotifier: true, members: [], at: at(6)) == [notice(1)])
        #expect(
            alone.look([notice(2)], isNotifier: true, members: [member(3, .alive)], at: at(7)) == [notice(2)])
    }

    @Test("A new node waits until it knows the other notifiers, then reports the changes since its start")
    func start() {
        var second = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        #expect(second.look([notice(1)], isNotifier: true, members: [], at: at(0)).isEmpty)
        #expect(second.look([notice(2)], isNotifier: false, members: [member(1, .alive)], at: at(2)).isEmpty)
        #expect(second.look([], isNotifier: false, members: [member(1, .alive)], at: at(9)).isEmpty)
        var first = NoticeDuty<Notice>(own: node(1), timing: Self.timing)
        #expect(first.look([notice(1)], isNotifier: true, members: [], at: at(0)).isEmpty)
        #expect(first.look([notice(2)], isNotifier: true, members: [], at: at(2)).isEmpty)
        #expect(
            first.look([notice(3)], isNotifier: true, members: [], at: at(5)) == [
                notice(1), notice(2), notice(3),
            ])
    }

    @Test("After the notifier's death, the next one reports the changes since shortly before the suspicion")
    func death() {
        var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        let alive = [member(1, .alive), member(3, .alive)]
        #expect(duty.look([notice(1)], isNotifier: false, members: alive, at: at(0)).isEmpty)
        #expect(duty.look([notice(2)], isNotifier: false, members: alive, at: at(10 - Self.margin)).isEmpty)
        #expect(duty.look([notice(3)], isNotifier: false, members: [member(1, .suspect)], at: at(10)).isEmpty)
        #expect(duty.look([notice(4)], isNotifier: false, members: [member(1, .suspect)], at: at(14)).isEmpty)
        #expect(duty.look([notice(5)], isNotifier: true, members: [member(1, .dead)], at: at(18)).isEmpty)
        #expect(
            settled(&duty, [member(1, .dead)], from: 18) == [notice(2), notice(3), notice(4), notice(5)])
        #expect(duty.look([], isNotifier: true, members: [member(1, .dead)], at: at(24)).isEmpty)
    }

    @Test("A suspicion that was refuted does not count for a later death")
    func refuted() {
        var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        _ = duty.look([notice(1)], isNotifier: false, members: [member(1, .suspect)], at: at(0))
        _ = duty.look([], isNotifier: false, members: [member(1, .alive)], at: at(2))
        _ = duty.look([], isNotifier: false, members: [member(1, .suspect)], at: at(15))
        #expect(settled(&duty, [member(1, .dead)], from: 20).isEmpty)
    }

    @Test("For a death without a known suspicion, the longest one is assumed")
    func sudden() {
        var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        _ = duty.look([notice(1)], isNotifier: false, members: [member(1, .alive)], at: at(0))
        _ = duty.look([notice(2)], isNotifier: false, members: [member(1, .alive)], at: at(1))
        #expect(settled(&duty, [member(1, .dead)], from: 12 + Self.margin + 1) == [notice(2)])
    }

    @Test("After the notifier has left, the next one reports only the changes during the goodbye")
    func leaving() {
        var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        _ = duty.look([notice(1)], isNotifier: false, members: [member(1, .alive)], at: at(0))
        _ = duty.look([notice(2)], isNotifier: false, members: [member(1, .alive)], at: at(2))
        #expect(settled(&duty, [member(1, .left)], from: 4) == [notice(2)])
    }

    @Test("Members that were already dead do not affect a hand-over")
    func others() {
        var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        _ = duty.look(
            [notice(1)], isNotifier: false, members: [member(1, .dead)], at: at(0))
        // The former notifier has no webhook any more.
        #expect(settled(&duty, [member(1, .dead)], from: 1).isEmpty)
    }

    @Test("A notifier that was replaced and comes back does not repeat its own reports")
    func back() {
        var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
        #expect(settled(&duty, [], from: 0).isEmpty)
        #expect(duty.look([notice(1)], isNotifier: true, members: [], at: at(6)) == [notice(1)])
        _ = duty.look([notice(2)], isNotifier: false, members: [member(1, .alive)], at: at(7))
        _ = duty.look([], isNotifier: false, members: [member(1, .suspect)], at: at(8))
        #expect(settled(&duty, [member(1, .dead)], from: 12) == [notice(2)])
    }

    @Test(
        "The death of the notifier and the hand-over may come in two pictures, in either order")
    func apart() {
        for isFirst in [true, false] {
            var duty = NoticeDuty<Notice>(own: node(2), timing: Self.timing)
            _ = duty.look([notice(1)], isNotifier: false, members: [member(1, .suspect)], at: at(0))
            _ = duty.look(
                [notice(2)], isNotifier: isFirst, members: isFirst ? [member(1, .suspect)] : [], at: at(6))
            _ = duty.look([], isNotifier: true, members: [], at: at(7))
            #expect(duty.look([], isNotifier: true, members: [], at: at(12)) == [notice(1), notice(2)])
        }
    }

    @Test(
        "Changes that others report are kept for the longest suspicion, up to a limit",
        arguments: [true, false])
    func memory(isLong: Bool) {
        let timing = isLong ? Timing.wan : .lan
        let settle = isLong ? 13.0 : 5
        var duty = NoticeDuty<Notice>(own: node(2), timing: timing)
        _ = duty.look([notice(1)], isNotifier: false, members: [member(1, .suspect)], at: at(0))
        let end = timing.suspicionMax.seconds
        _ = duty.look([], isNotifier: true, members: [member(1, .dead)], at: at(end))
        #expect(
            duty.look([], isNotifier: true, members: [member(1, .dead)], at: at(end + settle)) == [notice(1)])
        var full = NoticeDuty<Notice>(own: node(2), timing: timing)
        for shard in 0..<5 {
            let burst = (0..<1_000).map { notice(shard * 1_000 + $0) }
            _ = full.look(burst, isNotifier: false, members: [member(1, .suspect)], at: at(Double(shard)))
        }
        _ = full.look([], isNotifier: true, members: [member(1, .dead)], at: at(6))
        let told = full.look([], isNotifier: true, members: [member(1, .dead)], at: at(6 + settle))
        #expect(told.count == NoticeDuty<Notice>.recentMax && told.last == notice(4_999))
    }
}
