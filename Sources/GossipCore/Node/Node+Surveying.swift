/// Finding out quickly that many members have died together (docs/internals/protocol.md, Mass failure). Relays and gossip peers are then
/// mostly dead too, so the ordinary rules would make this node blame itself and slow down.
extension Node {
    private static let surveySize = 32

    /// Probes many members at once, after a probe failed and most of its relays were silent as well.
    mutating func survey(after failed: Probe, into outbox: inout Outbox) {
        guard failed.nacksExpected >= configuration.timing.indirectProbes,
            failed.nacks * 2 < failed.nacksExpected,
            !prober.isSurveying
        else { return }
        ring.pick(Self.surveySize, except: failed.target, using: &random)
        for member in ring.picked { probe(member, for: .survey, into: &outbox) }
    }

    /// Random members to gossip to. If most of them are suspects, others are taken, so that the survivors hear each other.
    mutating func gossipPeers() -> [NodeID] {
        let fanout = configuration.timing.gossipFanout
        ring.pick(fanout, using: &random)
        let suspects = ring.picked.count { id in
            table.find(id).map { table[$0].record.state == .suspect } ?? false
        }
        guard suspects * 2 > fanout else { return ring.picked }
        let alive = table.slots.indices.filter { table[$0].record.state == .alive }.map {
            table[$0].record.id
        }
        return alive.isEmpty ? ring.picked : Array(alive.shuffled(using: &random).prefix(fanout))
    }
}
