import FoundationEssentials
import GossipCore
import GossipRuntime
import Membership
import Operations

/// The file `history.sqlite`. It is apart from the node's state, because it may be lost: other nodes have copies. So commits
/// do not wait for the disk, and a damaged file is set aside.
final class HistoryStore {
    /// The changes since the last save.
    struct Changes: Sendable {
        var entries: [Logbook.Entry]
        var cursors: [NodeID: UInt64]
        /// nil if nothing was dropped.
        var droppedUntil: WallTime?
    }

    static let fileName = "history.sqlite"

    private let database: SQLiteDatabase

    init(path: String) throws(SQLiteError) {
        database = try SQLiteDatabase(path: path)
        try database.execute(
            """
            PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -256;
            CREATE TABLE IF NOT EXISTS records (
                id INTEGER PRIMARY KEY, position INTEGER NOT NULL, last_at INTEGER NOT NULL, bytes BLOB NOT NULL);
            CREATE TABLE IF NOT EXISTS cursors (high INTEGER NOT NULL, low INTEGER NOT NULL, position INTEGER NOT NULL);
            """)
    }

    static func setAside(_ path: String) {
        for suffix in ["", "-wal"] {
            try? FileManager.default.removeItem(atPath: path + ".damaged" + suffix)
            try? FileManager.default.moveItem(atPath: path + suffix, toPath: path + ".damaged" + suffix)
        }
    }

    func load() throws(SQLiteError) -> Historian {
        var entries: [Logbook.Entry] = []
        var cursors: [NodeID: UInt64] = [:]
        try database.prepare("SELECT position, bytes FROM records WHERE position BETWEEN 0 AND 1 << 53")
            .forEachRow { row in
                // A later release may have stored other kinds.
                if let record = HistoryRecord(encoded: row.blob(1)) {
                    entries.append(Logbook.Entry(position: row.bits(0), record: record))
                }
            }
        try database.prepare("SELECT high, low, position FROM cursors WHERE position BETWEEN 0 AND 1 << 53")
            .forEachRow { row in
                cursors[NodeID(high: row.bits(0), low: row.bits(1))] = row.bits(2)
            }
        return Historian(Logbook(entries.sorted { $0.position < $1.position }), cursors: cursors)
    }

    func save(_ changes: Changes) throws(SQLiteError) {
        try database.transaction { () throws(SQLiteError) in
            if let time = changes.droppedUntil {
                try database.prepare("DELETE FROM records WHERE last_at <= ?").run([.bits(time.milliseconds)])
            }
            let insert = try database.prepare("INSERT OR REPLACE INTO records VALUES (?, ?, ?, ?)")
            for entry in changes.entries {
                let record = entry.record
                try insert.run([
                    .bits(record.id), .bits(entry.position), .bits(record.lastAt.milliseconds),
                    .blob(record.encoded),
                ])
            }
            try database.execute("DELETE FROM cursors")
            let note = try database.prepare("INSERT INTO cursors VALUES (?, ?, ?)")
            for (node, position) in changes.cursors {
                try note.run([.bits(node.high), .bits(node.low), .bits(position)])
            }
        }
    }
}
