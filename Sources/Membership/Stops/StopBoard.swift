import GossipCore
import Sharding

/// Spreads the stop of a bot through the map, and confirms it for this node's hosts (docs/internals/stops.md, INV-24). Each node
/// writes only its own entry, so no write can undo a later one.
///
/// `key: application 8 | node 16`, `payload: count varint | StopReceipt`
struct StopBoard: Sendable {
    static let space = Keyspace(rawValue: 6)

    /// An idle host hears of a stop within this time, and a grant that was under way has arrived.
    private static let noticeSpan = Instant.Span.seconds(3)

    private let own: NodeID
    /// Those whose bots can use this node.
    private let applications: [ApplicationID]
    private var stops: [ApplicationID: PoolStop] = [:]
    private var censuses: [ApplicationID: HostCensus] = [:]
    private var written: [ApplicationID: (count: StopCount, receipt: StopReceipt)] = [:]
    /// The first write of each stop, until it is on the disk.
    private var unstored: [ApplicationID: PersistToken] = [:]
    private var writes: UInt64 = 0
    /// Until then, a host may not have reported yet.
    private var settlesAt: Instant
    private(set) var nextDeadline: Instant?

    init(own: NodeID, applications: [ApplicationID], _ restored: Restored, at now: Instant) {
        (self.own, self.applications, settlesAt) = (own, applications, now + Clusters.hostSilence)
        for entry in restored.entries where entry.key.space == Self.space {
            onEntry(entry, wall: nil, at: now)
        }
    }

    subscript(application: ApplicationID) -> PoolStop { stops[application] ?? PoolStop() }

    var stopped: Set<ApplicationID> { Set(stops.lazy.filter(\.value.isStopped).map(\.key)) }

    mutating func onOrder(for application: ApplicationID, isStopped: Bool, into effects: inout Effects) {
        let count = self[application].count.changed(toStopped: isStopped)
        if count != self[application].count { write(count, StopReceipt(), of: application, into: &effects) }
    }

    mutating func onMessage(_ message: HostMessage, of application: ApplicationID, at now: Instant) {
        censuses[application, default: HostCensus()].onMessage(message, at: now)
    }

    mutating func onEntry(_ entry: Entry, wall: WallTime?, at now: Instant) {
        var (key, reader) = (PayloadReader(entry.key.bytes), PayloadReader(entry.payload))
        guard let application = key.application(), key.node() == entry.stamp.writer else { return }
        let count = StopCount(from: &reader)
        guard count >= self[application].count else { return }
        if count > self[application].count {
            var stop = PoolStop()
            (stop.count, stop.changedAt) = (count, wall)
            (stops[application], settlesAt, nextDeadline) = (stop, max(settlesAt, now + Self.noticeSpan), now)
        }
        stops[application]?.receipts[entry.stamp.writer] = StopReceipt(from: &reader)
    }

    mutating func onPersisted(_ token: PersistToken) {
        if let index = unstored.firstIndex(where: { $0.value == token }) { unstored.remove(at: index) }
    }

    mutating func wake(at now: Instant, into effects: inout Effects) {
        nextDeadline = nil
        for application in applications where self[application].isStopped {
            nextDeadline = now + .milliseconds(500)
            let (count, last) = (self[application].count, written[application])
            var receipt = censuses[application, default: HostCensus()].receipt(for: count, at: now)
            // A confirmation from before a reboot still holds.
            let wasConfirmed =
                self[application].receipts[own].map { $0.isComplete && $0.pending.isEmpty } == true
            if !wasConfirmed, now < settlesAt || last?.count != count || unstored[application] != nil {
                receipt.isComplete = false
            }
            if last?.count != count || last?.receipt != receipt {
                write(count, receipt, of: application, into: &effects)
            }
        }
    }

    private mutating func write(
        _ count: StopCount, _ receipt: StopReceipt, of application: ApplicationID, into effects: inout Effects
    ) {
        var (key, payload) = (PayloadWriter(), PayloadWriter())
        key.word64(application.number)
        key.node(own)
        payload.varint(count.number)
        receipt.write(to: &payload)
        var token: PersistToken?
        if written.updateValue((count, receipt), forKey: application)?.count != count {
            writes += 1
            // Registrations count their tokens from zero.
            token = PersistToken(1 << 56 + writes)
            unstored[application] = token
        }
        effects.append(
            .put(EntryKey(space: Self.space, bytes: key.bytes), payload: payload.bytes, token: token))
    }
}
