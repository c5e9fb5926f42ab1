import GossipCore
import Membership
import NIOCore
package import Operations
import Synchronization

/// Shares the node's `ChangeStream` between threads. It stores the events of the page, and hands all events to the history and
/// the webhooks. Its readers do the comparing, so they cost the gossip loop nothing.
package final class Chronicle: Sendable {
    typealias Observation = ChangeStream.Observation

    /// Names a reader that gets every event.
    package struct Subscription: Sendable {
        fileprivate var index: Int
    }

    /// The most stored events: some hours of a large mesh, at most 2 MB.
    static let eventsMax = 8_192
    static let period = TimeAmount.milliseconds(250)

    private struct State {
        var stream: ChangeStream
        var assessment: Assessment
        /// For each subscription the events that it has not read.
        var unread: [[FleetEvent]] = []
        /// Oldest first; the last one has the sequence number `newest`.
        var events = CircularBuffer<PageEvent>()
        var newest: UInt64 = 0
        var readers = 0
    }

    /// Part of event ids and cursors. It differs for each run and node, because the numbers start again.
    let run = String(UInt64.random(in: 0 ... .max), radix: 36)
    let startedAt: WallTime
    private let state: Mutex<State>

    package init(_ first: Assessment) {
        startedAt = first.picture.generatedAt
        var stream = ChangeStream(first)
        // Subscriptions get these events as `firstLooks`.
        _ = stream.observe(first)
        state = Mutex(State(stream: stream, assessment: first))
    }

    var observation: Observation { state.withLock { $0.stream.observation } }

    /// Records the changes since the last picture. Older pictures are ignored.
    func observe(_ assessment: Assessment) {
        state.withLock { state in
            let (old, new) = (state.assessment.picture, assessment.picture)
            guard (new.now, new.version) >= (old.now, old.version) else { return }
            let events = state.stream.observe(assessment)
            state.assessment = assessment
            for index in state.unread.indices { state.unread[index] += events }
            for event in events {
                guard let shown = PageEvent(event, sequence: state.newest + 1) else { continue }
                state.newest += 1
                if state.events.count == Self.eventsMax { state.events.removeFirst() }
                state.events.append(shown)
            }
        }
    }

    /// The reader must then `read` every few seconds, for as long as the node runs.
    package func subscribe() -> Subscription {
        state.withLock { state in
            state.unread.append(state.stream.firstLooks)
            return Subscription(index: state.unread.count - 1)
        }
    }

    /// The events since the reader's last call.
    package func read(_ reader: Subscription, upTo newest: Assessment) -> ChangeStream.Batch {
        observe(newest)
        return state.withLock { state in
            defer { state.unread[reader.index] = [] }
            return ChangeStream.Batch(state.assessment, state.unread[reader.index])
        }
    }

    /// The events after a sequence number, oldest first.
    /// - Returns: nil if some of them are no longer stored.
    func events(after sequence: UInt64, limit: Int) -> [PageEvent]? {
        state.withLock { state in
            guard sequence < state.newest else { return sequence == state.newest ? [] : nil }
            let missing = Int(clamping: state.newest - sequence)
            guard missing <= state.events.count else { return nil }
            return Array(state.events.suffix(missing).prefix(limit))
        }
    }

    var newestEvent: UInt64 { state.withLock { $0.newest } }

    /// The last events, newest first.
    func latest(_ count: Int) -> [PageEvent] {
        state.withLock { Array($0.events.suffix(count).reversed()) }
    }

    /// The last events about a cluster, newest first.
    func latest(_ count: Int, about identity: ClusterIdentity) -> [PageEvent] {
        state.withLock { state in
            Array(state.events.reversed().lazy.filter { $0.identity == identity }.prefix(count))
        }
    }

    /// Counts a new reader of `/v1/events`.
    /// - Returns: false if there are too many.
    func admitReader() -> Bool {
        state.withLock { state in
            guard state.readers < ViewerLimits.streamsMax else { return false }
            state.readers += 1
            return true
        }
    }

    func dismissReader() { state.withLock { $0.readers -= 1 } }

    var readerCount: Int { state.withLock { $0.readers } }
}
