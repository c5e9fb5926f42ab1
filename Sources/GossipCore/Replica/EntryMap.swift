/// The entries of the replicated map, by key. Their number is limited. The map keeps what it accepted, except
/// obsolete entries, which all nodes remove by the same rules. So two maps that were offered the same
/// entries hold the same, whatever the order (INV-7), while neither is full.
struct EntryMap: Sendable {
    let countMax: Int
    /// By key hash. The order of this dictionary differs from run to run, so nothing may depend on it
    /// (INV-14).
    private var entries: [UInt64: Entry] = [:]
    /// Entries that were refused since the start.
    private(set) var refusals: UInt64 = 0

    init(countMax: Int = Limits.entriesMax) { self.countMax = countMax }

    var count: Int { entries.count }

    func entry(_ key: EntryKey) -> Entry? {
        guard let entry = entries[key.keyHash], entry.key == key else { return nil }
        return entry
    }

    /// O(n), so do not call it for each datagram.
    func contains(where condition: (Entry) -> Bool) -> Bool { entries.values.contains(where: condition) }

    func keys(where condition: (Entry) -> Bool) -> [EntryKey] {
        entries.values.filter(condition).map(\.key).sorted()
    }

    /// Whether exactly this entry stands in the map.
    func holds(_ entry: Entry) -> Bool { entries[entry.key.keyHash] == entry }

    /// The entry whose key has this hash.
    func entry(keyHash: UInt64) -> Entry? { entries[keyHash] }

    /// Merges an entry, and updates the index.
    mutating func merge(_ offered: Entry, index: inout ReconciliationIndex) -> MergeOutcome {
        guard offered.key.bytes.count <= Limits.keyBytesMax,
            offered.payload.count + offered.proof.count <= Limits.entryPayloadBytesMax
        else { return refuse(.oversized) }
        let keyHash = offered.key.keyHash
        let former = entries[keyHash]
        if let former {
            guard former.key == offered.key else { return refuse(.collision) }
            guard offered.wins(over: former) else { return former == offered ? .known : .superseded }
        } else if entries.count >= countMax {
            return refuse(.full)
        }
        entries[keyHash] = offered
        index.set(offered.versionHash(keyHash: keyHash), for: keyHash)
        return former == nil ? .inserted : .replaced
    }

    /// Removes an entry that is no longer useful, from the index too.
    mutating func remove(_ key: EntryKey, index: inout ReconciliationIndex) {
        guard entry(key) != nil else { return }
        entries[key.keyHash] = nil
        index.set(nil, for: key.keyHash)
    }

    /// All entries of a space, ordered by key. O(n log n), so do not call it for each datagram.
    func entries(in space: Keyspace) -> [Entry] {
        entries.values.filter { $0.key.space == space }.sorted { $0.key < $1.key }
    }

    /// How many signed entries each node has written. O(n).
    var countsByWriter: [NodeID: Int] {
        entries.values.reduce(into: [:]) { counts, entry in
            if entry.key.space.isSigned { counts[entry.stamp.writer, default: 0] += 1 }
        }
    }

    private mutating func refuse(_ refusal: MergeOutcome.Refusal) -> MergeOutcome {
        refusals += 1
        return .refused(refusal)
    }
}
