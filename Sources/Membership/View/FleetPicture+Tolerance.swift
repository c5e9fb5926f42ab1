import GossipCore

extension FleetPicture {
    /// How many hosts may fail at once, whichever they are, before the voters lose their majority. Nodes with one IP address
    /// are one host.
    package var hostsThatMayFail: Int {
        guard status.hasMajority else { return 0 }
        let voters = status.voting.voters
        let living = members.filter { $0.record.state == .alive && voters.contains($0.record.id) }
        let votes = Dictionary(grouping: living, by: \.record.gossip.host).values.map(\.count).sorted(by: >)
        return votes.indices.count { votes.dropFirst($0 + 1).reduce(0, +) * 2 > voters.count }
    }
}
