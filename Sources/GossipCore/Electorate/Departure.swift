/// What a node does about its vote before it is stopped on purpose (docs/internals/voting.md, Shrinking).
package enum Departure: Sendable {
    /// It becomes no voter, and keeps a vote that it has.
    case standsAside
    /// It also hands over its vote.
    case handsOver
}

/// Whether the voters can go on without this node.
package enum Dispensability: Sendable {
    /// It is no voter, and no new voter still needs its registers.
    case free
    /// It is a voter, but a majority votes without it.
    case spare
    case needed
}

extension Candidacies {
    /// - Parameter previous: the set before `set`.
    func dispensability(in set: VoterSet, after previous: VoterSet?, _ mesh: MeshView) -> Dispensability {
        let own = mesh.own.id
        guard set.contains(own) || previous?.contains(own) == true else { return .free }
        let others = set.voters.map(\.id).filter { $0 != own && mesh.isHere($0) }
        let voting = others.count { votes($0, in: set, mesh) }
        if !set.contains(own), voting == others.count { return .free }
        return voting >= set.majority ? .spare : .needed
    }
}
