/// The replicated map at one node: its entries, and the index by which two nodes find how their maps differ
/// (docs/internals/protocol.md, Reconciliation). The index also has the versions of the members.
struct Replica: Sendable {
    private var map = EntryMap()
    /// Peers hear only of what is in here.
    private(set) var index = ReconciliationIndex()
    private var clock: HybridClock
    /// Entries that are not on this node's disk yet. Peers must not see what a crash could take back
    /// (INV-15).
    private var unpersisted: [PersistToken: EntryKey] = [:]
    /// Stamps from the store. The clock takes them when it knows the wall time.
    private var restoredStamps: [Stamp] = []
    /// Of this node; nil in some tests.
    private let signingKey: SigningKey?

    init(writer: NodeID, signingKey: SigningKey?) {
        clock = HybridClock(writer: writer)
        self.signingKey = signingKey
    }

    /// Two nodes with equal fingerprints hold the same map, members included.
    var fingerprint: UInt64 { index.fingerprint }

    func entry(_ key: EntryKey) -> Entry? { map.entry(key) }

    /// All entries of a space, ordered by key. O(n log n).
    func entries(in space: Keyspace) -> [Entry] { map.entries(in: space) }

    /// Whether the map has a decision of voters, such as a number, or that the mesh is closed.
    var hasDecision: Bool { map.contains { $0.key.space.isAttested && $0.key.space != .levels } }

    var entryCount: Int { map.count }

    /// In order. O(n).
    func keys(where condition: (Entry) -> Bool) -> [EntryKey] { map.keys(where: condition) }

    /// Whether half of the map is taken.
    var isHalfFull: Bool { map.count >= map.countMax / 2 }

    /// How many signed entries each node has written. O(n).
    var countsByWriter: [NodeID: Int] { map.countsByWriter }

    /// Whether exactly this entry stands in the map.
    func holds(_ entry: Entry) -> Bool { map.holds(entry) }

    /// The entry whose key has this hash; nil if peers may not hear of it yet.
    func publishedEntry(keyHash: UInt64) -> Entry? {
        guard let entry = map.entry(keyHash: keyHash),
            index.version(of: keyHash) == entry.versionHash(keyHash: keyHash)
        else { return nil }
        return entry
    }

    // MARK: Entries

    /// Takes an entry from the store.
    mutating func restore(_ entry: Entry) { _ = map.merge(entry, index: &index) }

    /// Notes the stamps of all entries that were in the store.
    mutating func restoreClock(_ stamps: [Stamp]) { restoredStamps = stamps }

    /// Takes the wall time of the first input, and starts the clock.
    mutating func start(at wall: WallTime) {
        for stamp in restoredStamps { clock.observe(stamp, wall: wall) }
        restoredStamps = []
    }

    mutating func raiseClock(to ticks: UInt64) { clock.raise(to: ticks) }

    /// Takes an entry from a peer.
    /// - Returns: whether the map changed.
    mutating func merge(_ entry: Entry, at wall: WallTime) -> Bool {
        clock.observe(entry.stamp, wall: wall)
        return map.merge(entry, index: &index).isChange
    }

    enum Write {
        case written(Entry)
        /// The key is write-once, and this entry already has it.
        case stands(Entry)
        /// The map is full, or the entry is too large.
        case refused
    }

    /// Writes an entry of this node.
    /// - Parameter token: names a disk write that somebody waits for. Peers hear of the entry after
    ///   `persisted`.
    mutating func write(_ key: EntryKey, _ payload: [UInt8], _ token: PersistToken?, at wall: WallTime)
        -> Write
    {
        let former = map.entry(key)
        if key.space.isWriteOnce, let former { return .stands(former) }
        var entry = Entry(key: key, stamp: clock.tick(wall: wall, above: former?.stamp), payload: payload)
        if key.space.isSigned, let signingKey { entry.sign(by: signingKey) }
        guard map.merge(entry, index: &index).isChange else { return .refused }
        if let token {
            unpersisted[token] = key
            index.set(former?.versionHash(keyHash: key.keyHash), for: key.keyHash)
        }
        return .written(entry)
    }

    /// The entry that was written with this token is on the disk.
    /// - Returns: its key if peers may hear of it now; nil while a later write of the same key is under way.
    mutating func persisted(_ token: PersistToken) -> EntryKey? {
        guard let key = unpersisted.removeValue(forKey: token), let entry = map.entry(key),
            !unpersisted.values.contains(key)
        else { return nil }
        index.set(entry.versionHash(keyHash: key.keyHash), for: key.keyHash)
        return key
    }

    mutating func remove(_ key: EntryKey) { map.remove(key, index: &index) }

    // MARK: Members

    /// Adds a member's record to the index, or replaces it there.
    /// - Returns: whether the version changed.
    @discardableResult
    mutating func include(_ member: MemberRecord) -> Bool {
        let version = member.versionHash(keyHash: member.id.keyHash)
        return index.set(version, for: member.id.keyHash) != version
    }

    /// Removes a member from the index, as if it had never been heard of.
    mutating func exclude(_ member: NodeID) { index.set(nil, for: member.keyHash) }
}
