/// The living members, in the order of their ids. All members have the same order, and use it to share out work
/// without a word: who probes whom, and who checks a suspicion. Random peers are drawn from here, too.
struct ProbeRing: Hashable, Sendable {
    /// Without this node itself.
    private(set) var members: [NodeID] = []
    /// The result of the last `pick`.
    private(set) var picked: [NodeID] = []

    mutating func insert(_ id: NodeID) {
        members.makeRoom()
        members.insert(id, at: place(of: id))
    }

    mutating func remove(_ id: NodeID) {
        let place = place(of: id)
        if place < members.count, members[place] == id { members.remove(at: place) }
    }

    /// The member that `own` probes in a period; nil when there is none.
    ///
    /// In each period, every member probes the one that stands a certain number of places after it. So every
    /// member is probed exactly once. With random targets (SWIM 4.3), a third of the members would be left out
    /// in each period, and one in a hundred would wait for more than four.
    ///
    /// - Parameter period: the number of the present period, by the wall clock. A node whose clock is wrong
    ///   probes others than expected, which is as good as a random choice.
    func target(of own: NodeID, in period: UInt64) -> NodeID? {
        guard !members.isEmpty else { return nil }
        // The multiples of the golden ratio, modulo 1, reach all distances evenly. And two nodes that disagree
        // about a few members still choose about the same distance.
        let share = period &* 0x9E37_79B9_7F4A_7C15
        let distance = Int(share.multipliedFullWidth(by: UInt64(members.count)).high)
        return members[(place(of: own) + distance) % members.count]
    }

    /// The first member after `own` that is fit. O(n) if none is.
    func successor(of own: NodeID, where isFit: (NodeID) -> Bool) -> NodeID? {
        let start = place(of: own)
        return members[start...].first(where: isFit) ?? members[..<start].first(where: isFit)
    }

    /// Whether `own` is one of the first `count` members after another one.
    func isNear(_ own: NodeID, after member: NodeID, count: Int) -> Bool {
        let between = place(of: own) - place(of: member) - 1
        return (between < 0 ? between + members.count : between) < count
    }

    /// Fills `picked` with up to `count` different random members, never with `excluded`. The number of draws
    /// is limited, so in a small ring it may find fewer than there are.
    mutating func pick(_ count: Int, except excluded: NodeID? = nil, using random: inout SeededGenerator) {
        picked.removeAll(keepingCapacity: true)
        guard !members.isEmpty else { return }
        if members.count <= count + 1 {
            // There are few enough to take all. The random start favours no member.
            let start = random.below(members.count)
            for step in members.indices {
                let id = members[(start + step) % members.count]
                if id != excluded, picked.count < count { picked.append(id) }
            }
            return
        }
        var tries = 4 * count + 8
        while picked.count < count, tries > 0 {
            tries -= 1
            let id = members[random.below(members.count)]
            if id != excluded, !picked.contains(id) { picked.append(id) }
        }
    }

    /// The number of members with a lower id.
    private func place(of id: NodeID) -> Int {
        var (low, high) = (0, members.count)
        while low < high {
            let middle = (low + high) / 2
            if members[middle] < id { low = middle + 1 } else { high = middle }
        }
        return low
    }
}
