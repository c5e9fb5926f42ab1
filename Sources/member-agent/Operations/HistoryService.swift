import ViewerHTTP
import GossipCore
import GossipRuntime
import Logging
import Membership
import Operations
import ServiceLifecycle

/// Drives the node's `Historian`: gives it changes and messages, and saves its logbook.
actor HistoryService: Service {
    private let gossip: GossipLoop
    private let subscription: Chronicle.Subscription
    private let disk: HistoryDisk
    /// nil until this node keeps the history or somebody reads it. Most nodes of a large mesh never load it.
    private var historian: Historian?
    private var loading: Task<Historian, Never>?
    private var saved = (position: UInt64(0), droppedUntil: WallTime(milliseconds: 0))
    private var isSaving = false

    private static let period = Duration.milliseconds(500)
    private static let idlePeriod = Duration.seconds(2)
    private static let looksPerSave = 6
    /// How long a reader waits for the records of other nodes.
    private static let patience = Instant.Span.seconds(4)

    init(gossip: GossipLoop, directory: String, log: Logger) {
        self.gossip = gossip
        subscription = gossip.chronicle.subscribe()
        disk = HistoryDisk(directory: directory, log: log)
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            async let receiving: Void = self.receive()
            await self.keepLooking()
            await receiving
        }
        guard historian != nil else { return }
        look()
        historian?.onStop(of: gossip.pictures.current.status.own, at: Clocks.wall())
        // A hung disk must not delay the goodbye.
        let closing = Task {
            await save()
            await disk.close()
            historian = nil
        }
        for _ in 0..<50 where historian != nil { try? await Task.sleep(for: .milliseconds(10)) }
        closing.cancel()
    }

    func read() async -> (book: Logbook, isComplete: Bool) {
        await load()
        let start = Clocks.monotonic()
        let wasActive = historian?.isActive(at: start)
        historian?.onRead(at: start)
        if wasActive == false { look() }
        while historian?.isComplete(at: Clocks.monotonic()) == false,
            Clocks.monotonic() - start < Self.patience
        {
            do { try await Task.sleep(for: .milliseconds(20)) } catch { break }
        }
        return (historian?.book ?? Logbook(), historian?.isComplete(at: Clocks.monotonic()) ?? false)
    }

    private func keepLooking() async {
        for count in 1... {
            let picture = gossip.pictures.current
            // A node that has not met its mesh yet takes itself for the only keeper.
            let isSettled =
                picture.status.isSynchronised || picture.status.voting.voters.contains(picture.status.own.id)
            if historian == nil, isSettled, Historian.keepers(in: picture).contains(picture.status.own.id) {
                await load()
            }
            look()
            if count.isMultiple(of: Self.looksPerSave), !isSaving, historian != nil {
                isSaving = true
                Task {
                    await save()
                    isSaving = false
                }
            }
            let isBusy = historian?.isActive(at: Clocks.monotonic()) ?? !isSettled
            do { try await Task.sleep(for: isBusy ? Self.period : Self.idlePeriod) } catch { return }
        }
    }

    private func receive() async {
        for await (sender, message) in gossip.historyMessages {
            send(historian?.receive(message, from: sender, at: Clocks.monotonic()))
        }
    }

    private func look() {
        // Also without a historian, or the changes would pile up.
        let batch = gossip.changes(for: subscription)
        send(historian?.look(at: batch, now: Clocks.monotonic()))
    }

    private func send(_ messages: [HistorySync.Message]?) {
        for message in messages ?? [] { gossip.mailbox.tell(.history(to: message.to, message.bytes)) }
    }

    private func load() async {
        guard historian == nil else { return }
        let task = loading ?? Task { [disk] in await disk.load() }
        loading = task
        let loaded = await task.value
        guard historian == nil else { return }
        (historian, loading, saved.position) = (loaded, nil, loaded.book.newest)
    }

    private func save() async {
        guard let changes = unsavedChanges, let newest = historian?.book.newest else { return }
        let droppedUntil = changes.droppedUntil ?? saved.droppedUntil
        saved = await disk.save(changes) ? (newest, droppedUntil) : (0, saved.droppedUntil)
    }

    private var unsavedChanges: HistoryStore.Changes? {
        guard let historian else { return nil }
        let dropped = historian.book.droppedUntil == saved.droppedUntil ? nil : historian.book.droppedUntil
        guard historian.book.newest > saved.position || dropped != nil else { return nil }
        return HistoryStore.Changes(
            entries: Array(historian.book.entries(after: saved.position)), cursors: historian.sync.cursors,
            droppedUntil: dropped)
    }
}
