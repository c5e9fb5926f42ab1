/// Removing entries that are no longer needed (docs/reference/limits.md). A node also refuses them from peers, so they do not come back.
/// The rule follows from the map itself, so all nodes end up with the same one.
extension Node {
    package typealias Obsolescence = @Sendable (Entry) -> Bool

    /// Sets the domain's rule, and applies it. O(n). Before the first call nothing is removed, as in older releases.
    package mutating func prune(by rule: @escaping Obsolescence, into outbox: inout Outbox) {
        obsolescence = rule
        for key in replica.keys(where: isObsolete) { remove(key, into: &outbox) }
    }

    /// Sets the rule only for entries from peers. The domain removes held ones itself.
    package mutating func refuse(by rule: @escaping Obsolescence) { obsolescence = rule }

    /// Makes later writes win against entries that the map no longer holds.
    package mutating func stampWrites(above ticks: UInt64) { replica.raiseClock(to: ticks) }

    func isObsolete(_ entry: Entry) -> Bool {
        guard let obsolescence else { return false }
        guard entry.key.space == Admission.space else { return obsolescence(entry) }
        // A node keeps its own admission, and brings it back when it returns.
        return (try? NodeID(decoding: entry.key.bytes)).map { member($0) == nil } ?? false
    }

    /// A member was forgotten or dropped.
    mutating func removeEntries(of member: NodeID, into outbox: inout Outbox) {
        replica.remove(.notice(of: member))
        if obsolescence != nil { remove(Admission.entryKey(member), into: &outbox) }
    }

    /// Removes an entry from this map and disk. Peers send it again unless the rule refuses it.
    package mutating func remove(_ key: EntryKey, into outbox: inout Outbox) {
        guard replica.entry(key) != nil else { return }
        replica.remove(key)
        if key.space == Admission.space, let node = try? NodeID(decoding: key.bytes) {
            electorate.removeAdmission(of: node)
        }
        outbox.persist.append(PersistRequest(change: .removeEntry(key), token: nil))
        outbox.events.append(.entryRemoved(key))
    }

    /// How much of each bounded table is taken.
    package var usage: (entries: Int, members: Int, registers: Int) {
        (replica.entryCount, table.count, electorate.registerCount)
    }
}
