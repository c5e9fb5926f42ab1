import GossipCore
import Membership
import NIOCore
import Operations
import Synchronization

/// Records the events of this node. Four times a second it compares the newest picture with the one before, and stores the
/// events and when each row changed. All readers use these records, so they cost the gossip loop nothing.
final class Chronicle: Sendable {
    /// The most stored events: some hours of a large mesh, at most 2 MB.
    static let eventsMax = 8_192
    static let period = TimeAmount.milliseconds(250)

    /// A picture, with the times at which its parts changed.
    struct Observation: Sendable {
        var picture: FleetPicture
        var judgement: Judgement
        /// Aligned with the picture's fleets.
        var rows: [RowAges]
        /// Aligned with the picture's pools.
        var pools: [PoolAges]
        /// When the voters last gained or lost their majority.
        var majoritySince: WallTime
    }

    fileprivate struct State {
        var observation: Observation
        /// Oldest first; the last one has the sequence number `newest`.
        var events = CircularBuffer<FleetEvent>()
        var newest: UInt64 = 0
        var readers = 0
    }

    /// Part of event ids and cursors. It differs for each run and node, because the numbers start again.
    let run = String(UInt64.random(in: 0 ... .max), radix: 36)
    let startedAt: WallTime
    private let state: Mutex<State>

    init(_ assessment: Assessment) {
        let picture = assessment.picture
        startedAt = picture.generatedAt
        state = Mutex(
            State(
                observation: Observation(
                    picture: picture, judgement: assessment.judgement,
                    rows: picture.fleets.map { RowAges(all: $0.clusters.count, changedIn: picture.version) },
                    pools: picture.pools.map {
                        PoolAges($0, at: picture.generatedAt, version: picture.version)
                    }, majoritySince: picture.generatedAt)))
        observe(assessment)
    }

    var observation: Observation { state.withLock { $0.observation } }

    /// Records the changes since the last picture. Older pictures are ignored.
    func observe(_ assessment: Assessment) {
        state.withLock { state in
            let old = state.observation.picture
            var picture = assessment.picture
            guard picture.version >= old.version else { return }
            state.observation.judgement = assessment.judgement
            // Without a majority this node only sees promises end, and not whether the bots go on elsewhere.
            if !picture.status.hasMajority, old.pools.count == picture.pools.count {
                picture.pools = old.pools
                for pool in picture.pools.indices { picture.pools[pool].silenceHolders() }
            }
            // Take it also with the same version: traffic and times may have changed.
            state.observation.picture = picture
            if picture.status.hasMajority != old.status.hasMajority {
                state.observation.majoritySince = picture.generatedAt
            }
            if picture.version != old.version {
                let difference = PictureDifference(
                    from: old, rows: state.observation.rows, pools: state.observation.pools, to: picture)
                state.observation.rows = difference.rows
                state.observation.pools = difference.pools
                for news in difference.news { state.add(news, at: picture.generatedAt) }
            }
        }
    }

    /// The events after a sequence number, oldest first.
    /// - Returns: nil if some of them are no longer stored.
    func events(after sequence: UInt64, limit: Int) -> [FleetEvent]? {
        state.withLock { state in
            guard sequence < state.newest else { return sequence == state.newest ? [] : nil }
            let missing = Int(clamping: state.newest - sequence)
            guard missing <= state.events.count else { return nil }
            return Array(state.events.suffix(missing).prefix(limit))
        }
    }

    var newestEvent: UInt64 { state.withLock { $0.newest } }

    /// The last events, newest first.
    func latest(_ count: Int) -> [FleetEvent] {
        state.withLock { Array($0.events.suffix(count).reversed()) }
    }

    /// The last events about a cluster, newest first.
    func latest(_ count: Int, about identity: ClusterIdentity) -> [FleetEvent] {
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

extension Chronicle.State {
    fileprivate mutating func add(_ news: FleetEvent.News, at time: WallTime) {
        newest += 1
        if events.count == Chronicle.eventsMax { events.removeFirst() }
        events.append(FleetEvent(sequence: newest, at: time, news: news))
    }
}

extension ShardPool {
    /// The holders are the last known ones, so none of them counts as connected.
    fileprivate mutating func silenceHolders() {
        for place in holders.indices where ![.free, .silent].contains(holders[place].shardState) {
            holders[place].shardState = .silent
        }
    }
}
