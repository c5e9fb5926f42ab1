/// The tables of `state.sqlite`. The table `meta` has the version of the format. A program refuses a later format,
/// so that it cannot damage the file.
enum StoreSchema {
    static var version: Int64 { Int64(upgrades.count) + 1 }

    /// "RLCL", which marks a file as ours. Other databases are refused.
    static let applicationID: Int64 = 0x524C_434C

    static let create = """
        CREATE TABLE meta (
            key   TEXT PRIMARY KEY,
            value INTEGER NOT NULL
        ) WITHOUT ROWID;
        CREATE TABLE node (
            only INTEGER PRIMARY KEY CHECK (only = 1),
            id   BLOB NOT NULL
        );
        CREATE TABLE entries (
            space   INTEGER NOT NULL,
            key     BLOB NOT NULL,
            ticks   INTEGER NOT NULL,
            writer  BLOB NOT NULL,
            payload BLOB NOT NULL,
            PRIMARY KEY (space, key)
        ) WITHOUT ROWID;
        CREATE TABLE members (
            id           BLOB PRIMARY KEY,
            incarnation  INTEGER NOT NULL,
            state        INTEGER NOT NULL,
            boot_tag     INTEGER NOT NULL,
            gossip       BLOB NOT NULL,
            http         BLOB,
            name         TEXT NOT NULL,
            region       TEXT NOT NULL,
            forgotten_at INTEGER NOT NULL
        ) WITHOUT ROWID;
        INSERT INTO meta VALUES ('version', 1), ('incarnation', 0);
        """

    /// Each upgrades to the next format. New files begin as format 1, and take all steps.
    static let upgrades = [
        // Format 1 had no votes.
        """
        CREATE TABLE voting (
            key   BLOB PRIMARY KEY,
            value BLOB NOT NULL
        ) WITHOUT ROWID;
        UPDATE meta SET value = 2 WHERE key = 'version';
        """,
        // Only the meaning of registers differs, but a program for format 2 could give out shards that are in use.
        "UPDATE meta SET value = 3 WHERE key = 'version'",
        // Members sign their records and entries. A node uses only the address of an unsigned record. It drops the
        // unsigned entries of other nodes, which will send them again.
        """
        ALTER TABLE entries ADD COLUMN proof BLOB NOT NULL DEFAULT x'';
        ALTER TABLE members ADD COLUMN proof BLOB NOT NULL DEFAULT x'';
        UPDATE meta SET value = 4 WHERE key = 'version';
        """,
    ]

    static let putEntry = """
        INSERT INTO entries (space, key, ticks, writer, payload, proof) VALUES (?, ?, ?, ?, ?, ?)
        ON CONFLICT (space, key) DO UPDATE SET
            ticks = excluded.ticks, writer = excluded.writer, payload = excluded.payload, proof = excluded.proof
        """
    static let putMember = """
        INSERT INTO members
            (id, incarnation, state, boot_tag, gossip, http, name, region, forgotten_at, proof)
        VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
        ON CONFLICT (id) DO UPDATE SET
            incarnation = excluded.incarnation, state = excluded.state, boot_tag = excluded.boot_tag,
            gossip = excluded.gossip, http = excluded.http, name = excluded.name,
            region = excluded.region, forgotten_at = excluded.forgotten_at, proof = excluded.proof
        """
    static let putRow = """
        INSERT INTO voting (key, value) VALUES (?, ?) ON CONFLICT (key) DO UPDATE SET value = excluded.value
        """
    static let removeRow = "DELETE FROM voting WHERE key = ?"
    static let removeEntry = "DELETE FROM entries WHERE space = ? AND key = ?"
    static let removeMember = "DELETE FROM members WHERE id = ?"
    /// The incarnation never decreases, in whatever order the writes come (INV-5).
    static let putIncarnation = "UPDATE meta SET value = max(value, ?) WHERE key = 'incarnation'"
}
