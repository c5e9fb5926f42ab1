/// The part of the node that the domain reads.
extension Node {
    /// All members except forgotten ones, ordered by id. They include this node. O(n log n).
    package var members: [Member] {
        // Positions are cheaper to sort than members.
        var order: [(id: NodeID, position: Int?)] = [(own.id, nil)]
        for position in table.slots.indices where table[position].record.state != .forgotten {
            order.append((table[position].record.id, position))
        }
        order.sort { $0.id < $1.id }
        return order.map { $0.position.map { table[$0].member } ?? ownMember }
    }

    /// This node or another member; nil if it is unknown or forgotten.
    package func member(_ id: NodeID) -> Member? {
        if id == own.id { return ownMember }
        guard let position = table.find(id), table[position].record.state != .forgotten else { return nil }
        return table[position].member
    }

    /// The name of a member, even of a forgotten one.
    package func name(of id: NodeID) -> String? { view.record(of: id)?.name }

    /// Whether this node has a record of a member, even of a forgotten one.
    package func holds(_ id: NodeID) -> Bool { id == own.id || table.find(id) != nil }

    /// Whether no other member is alive or suspect.
    package var isAlone: Bool { table.livingCount == 0 }

    /// Whether this node found no difference between its map and a peer's, or knows of no peer to ask. It is
    /// false at first after a start with seeds or known members, and while all others are out of reach.
    package var isSynchronised: Bool { catchUp.isSynchronised }

    /// Whether this node was synchronised earlier in this run. It stays true when all others are lost.
    package var wasSynchronised: Bool { catchUp.wasSynchronised }

    /// The counters of this run.
    package var traffic: Traffic { link.traffic }

    /// A node that sent datagrams with another group key in the last minute.
    package var stranger: Address? {
        link.stranger.flatMap { now - $0.at < Link.strangerSpan ? $0.address : nil }
    }

    /// The time by most clocks of the mesh. Records that expire after days use it, so one wrong clock removes none.
    package var commonTime: WallTime { meshTime.reading(at: now, own: wall) }

    /// The clocks that differ from those of most nodes, and by how many minutes they are ahead.
    package var wrongClocks: [(node: NodeID, minutesAhead: Int)] {
        meshTime.wrongClocks(own: own.id, wall, at: now)
    }

    /// Whether news waits to be gossiped.
    package var hasNews: Bool { !updates.isEmpty || !handOn.isEmpty }

    /// When a peer last had the same map as this node.
    package var matchedAt: Instant? { catchUp.matchedAt }

    private var ownMember: Member {
        Member(
            record: own, since: startedAt, sinceWall: startedAtWall ?? WallTime(milliseconds: 0),
            roundTrip: nil)
    }

    // MARK: The map

    /// The entry with this key; nil if the map has none.
    package func entry(_ key: EntryKey) -> Entry? { replica.entry(key) }

    /// All entries of a space, ordered by key. O(n log n).
    package func entries(in space: Keyspace) -> [Entry] { replica.entries(in: space) }

    /// The fingerprint of the map, including members. Two nodes with equal fingerprints hold the same map.
    package var fingerprint: UInt64 { replica.fingerprint }

    /// How many entries and members the map has.
    package var entryCount: Int { replica.index.count }

    // MARK: The voters

    /// The state of the voters, as far as this node knows. `Event.votersChanged` follows each change.
    package var voting: VotingStatus { electorate.status }

    /// How long the voters take for a decision at present, as far as this node has measured it.
    package var decisionTime: Instant.Span { electorate.decisionTime(at: now) }

    /// Attests entries with this node's key; nil before the node knows voters.
    package var attestor: Attestor? { electorate.attestor }

    /// Whether a present or former voter of this node's lineage attested an entry. A node without a key to
    /// vote with accepts every entry.
    package func isAttested(_ key: EntryKey, _ payload: [UInt8]) -> Bool {
        electorate.isAttested(key, payload, replica)
    }

    /// This voter's own copy of a register. It may be old, and its value may never have been decided. Unlike
    /// a decided read, it disturbs no proposal.
    package func copy(of key: RegisterKey) -> [UInt8]? { electorate.copy(of: key) }

    /// Whether this voter holds a register in one of these spaces.
    package func holdsRegisters(in spaces: ClosedRange<UInt8>) -> Bool {
        electorate.holdsRegisters(in: spaces)
    }
}
