package import GossipCore
package import NIOCore
package import NIOPosix
import Synchronization

/// Writes persist requests to the store, in order, on its own thread. Requests that arrive during a commit share the
/// next one (group commit), so many pay for one fsync. Requests that nobody waits for, such as news from other nodes,
/// are committed at most once a second.
///
/// If a commit fails, for example because the disk is full, its requests stay in the queue and are retried. The node
/// keeps running, but promises nothing that is not on the disk.
package final class StoreWriter: Sendable {
    /// Called on the store's thread, with the tokens in the order of their requests.
    package struct Callbacks: Sendable {
        var committed: @Sendable ([PersistToken]) -> Void
        /// Gets the first error of a series, and nil when writing works again.
        var troubled: @Sendable (SQLiteError?) -> Void
    }

    private struct Queue {
        var requests: [PersistRequest] = []
        /// Whether a commit is due now.
        var isDue = false
        /// Whether a timer will make a commit due.
        var isTimed = false
        var isDraining = false
        var isTroubled = false
        var isClosed = false
        var meter = DiskMeter()
        var compactsAbove = StoreWriter.compactionThreshold
    }

    static let retryDelay = TimeAmount.seconds(1)
    /// How long requests that nobody waits for are gathered.
    static let gatheringDelay = TimeAmount.seconds(1)
    /// While the disk fails or hangs, a queue longer than this is compacted (`compacted`). So the limits of the tables bound the
    /// queue. The next compaction comes when it has doubled.
    static let compactionThreshold = 4_096

    private let queue = Mutex(Queue())
    private let store: Mutex<Store>
    private let thread: NIOThreadPool
    private let timer: any EventLoop
    private let callbacks = Mutex(Callbacks(committed: { _ in }, troubled: { _ in }))

    /// - Parameters:
    ///   - thread: started, with one thread.
    ///   - timer: the event loop for retries and delays.
    package init(store: sending Store, thread: NIOThreadPool, timer: any EventLoop) {
        self.store = Mutex(store)
        self.thread = thread
        self.timer = timer
    }

    /// Sets the callbacks. Call it before the first `submit`.
    package func open(_ callbacks: Callbacks) { self.callbacks.withLock { $0 = callbacks } }

    package func submit(_ requests: [PersistRequest]) {
        guard !requests.isEmpty else { return }
        // A restart must not use an incarnation again.
        let isAwaited = requests.contains {
            if case .incarnation = $0.change { true } else { $0.token != nil }
        }
        let (mustStart, mustTime) = queue.withLock { queue in
            queue.requests.append(contentsOf: requests)
            queue.isDue = queue.isDue || isAwaited
            if queue.requests.count > queue.compactsAbove,
                queue.isTroubled || queue.meter.isHung(at: Clocks.monotonic())
            {
                queue.requests = PersistRequest.compacted(queue.requests)
                queue.compactsAbove = max(Self.compactionThreshold, 2 * queue.requests.count)
            }
            let mustTime = !queue.isDue && !queue.isTimed
            queue.isTimed = queue.isTimed || mustTime
            return (Self.begin(&queue), mustTime)
        }
        if mustStart { start() }
        if mustTime { timer.scheduleTask(in: Self.gatheringDelay) { self.gathered() } }
    }

    private func gathered() {
        let mustStart = queue.withLock { queue in
            (queue.isTimed, queue.isDue) = (false, true)
            return Self.begin(&queue)
        }
        if mustStart { start() }
    }

    package var meter: DiskMeter { queue.withLock { $0.meter } }

    /// Times a write if there was none lately. It also reveals other work that hangs on the disk's thread.
    package func probeIfIdle() {
        let isDue = queue.withLock { queue in
            guard !queue.isClosed, queue.meter.isProbeDue(at: Clocks.monotonic()) else { return false }
            queue.meter.begin(at: Clocks.monotonic())
            return true
        }
        if isDue { thread.submit { _ in self.timed { $0.mark.synchronise() } } }
    }

    private func timed<Result: Sendable>(_ write: (Store) -> Result) -> Result {
        queue.withLock { $0.meter.begin(at: Clocks.monotonic()) }
        defer { queue.withLock { $0.meter.end(at: Clocks.monotonic()) } }
        return store.withLock { write($0) }
    }

    /// Runs `body` with the store, after a commit in progress has ended.
    func withStore<Result: Sendable>(_ body: (Store) throws(SQLiteError) -> Result) throws(SQLiteError)
        -> Result
    {
        try store.withLock { store throws(SQLiteError) in try body(store) }
    }

    /// Writes all waiting requests, then accepts no more.
    /// - Returns: whether everything is on the disk.
    package func close() async -> Bool {
        await withCheckedContinuation { continuation in
            thread.submit { _ in
                self.queue.withLock { $0.isDue = true }
                self.drain()
                let isEmpty = self.queue.withLock { queue in
                    queue.isClosed = true
                    return queue.requests.isEmpty
                }
                // If this fails, the commits are still in the write-ahead log.
                self.store.withLock { try? $0.checkpoint() }
                continuation.resume(returning: isEmpty)
            }
        }
    }

    private static func begin(_ queue: inout Queue) -> Bool {
        guard !queue.isDraining, !queue.isClosed, !queue.isTroubled, queue.isDue, !queue.requests.isEmpty
        else { return false }
        queue.isDraining = true
        return true
    }

    private func start() {
        thread.submit { _ in self.drain() }
    }

    /// Commits until the queue is empty. Runs on the store's thread.
    private func drain() {
        while true {
            let batch = queue.withLock { queue in
                guard queue.isDue, !queue.isClosed, !queue.requests.isEmpty else {
                    (queue.isDue, queue.isDraining) = (false, false)
                    return [PersistRequest]()
                }
                defer { queue.requests = [] }
                queue.isDue = false
                return queue.requests
            }
            if batch.isEmpty { return }
            let failure = timed { store -> SQLiteError? in
                do throws(SQLiteError) {
                    try store.apply(batch)
                    return nil
                } catch {
                    return error
                }
            }
            guard commit(batch, failure: failure) else { return }
        }
    }

    /// Handles the result of a commit.
    /// - Returns: whether to continue with the requests that arrived in the meantime.
    private func commit(_ batch: [PersistRequest], failure: SQLiteError?) -> Bool {
        let callbacks = callbacks.withLock { $0 }
        let wasTroubled = queue.withLock { queue in
            let wasTroubled = queue.isTroubled
            queue.isTroubled = failure != nil
            if failure != nil {
                queue.requests = batch + queue.requests
                queue.isDue = true
                queue.isDraining = false
            }
            return wasTroubled
        }
        guard let failure else {
            if wasTroubled { callbacks.troubled(nil) }
            let tokens = batch.compactMap(\.token)
            if !tokens.isEmpty { callbacks.committed(tokens) }
            return true
        }
        if !wasTroubled { callbacks.troubled(failure) }
        timer.scheduleTask(in: Self.retryDelay) { self.retry() }
        return false
    }

    private func retry() {
        let mustStart = queue.withLock { queue in
            queue.isTroubled = false
            defer { queue.isTroubled = true }
            return Self.begin(&queue)
        }
        if mustStart { start() }
    }
}

extension PersistRequest {
    /// Drops changes that a later one replaces and that have no token. All tokens stay in order, except those of rows,
    /// where the last token stands for all. The list is committed at once, so a token is reported only when its change,
    /// or a later one of the same key, is on the disk.
    static func compacted(_ requests: [PersistRequest]) -> [PersistRequest] {
        // A change from before the start of another mesh must not move behind it.
        let start = requests.lastIndex { if case .startOver = $0.change { true } else { false } }
        if let start {
            return compacted(Array(requests[..<start])) + [requests[start]]
                + compacted(Array(requests[(start + 1)...]))
        }
        var seen: Set<CompactionKey> = []
        var kept: [PersistRequest] = []
        var rows: [VotingRow] = []
        var rowsAt: Int?
        for request in requests.reversed() {
            let key: CompactionKey
            switch request.change {
            case .entry(let entry): key = .entry(entry.key)
            case .removeEntry(let removed): key = .entry(removed)
            case .member(let record): key = .member(record.id)
            case .removeMember(let id): key = .member(id)
            case .incarnation: key = .incarnation
            case .startOver: preconditionFailure("the list was split there")
            case .rows(let older):
                // Each key occurs once, so the order does not matter.
                rows += older.reversed().filter { seen.insert(.row($0.key)).inserted }
                guard rowsAt == nil else { continue }
                rowsAt = kept.count
                kept.append(request)
                continue
            }
            if seen.insert(key).inserted || request.token != nil { kept.append(request) }
        }
        if let rowsAt { kept[rowsAt].change = .rows(rows) }
        return kept.reversed()
    }

    private enum CompactionKey: Hashable {
        case entry(EntryKey)
        case member(NodeID)
        case incarnation
        case row([UInt8])
    }
}
