import GossipCore
import Testing

@testable import Sharding

@Suite("Room for the clusters of an exec that leaves")
struct HandoverRoomTests {
    @Test(
        "A host that has used its last room counts until its next claim is due, if its room can grow",
        arguments: [true, false])
    func betweenClaims(isElastic: Bool) {
        var (spares, claim) = (Spares(), ClusterClaim(host: 1 << 30, size: 1, room: 1))
        claim.abilities = isElastic ? [.succeed, .multiply] : .succeed
        let host = Spare(
            place: BotPlace(node: NodeID(high: 1, low: 1), instance: claim.host), abilities: claim.abilities,
            claim: claim)
        let now = Instant.zero + .seconds(100)
        spares.onSpare(host, at: now)
        #expect(
            spares.hasRoom(besides: 7, fit: { _ in .easy }, at: now)
                && !spares.hasRoom(besides: claim.host, fit: { _ in .easy }, at: now))
        spares.onClaimServed(host, at: now)
        #expect(spares.hasRoom(besides: 7, fit: { _ in .easy }, at: now) == isElastic)
        #expect(!spares.hasRoom(besides: 7, fit: { _ in .easy }, at: now + .seconds(2)))
    }
}
