/// Notices a peer that answers at an address of `--join`, but not at the one that it advertises. That is a node behind NAT
/// without `--advertise`. It cannot notice this itself (`Reachability`), because the dials of its peers do arrive.
struct SeedWatch: Sendable {
    private struct Seed {
        var address: Address
        var peer: NodeID
        var answeredAt: Instant
        var hasMissedProbe = false
        /// How often it answered here after it had missed a probe.
        var returns = 0
    }

    /// The seeds that have not answered at their advertised addresses since they answered a dial.
    private var seeds: [Seed] = []
    private let memory: Instant.Span

    /// A restart explains one return.
    private static let returnsMin = 2

    /// Seeds are dialled in every tenth period, and a dial may be lost.
    init(dialPeriod: Instant.Span) { memory = dialPeriod * 30 }

    /// A peer answered the dial of a seed's address.
    mutating func onDialAck(from peer: NodeID, at address: Address, now: Instant) {
        let former = seeds.first { $0.address == address && $0.peer == peer }
        seeds.removeAll { $0.address == address || now - $0.answeredAt > memory }
        guard seeds.count < Limits.seedsMax else { return }
        let returns = former.map { $0.returns + ($0.hasMissedProbe ? 1 : 0) } ?? 0
        seeds.append(Seed(address: address, peer: peer, answeredAt: now, returns: returns))
    }

    /// A peer answered at its advertised address.
    mutating func onAck(from peer: NodeID) { seeds.removeAll { $0.peer == peer } }

    /// A peer did not answer at its advertised address.
    mutating func onMissedProbe(of peer: NodeID) {
        for index in seeds.indices where seeds[index].peer == peer { seeds[index].hasMissedProbe = true }
    }

    /// The peers that answer only at the address of a seed, with that address.
    func hiddenPeers(at now: Instant) -> [NodeID: Address] {
        let hidden = seeds.filter { $0.returns >= Self.returnsMin && now - $0.answeredAt <= memory }
        return Dictionary(hidden.map { ($0.peer, $0.address) }, uniquingKeysWith: min)
    }
}
