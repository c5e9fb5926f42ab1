import GossipCore

/// A host's disk and the writes on their way to it. A crash loses those that were not committed.
struct VirtualDisk {
    /// The data that a node finds when it starts.
    struct Contents {
        var incarnation = Incarnation(0)
        var entries: [EntryKey: Entry] = [:]
        var members: [NodeID: MemberRecord] = [:]
        var rows: [[UInt8]: [UInt8]] = [:]
    }

    private(set) var committed = Contents()
    /// An earlier state to roll back to.
    private var backup = Contents()
    private var waiting: [PersistRequest] = []
    /// How many of `waiting` the current commit writes, or zero if there is none.
    private var committing = 0

    /// While it is full, no commit succeeds.
    var isFull = false
    /// Whether the running process knows that its last commit failed.
    var isFailing = false

    var isResting: Bool { committing == 0 }
    var hasWaiting: Bool { !waiting.isEmpty }

    mutating func enqueue(_ request: PersistRequest) { waiting.append(request) }

    /// Begins to write everything that waits.
    mutating func beginCommit() { committing = waiting.count }

    /// - Returns: the tokens of the requests that are now on the disk, in order.
    mutating func endCommit() -> [PersistToken] {
        let written = waiting.prefix(committing)
        for request in written { apply(request.change) }
        let tokens = written.compactMap(\.token)
        waiting.removeFirst(committing)
        committing = 0
        return tokens
    }

    /// - Parameter written: how many requests of the current commit reached the disk before the crash.
    mutating func crash(written: Int) { end(written, of: committing) }

    private mutating func end(_ written: Int, of count: Int) {
        for request in waiting.prefix(isFull ? 0 : min(written, count)) { apply(request.change) }
        isFailing = false
        waiting.removeAll()
        committing = 0
    }

    /// Writes everything that waits, as a process does when it is stopped properly.
    mutating func close() { end(waiting.count, of: waiting.count) }

    /// Writes a change at once.
    mutating func commit(_ change: PersistRequest.Change) { apply(change) }

    /// Replaces the entries and the rows of the voters, as `member-agent recover-voters` does. The members stay.
    mutating func replace(with restored: Restored) {
        committed.entries = Dictionary(uniqueKeysWithValues: restored.entries.map { ($0.key, $0) })
        committed.rows = [:]
        apply(.rows(restored.rows))
    }

    /// A copy of the committed files.
    var copy: VirtualDisk {
        var copy = VirtualDisk()
        copy.committed = committed
        return copy
    }

    /// Whether the disk or its backup has data of voters.
    var hasRows: Bool { !committed.rows.isEmpty || !backup.rows.isEmpty }

    mutating func takeBackup() { backup = committed }
    mutating func rollBack() { committed = backup }
    mutating func lose() { committed = Contents() }

    /// The data for a start. It is sorted, because the order of a dictionary differs from run to run.
    var restored: Restored {
        Restored(
            entries: committed.entries.values.sorted { $0.key < $1.key },
            members: committed.members.values.sorted { $0.id < $1.id },
            rows: committed.rows.map { VotingRow(key: $0.key, value: $0.value) }
                .sorted { $0.key.lexicographicallyPrecedes($1.key) })
    }

    private mutating func apply(_ change: PersistRequest.Change) {
        switch change {
        case .entry(let entry): committed.entries[entry.key] = entry
        case .removeEntry(let key): committed.entries[key] = nil
        case .member(let record): committed.members[record.id] = record
        case .removeMember(let id): committed.members[id] = nil
        case .incarnation(let incarnation): committed.incarnation = incarnation
        case .rows(let rows):
            for row in rows { committed.rows[row.key] = row.value }
        case .startOver(let rows):
            (committed.entries, committed.rows) = ([:], [:])
            apply(.rows(rows))
        }
    }
}
