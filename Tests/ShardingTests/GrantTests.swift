import GossipCore
import Testing

@testable import Sharding

@Suite("The shards of a cluster share one grant")
struct GrantTests {
    private let request = SessionID(high: 1 << 40 | 21, low: 9 << 32)
    private let node = NodeID(high: 1, low: 2)

    /// A new coordinator finds shards 19 and 20 in two registers.
    private func inherited() -> LeaseTable {
        var leases = LeaseTable(term: 2, reach: 40, inheritedDeadline: .zero + .seconds(70))
        for (block, _) in leases.proposals() {
            var value = SlotBlock(term: 2)
            value.slots[(19 + block) % 20] = ShardSlot(
                session: request.member(block).granted(19 + block, 0, in: 1), instance: 7)
            _ = leases.decided(block, .decided(value.encoded))
        }
        return leases
    }

    @Test("A beat for one shard renews all, and they expire together")
    func oneDeadline() {
        var leases = inherited()
        #expect(leases.grant(of: request)?.shards == [19, 20])
        leases.renew(20, by: SessionReport(), ShardTerms(), at: node, .zero + .seconds(60))
        leases.expire(at: .zero + .seconds(130))
        #expect(leases.held == [19, 20])
        leases.expire(at: .zero + .seconds(131))
        #expect(leases.isFree(19) && leases.isFree(20) && leases.proposals().count == 2)
    }

    @Test("A switch ends the grant only when each shard has told its time")
    func switching() {
        var leases = inherited()
        leases.onSwitch(of: 19, from: 5, until: .zero + .seconds(6))
        leases.expire(at: .zero + .seconds(7))
        #expect(leases.held == [20] && leases[19]?.switchedAt == 5)
        leases.onSwitch(of: 20, from: 8, until: .zero + .seconds(13))
        leases.expire(at: .zero + .seconds(13))
        #expect(leases.isFree(19) && leases.isFree(20))
    }

    @Test("Events count as another's from its first turn, and always if the former holder is unknown")
    func absence() {
        var receivers = Receivers()
        let (other, next) = (SessionID(high: 2 << 40, low: 0), SessionID(high: 3 << 40, low: 0))
        for shard in 0..<2 { receivers.note(request.granted(shard, 0, in: 1), since: nil) }
        for seconds in [4, 9] { receivers.note(other, since: .zero + .seconds(seconds)) }
        for shard in 0..<3 { receivers.note(next.granted(shard, 0, in: 1), since: nil) }
        let offer = ClusterOffer(former: request, shards: [0, 1, 2], of: 3, connected: 3)
        #expect(receivers.absence(of: offer, next, at: .zero + .seconds(10)).ages == [6_000, nil, .max])
    }

    @Test("The largest offer and its answers fit a relayed message")
    func messages() {
        let shards = Array(16_000..<16_032)
        var claim = ClusterClaim(host: .max, size: 32, room: 1)
        (claim.hasAdapter, claim.offer) = (
            true, ClusterOffer(former: request, shards: shards, of: 16_384, connected: 32)
        )
        let absence = Absence(
            ages: [nil, 0] + shards.dropFirst(2).map { _ in .max }, endedAt: HandledEvents.timeMax)
        let answers: [CoordinatorAnswer] = [
            .claimed(
                ClusterGrant(
                    sessions: shards.map { _ in request }, shards: 16_384, promiseMilliseconds: 60_000,
                    absence: absence)),
            .renewed(promise: 0, .step(.finish(absence))),
            .renewed(promise: 1, .step(.yield(to: 32, hasFailed: true))),
        ]
        let question = ShardMessage.question(1, ApplicationID(name: "a"), .claim(request, claim))
        for message in [question] + answers.map({ .answer(1, $0) }) {
            #expect(ShardMessage(encoded: message.encoded) == message)
            #expect(ShardMessage.relayed(node, message.encoded).encoded.count <= Limits.messageBytesMax)
        }
    }
}
