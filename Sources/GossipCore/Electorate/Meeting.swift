/// A meeting with other meshes, from the first foreign member until the last one is gone or came over. It
/// collects what members say about their meshes, and judges which mesh gives way (docs/internals/voting.md, Quarrels).
struct Meeting: Sendable {
    /// What follows for this node.
    enum Verdict: Equatable {
        /// Go over to the mesh with these first voters.
        case goOver(VoterSet)
        /// Stay. With `isYielding` this node gives out no shards meanwhile. If both meshes are in use, `yielding`
        /// is the mesh that gives out none.
        case stay(isYielding: Bool, yielding: Lineage?)

        static let alone = Verdict.stay(isYielding: false, yielding: nil)
    }

    private struct Answerer {
        var askedAt: Instant
        var affiliation: Affiliation?
    }

    /// A mesh as far as its members told this node.
    private struct Mesh {
        var founding: VoterSet
        var members = 0
        var epoch = Epoch(0)
        var isInUse = false
        var hasMajority = false

        mutating func add(_ affiliation: Affiliation) {
            members += 1
            epoch = max(epoch, affiliation.epoch)
            isInUse = isInUse || affiliation.isInUse
            hasMajority = hasMajority || affiliation.hasMajority
        }

        /// Whether this mesh joins the other one if it is not in use itself. `isInUse` never turns
        /// false again, and epochs never fall. So late news cannot make two meshes join each other.
        func joins(_ other: Mesh) -> Bool {
            (isInUse ? 1 : 0, epoch, other.founding.lineage)
                < (other.isInUse ? 1 : 0, other.epoch, founding.lineage)
        }

        /// Whether this mesh gives out no shards while both are in use.
        func yields(to other: Mesh) -> Bool {
            other.isInUse && other.hasMajority
                && (members, other.founding.lineage) < (other.members, founding.lineage)
        }
    }

    private var answerers: [NodeID: Answerer] = [:]
    /// Before this time, too few members have answered.
    private let judgesFrom: Instant
    /// The position of the member that is asked next.
    private var next = 0

    /// How many members are asked at a time.
    private static let callsAtOnce = 8
    /// A member is asked again after this time, or at once if it seems to have changed its mesh.
    private static let freshness = Instant.Span.seconds(10)

    init(judgesFrom: Instant) { self.judgesFrom = judgesFrom }

    /// The members to ask now. All take their turn.
    /// - Parameter own: this node's lineage.
    mutating func membersToAsk(_ mesh: MeshView, _ foreigners: Foreigners, own: Lineage) -> [Address] {
        var addresses: [Address] = []
        for _ in 0..<mesh.members.count where addresses.count < Self.callsAtOnce {
            next = (next + 1) % mesh.members.count
            let record = mesh.members[next].record
            guard record.state.isLiving else { continue }
            if let known = answerers[record.id], mesh.now - known.askedAt < Self.freshness,
                known.affiliation?.lineage == foreigners.lineage(of: record.id) ?? own
            {
                continue
            }
            answerers[record.id, default: Answerer(askedAt: mesh.now)].askedAt = mesh.now
            addresses.append(record.gossip)
        }
        return addresses
    }

    /// Takes the answer of a member that was asked.
    mutating func take(_ affiliation: Affiliation, of member: NodeID) {
        answerers[member]?.affiliation = affiliation
    }

    /// - Parameters:
    ///   - own: what this node says.
    ///   - set: the newest voters that it knows.
    ///   - mayLead: whether this node votes, so that it may leave a mesh that is not in use before others do.
    func verdict(_ own: Affiliation, _ set: VoterSet, mayLead: Bool, _ mesh: MeshView) -> Verdict {
        // Only a voter knows that its mesh is not in use. It gives out no shards before the verdict, so that this
        // stays true.
        guard mesh.now >= judgesFrom else { return .stay(isYielding: mayLead && !own.isInUse, yielding: nil) }
        var ours = Mesh(founding: own.founding)
        ours.add(own)
        var others: [Lineage: Mesh] = [:]
        for (member, answerer) in answerers where mesh.isHere(member) {
            guard let affiliation = answerer.affiliation else { continue }
            if affiliation.lineage == own.lineage {
                ours.add(affiliation)
            } else {
                others[affiliation.lineage, default: Mesh(founding: affiliation.founding)].add(affiliation)
            }
        }
        // A node that is behind does not know who votes now.
        if ours.epoch <= set.epoch, let chosen = choiceOfVoters(set, besides: mesh.own.id) {
            return .goOver(chosen)
        }
        let best = others.values.filter(\.hasMajority).max { $0.joins($1) }
        if mayLead, !ours.isInUse, let best, ours.joins(best) { return .goOver(best.founding) }
        if others.values.contains(where: { ours.yields(to: $0) }) {
            return .stay(isYielding: true, yielding: own.lineage)
        }
        let rival = others.values.filter { $0.isInUse && $0.yields(to: ours) }.map(\.founding.lineage).min()
        return .stay(isYielding: false, yielding: rival)
    }

    /// The mesh to which a majority of the voters has gone over; nil if there is none.
    private func choiceOfVoters(_ set: VoterSet, besides own: NodeID) -> VoterSet? {
        var counts: [Lineage: Int] = [:]
        for voter in set.voters where voter.id != own {
            guard let affiliation = answerers[voter.id]?.affiliation, affiliation.lineage != set.lineage
            else { continue }
            counts[affiliation.lineage, default: 0] += 1
            if counts[affiliation.lineage] == set.majority { return affiliation.founding }
        }
        return nil
    }
}
