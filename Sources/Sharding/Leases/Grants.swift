import GossipCore

/// The grants of a pool, by shard and by id. A shard is in at most one grant, and a grant goes with its last shard.
struct Grants: Sendable {
    private var all: [Grant] = []
    /// By shard, with the index in `all`.
    private var seats: [(seat: Seat, grant: Int)?] = []
    private var indexes: [SessionID: Int] = [:]

    var reach: Int { seats.count }

    subscript(shard: Int) -> Lease? {
        shard < reach ? seats[shard].map { Lease(grant: all[$0.grant], seat: $0.seat) } : nil
    }

    subscript(of session: SessionID) -> Grant? { indexes[session.grant].map { all[$0] } }

    func phase(of shard: Int) -> Lease.Phase? {
        shard < reach ? seats[shard].map { Lease.Phase(all[$0.grant].phase, $0.seat.stage) } : nil
    }

    mutating func grow(by count: Int) { seats += Array(repeating: nil, count: count) }

    mutating func updateSeat(_ shard: Int, _ change: (inout Seat) -> Void) {
        guard var entry = seats[shard].take() else { return }
        change(&entry.seat)
        seats[shard] = entry
    }

    mutating func updateGrant(on shard: Int, _ change: (inout Grant) -> Void) {
        if let index = seats[shard]?.grant { change(&all[index]) }
    }

    /// - Parameter grant: counts only with its deadline if it has other shards already.
    mutating func add(_ seat: Seat, to grant: Grant) {
        let (shard, index) = (seat.session.shard, indexes[grant.id] ?? all.count)
        precondition(seats[shard] == nil, "INV-3: a shard is in two grants")
        precondition(seat.session.grant == grant.id && grant.shards.isEmpty)
        if index == all.count { all.append(grant) }
        all[index].shards = (all[index].shards + [shard]).sorted()
        all[index].outlast(grant.deadline)
        (seats[shard], indexes[grant.id]) = ((seat, index), index)
    }

    mutating func remove(_ shard: Int) {
        guard let index = seats[shard].take()?.grant else { return }
        all[index].shards.removeAll { $0 == shard }
        guard all[index].shards.isEmpty else { return }
        all.swapAt(index, all.count - 1)
        indexes[all[index].id] = index
        for moved in all[index].shards { seats[moved]?.grant = index }
        indexes[all.removeLast().id] = nil
        precondition(indexes.count == all.count)
    }
}
