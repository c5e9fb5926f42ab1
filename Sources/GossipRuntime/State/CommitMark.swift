#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A file beside the database with the number of its last commit. SQLite takes an emptied or damaged write-ahead log for
/// an unfinished write, and silently opens an earlier state. The mark reveals that.
///
/// It is written after the commit, without waiting for the disk. So a power cut can leave it behind the database, which
/// is harmless, but never ahead. Releases that do not know it change neither number.
final class CommitMark {
    private let databasePath: String
    private var file: Int32 = -1
    /// 0 if the file is missing or damaged.
    private(set) var commits: Int64 = 0

    var path: String { databasePath + "-mark" }

    init(beside databasePath: String) {
        self.databasePath = databasePath
        let lines = String(decoding: (try? FileAccess.read(path)) ?? [], as: UTF8.self).split(separator: "\n")
        if lines.count >= 2, lines[0] == lines[1] { commits = Int64(lines[0]) ?? 0 }
    }

    deinit { if file >= 0 { close(file) } }

    /// Refuses a database with fewer commits than it once had.
    func check(against stored: Int64) throws(Failure) {
        guard stored < commits else { return }
        throw .failed(
            """
            \(databasePath) went back in time: it has \(stored) commits, but had \(commits). Its write-ahead log was lost or \
            damaged, or only a part of a backup was restored. The node could give a number twice, so it does not start. \
            \(StateAdvice.replacement) To continue with the older state \
            instead, delete \(path); on a single host, the newest numbers are then given again.
            """)
    }

    /// Errors are ignored: they leave the mark behind, and the database reports a failing disk itself.
    func record(_ commits: Int64) {
        self.commits = commits
        if file < 0 { file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600) }
        // Twice, so that damage to this file does not pass for a higher number.
        let text = Array("\(commits)\n\(commits)\n".utf8)
        _ = pwrite(file, text, text.count, 0)
    }

    /// Writes the mark through to the disk.
    func synchronise() {
        record(commits)
        fsync(file)
    }
}
