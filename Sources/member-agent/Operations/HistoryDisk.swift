import Dispatch
import GossipRuntime
import Logging
import Membership
import Operations

/// Uses the `HistoryStore` on a thread of its own, so that it delays no vote. If the disk fails, the history stays in memory.
actor HistoryDisk {
    private let path: String
    private let log: Logger
    private let thread = BlockingExecutor()
    private var store: HistoryStore?
    private var hasFailed = false

    nonisolated var unownedExecutor: UnownedSerialExecutor { thread.asUnownedSerialExecutor() }

    init(directory: String, log: Logger) { (path, self.log) = (directory + "/" + HistoryStore.fileName, log) }

    func load() -> Historian {
        do { return try open().load() } catch {
            report(error)
            return Historian()
        }
    }

    /// - Returns: false if they were not saved. The file may be a new one then.
    func save(_ changes: HistoryStore.Changes) -> Bool {
        do {
            try open().save(changes)
            hasFailed = false
            return true
        } catch {
            report(error)
            return false
        }
    }

    func close() { store = nil }

    private func open() throws(SQLiteError) -> HistoryStore {
        let opened = if let store { store } else { try HistoryStore(path: path) }
        store = opened
        return opened
    }

    private func report(_ error: SQLiteError) {
        if error.isDamage {
            store = nil
            HistoryStore.setAside(path)
        }
        guard !hasFailed else { return }
        hasFailed = true
        log.warning(
            error.isDamage
                ? "the history file is damaged; it is set aside, and copied from other nodes again"
                : "cannot save the history; it is kept in memory meanwhile",
            metadata: ["file": "\(path)", "reason": "\(error)"])
    }
}

/// Runs an actor outside Swift's few shared threads, which must never block.
private final class BlockingExecutor: SerialExecutor {
    private let queue = DispatchQueue(label: "history")

    func enqueue(_ job: consuming ExecutorJob) {
        let job = UnownedJob(job)
        queue.async { job.runSynchronously(on: self.asUnownedSerialExecutor()) }
    }
}
