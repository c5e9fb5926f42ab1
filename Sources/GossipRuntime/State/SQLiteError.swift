import CRollcallSQLite

/// An error of SQLite, with its code and message.
package struct SQLiteError: Error, CustomStringConvertible {
    /// The primary result code, such as `SQLITE_FULL`.
    package var code: Int32
    package var message: String

    package var description: String { message }

    /// Whether the file is damaged or not a database.
    package var isDamage: Bool { code == SQLITE_CORRUPT || code == SQLITE_NOTADB }
    /// Whether the disk is full, so that a retry may work later.
    var isDiskFull: Bool { code == SQLITE_FULL }
}
