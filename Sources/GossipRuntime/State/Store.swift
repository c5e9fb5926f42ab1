import CRollcallSQLite
package import GossipCore

/// The durable state of a node in SQLite: its incarnation, its votes, the entries of the map and the
/// last known members. A commit is one fsync of the write-ahead log; the node promises nothing before it.
///
/// It is synchronous and for one thread at a time: `StoreWriter` runs it on its own thread.
package final class Store {
    private let path: String
    private let database: SQLiteDatabase
    let mark: CommitMark
    private let putCommits: SQLiteStatement
    private let putEntry: SQLiteStatement
    private let removeEntry: SQLiteStatement
    private let putMember: SQLiteStatement
    private let removeMember: SQLiteStatement
    private let putIncarnation: SQLiteStatement
    private let putRow: SQLiteStatement
    private let removeRow: SQLiteStatement

    /// Opens the file or creates it, and checks all of it. A damaged file is refused: with an empty one the node could
    /// break its earlier promises.
    /// - Parameter mayBeNew: whether the file may be missing or empty. False if the node has run before.
    package init(path: String, mayBeNew: Bool = true) throws(Failure) {
        self.path = path
        mark = CommitMark(beside: path)
        let database: SQLiteDatabase
        let isNew: Bool
        do throws(SQLiteError) {
            database = try SQLiteDatabase(path: path)
            try database.execute("PRAGMA busy_timeout = 2000")
            isNew = try Self.number(database, "SELECT count(*) FROM sqlite_schema") == 0
        } catch {
            throw Self.failure(error, path: path)
        }
        guard mayBeNew || !isNew else {
            throw .failed(
                "\(path) is empty, but node.key exists. " + StateAdvice.replacement)
        }
        do throws(SQLiteError) {
            // The journal mode must come first: it reads the header of the file.
            try database.execute("PRAGMA journal_mode = WAL")
            try database.execute("PRAGMA synchronous = FULL")
            try database.execute("PRAGMA cache_size = -512")
            if isNew {
                try database.transaction { () throws(SQLiteError) in
                    try database.execute("PRAGMA application_id = \(StoreSchema.applicationID)")
                    try database.execute(StoreSchema.create)
                    for upgrade in StoreSchema.upgrades { try database.execute(upgrade) }
                }
            }
        } catch {
            throw Self.failure(error, path: path)
        }
        try Self.check(database, path: path)
        self.database = database
        let commits: Int64
        do throws(SQLiteError) {
            commits = try Self.number(database, "SELECT value FROM meta WHERE key = 'commits'") ?? 0
            putCommits = try database.prepare("INSERT OR REPLACE INTO meta VALUES ('commits', ?)")
            putEntry = try database.prepare(StoreSchema.putEntry)
            removeEntry = try database.prepare(StoreSchema.removeEntry)
            putMember = try database.prepare(StoreSchema.putMember)
            removeMember = try database.prepare(StoreSchema.removeMember)
            putIncarnation = try database.prepare(StoreSchema.putIncarnation)
            putRow = try database.prepare(StoreSchema.putRow)
            removeRow = try database.prepare(StoreSchema.removeRow)
        } catch {
            throw Self.failure(error, path: path)
        }
        if !isNew { try mark.check(against: commits) }
        if commits != mark.commits { mark.record(commits) }
    }

    /// Runs a transaction, and counts it in the database and in the mark.
    private func commit(_ body: () throws(SQLiteError) -> Void) throws(SQLiteError) {
        let commits = mark.commits &+ 1
        try database.transaction { () throws(SQLiteError) in
            try body()
            try putCommits.run([.integer(commits)])
        }
        mark.record(commits)
    }

    /// Moves the write-ahead log into the database file, which then holds the whole state.
    func checkpoint() throws(SQLiteError) { try database.execute("PRAGMA wal_checkpoint(TRUNCATE)") }

    /// Commits all requests in order, in one transaction.
    func apply(_ requests: some Sequence<PersistRequest>) throws(SQLiteError) {
        try commit { () throws(SQLiteError) in
            for request in requests { try write(request.change) }
        }
    }

    /// Reads everything that a node needs at its start.
    package func restore() throws(Failure) -> Restored {
        do throws(SQLiteError) {
            return Restored(entries: try entries(), members: try members(), rows: try rows())
        } catch {
            throw Self.failure(error, path: path)
        }
    }

    /// The highest incarnation that this node used.
    package func incarnation() throws(Failure) -> Incarnation {
        do throws(SQLiteError) {
            let number = try Self.number(database, "SELECT value FROM meta WHERE key = 'incarnation'")
            return Incarnation(UInt64(bitPattern: number ?? 0))
        } catch {
            throw Self.failure(error, path: path)
        }
    }

    /// Raises the incarnation by one and commits it, before the node may use it.
    func raiseIncarnation() throws(Failure) -> Incarnation {
        let next = try incarnation().next
        do throws(SQLiteError) {
            try putIncarnation.run([.bits(next.number)])
        } catch {
            throw Self.failure(error, path: path)
        }
        return next
    }

    /// The node that this file belongs to; nil until the first start has recorded it.
    package func owner() throws(Failure) -> NodeID? {
        do throws(SQLiteError) {
            var owner: NodeID?
            let query = try database.prepare("SELECT id FROM node")
            try query.forEachRow { row in owner = StoreBytes.nodeID(row.blob(0)) }
            return owner
        } catch {
            throw Self.failure(error, path: path)
        }
    }

    package func setOwner(_ id: NodeID) throws(Failure) {
        do throws(SQLiteError) {
            try database.prepare("INSERT INTO node (only, id) VALUES (1, ?)").run([
                .blob(StoreBytes.encode(id))
            ])
        } catch {
            throw Self.failure(error, path: path)
        }
    }

    /// Deletes the map, the voters and all votes, and binds the node to the voters of another lineage. Its key, its
    /// incarnation and the addresses of members stay.
    package func adopt(_ lineage: Lineage) throws(Failure) {
        do throws(SQLiteError) {
            try commit { () throws(SQLiteError) in
                try write(.startOver([.adopting(lineage)]))
            }
        } catch {
            throw Self.failure(error, path: path)
        }
    }

    /// Replaces the map and all votes. The members stay.
    package func replace(with recovered: Restored) throws(Failure) {
        do throws(SQLiteError) {
            try commit { () throws(SQLiteError) in
                try write(.startOver(recovered.rows))
                for entry in recovered.entries { try write(.entry(entry)) }
            }
        } catch {
            throw Self.failure(error, path: path)
        }
    }

    /// Limits the size of the file, to simulate a full disk.
    /// - Parameter pages: of 4 KiB each; the limit is never below the current size.
    func limit(pages: Int) throws(SQLiteError) {
        try database.execute("PRAGMA max_page_count = \(pages)")
    }

    private func write(_ change: PersistRequest.Change) throws(SQLiteError) {
        switch change {
        case .entry(let entry):
            try putEntry.run([
                .integer(Int64(entry.key.space.rawValue)), .blob(entry.key.bytes), .bits(entry.stamp.ticks),
                .blob(StoreBytes.encode(entry.stamp.writer)), .blob(entry.payload), .blob(entry.proof),
            ])
        case .removeEntry(let key):
            try removeEntry.run([.integer(Int64(key.space.rawValue)), .blob(key.bytes)])
        case .member(let record):
            try putMember.run([
                .blob(StoreBytes.encode(record.id)), .bits(record.incarnation.number),
                .integer(Int64(record.state.rawValue)), .integer(Int64(record.bootTag)),
                .blob(StoreBytes.encode(record.gossip)),
                record.http.map { .blob(StoreBytes.encode($0)) } ?? .null,
                .text(record.name), .text(record.region), .bits(record.forgottenAt.milliseconds),
                .blob(record.proof),
            ])
        case .removeMember(let id):
            try removeMember.run([.blob(StoreBytes.encode(id))])
        case .incarnation(let incarnation):
            try putIncarnation.run([.bits(incarnation.number)])
        case .rows(let rows):
            for row in rows {
                if let value = row.value {
                    try putRow.run([.blob(row.key), .blob(value)])
                } else {
                    try removeRow.run([.blob(row.key)])
                }
            }
        case .startOver(let rows):
            try database.execute("DELETE FROM entries")
            try database.execute("DELETE FROM voting")
            try write(.rows(rows))
        }
    }

    private func rows() throws(SQLiteError) -> [VotingRow] {
        var rows: [VotingRow] = []
        let query = try database.prepare("SELECT key, value FROM voting ORDER BY key")
        try query.forEachRow { row in rows.append(VotingRow(key: row.blob(0), value: row.blob(1))) }
        return rows
    }

    private func entries() throws(SQLiteError) -> [Entry] {
        var entries: [Entry] = []
        let query = try database.prepare("SELECT space, key, ticks, writer, payload, proof FROM entries")
        try query.forEachRow { row throws(SQLiteError) in
            guard let space = UInt8(exactly: row.integer(0)), let writer = StoreBytes.nodeID(row.blob(3))
            else { throw Self.unreadable("an entry") }
            entries.append(
                Entry(
                    key: EntryKey(space: Keyspace(rawValue: space), bytes: row.blob(1)),
                    stamp: Stamp(ticks: row.bits(2), writer: writer), payload: row.blob(4), proof: row.blob(5)
                ))
        }
        return entries
    }

    private func members() throws(SQLiteError) -> [MemberRecord] {
        var members: [MemberRecord] = []
        let query = try database.prepare(
            """
            SELECT id, incarnation, state, boot_tag, gossip, http, name, region, forgotten_at, proof FROM members
            """)
        try query.forEachRow { row throws(SQLiteError) in
            guard let id = StoreBytes.nodeID(row.blob(0)),
                let state = UInt8(exactly: row.integer(2)).flatMap(MemberState.init(rawValue:)),
                let bootTag = UInt32(exactly: row.integer(3)),
                let gossip = StoreBytes.address(row.blob(4)),
                // Other nodes would drop every datagram with a longer text.
                row.text(6).utf8.count <= Limits.nameBytesMax, row.text(7).utf8.count <= Limits.nameBytesMax
            else { throw Self.unreadable("a member") }
            members.append(
                MemberRecord(
                    id: id, incarnation: Incarnation(row.bits(1)), state: state, bootTag: bootTag,
                    gossip: gossip, http: row.isNull(5) ? nil : StoreBytes.address(row.blob(5)),
                    name: row.text(6), region: row.text(7),
                    forgottenAt: WallTime(milliseconds: row.bits(8)), proof: row.blob(9)))
        }
        return members
    }
}

// Checks of the file, and their errors.
extension Store {
    private static func check(_ database: SQLiteDatabase, path: String) throws(Failure) {
        let application: Int64?
        let version: Int64?
        var findings: [String] = []
        do throws(SQLiteError) {
            application = try number(database, "PRAGMA application_id")
            if application == StoreSchema.applicationID {
                version = try number(database, "SELECT value FROM meta WHERE key = 'version'")
                try database.prepare("PRAGMA quick_check(1)").forEachRow { findings.append($0.text(0)) }
            } else {
                version = nil
            }
        } catch {
            throw failure(error, path: path)
        }
        guard application == StoreSchema.applicationID else {
            throw .failed(
                "\(path) is the database of another program. Check that the state directory is this node's.")
        }
        guard findings == ["ok"] else {
            throw failure(SQLiteError(code: SQLITE_CORRUPT, message: findings.joined()), path: path)
        }
        guard let version, 1...StoreSchema.version ~= version else {
            throw .failed(
                "\(path) has format \(version ?? 0), but this program reads only format \(StoreSchema.version). "
                    + "Start the version that wrote it.")
        }
        let upgrades = StoreSchema.upgrades.dropFirst(Int(version) - 1)
        if upgrades.isEmpty { return }
        do throws(SQLiteError) {
            try database.transaction { () throws(SQLiteError) in
                for upgrade in upgrades { try database.execute(upgrade) }
            }
        } catch {
            throw failure(error, path: path)
        }
    }

    private static func number(_ database: SQLiteDatabase, _ sql: String) throws(SQLiteError) -> Int64? {
        var number: Int64?
        try database.prepare(sql).forEachRow { row in number = row.integer(0) }
        return number
    }

    private static func unreadable(_ what: String) -> SQLiteError {
        SQLiteError(code: SQLITE_CORRUPT, message: "\(what) cannot be read")
    }

    private static func failure(_ error: SQLiteError, path: String) -> Failure {
        if error.isDamage {
            return .failed(
                "\(path) is damaged (\(error)). " + StateAdvice.replacement)
        }
        return .failed("Cannot use \(path): \(error).")
    }
}
