package import GossipCore
package import Membership
import Sharding

/// Compares each assessment of a node with the one before. It is the only place that does: the page, the history and the
/// webhooks read its events.
///
/// Only what this node has watched is a change. Its first look at the mesh or at a pool is an event of its own, and a pool that
/// it does not follow tells nothing.
package struct ChangeStream: Sendable {
    /// The events since a reader's last batch, oldest first, and the assessment that they led to.
    package struct Batch: Sendable {
        package var assessment: Assessment
        package var events: [FleetEvent]

        package init(_ assessment: Assessment, _ events: [FleetEvent]) {
            (self.assessment, self.events) = (assessment, events)
        }
    }

    /// An assessment as the page shows it, with the times at which its parts changed.
    package struct Observation: Sendable {
        package var picture: FleetPicture
        package var judgement: Judgement
        /// Aligned with the picture's fleets.
        package var rows: [RowAges]
        /// Aligned with the picture's pools.
        package var pools: [PoolAges]
        /// When the voters last gained or lost their majority.
        package var majoritySince: WallTime
    }

    private enum Phase {
        /// The node's map is from its disk, or incomplete. The events wait until it is known which of them are news.
        case catchingUp(until: Instant, [FleetEvent])
        case watching
    }

    package private(set) var observation: Observation
    private var phase: Phase
    private var clock = ClockWatch()
    private var hasHadMajority: Bool
    /// The last known state of each cluster whose home has just restarted.
    private var unknownClusters: [ClusterIdentity: FleetEvent.ClusterState] = [:]
    /// The last fresh copy of each pool.
    private var pools: [ApplicationID: (pool: ShardPool, at: Instant)] = [:]

    /// A node that reaches no peer, as after `recover-voters`, must still report.
    private static let catchUpMax = Instant.Span.seconds(30)
    /// A change of coordinator interrupts the news of a pool for less than this.
    private static let handoverMax = Instant.Span.seconds(20)

    package init(_ first: Assessment) {
        let picture = first.picture
        observation = Observation(
            picture: picture, judgement: first.judgement,
            rows: picture.fleets.map { RowAges(all: $0.clusters.count, changedIn: picture.version) },
            pools: picture.pools.map { PoolAges($0, after: nil, isWatched: false, in: first) },
            majoritySince: picture.generatedAt)
        phase = .catchingUp(until: picture.now + Self.catchUpMax, [])
        hasHadMajority = picture.status.hasMajority
        _ = noteClockStep(in: picture)
    }

    /// What a reader that begins now has missed: the first looks at the mesh and at its pools.
    package var firstLooks: [FleetEvent] {
        guard case .watching = phase else { return [] }
        let picture = observation.picture
        let news: [FleetEvent.News] =
            [.meshSeen(Assessment(picture, observation.judgement))]
            + picture.pools.compactMap { pools[$0.application] }.map { .poolSeen($0.pool) }
        return news.map { FleetEvent($0, in: picture) }
    }

    /// - Parameter assessment: not older than the last one.
    /// - Returns: the events between the two.
    package mutating func observe(_ assessment: Assessment) -> [FleetEvent] {
        let (old, new) = (observation.picture, assessment.picture)
        var news = noteClockStep(in: new)
        let difference = PictureDifference(
            from: old, rows: observation.rows, unknown: unknownClusters, to: new)
        (observation.rows, unknownClusters) = (difference.rows, difference.unknown)
        news += difference.news
        if new.status.hasMajority != old.status.hasMajority {
            news.append(.majority(new.status.hasMajority, isFirst: !hasHadMajority))
            (observation.majoritySince, hasHadMajority) = (new.generatedAt, true)
        }
        if case .watching = phase { news += Self.compare(observation.judgement, assessment.judgement) }
        var events = release(news.map { FleetEvent($0, in: new) }, assessment)
        if case .watching = phase {
            for pool in new.pools {
                events += compare(pool, after: old, in: new).map { FleetEvent($0, in: new) }
            }
        }
        show(assessment)
        return events
    }

    /// The same, for a stream with one reader.
    package mutating func batch(upTo assessment: Assessment) -> Batch {
        Batch(assessment, observe(assessment))
    }

    private mutating func noteClockStep(in picture: FleetPicture) -> [FleetEvent.News] {
        guard let step = clock.step(at: Moment(now: picture.now, wall: picture.generatedAt)) else {
            return []
        }
        observation.majoritySince = observation.majoritySince.shifted(by: step)
        for pool in observation.pools.indices {
            observation.pools[pool].stateSince = observation.pools[pool].stateSince.map {
                $0.shifted(by: step)
            }
        }
        return [.clockStep(milliseconds: step)]
    }

    /// Holds events back while the node catches up. What it then learns from its peers may be days old.
    private mutating func release(_ events: [FleetEvent], _ assessment: Assessment) -> [FleetEvent] {
        guard case .catchingUp(let deadline, var waiting) = phase else { return events }
        let picture = assessment.picture
        waiting += events
        guard picture.status.isSynchronised || picture.now >= deadline else {
            phase = .catchingUp(until: deadline, waiting)
            return []
        }
        phase = .watching
        if picture.status.isSynchronised { waiting.removeAll { !Self.isFromThisRun($0.news, picture) } }
        return waiting + [FleetEvent(.meshSeen(assessment), in: picture)]
    }

    /// Whether it is known to have happened since this node started.
    private static func isFromThisRun(_ news: FleetEvent.News, _ picture: FleetPicture) -> Bool {
        func isRecent(_ time: WallTime?) -> Bool {
            time.map { $0 >= picture.status.startedAt && $0.age(of: picture.generatedAt) < 60_000 } ?? false
        }
        switch news {
        case .cluster(let cluster, _), .number(let cluster): return isRecent(cluster.state.since)
        case .member(let member, let previous):
            // A node writes its notice when it starts.
            return previous?.bootTag != member.bootTag && picture.nodeNotices.notice(of: member) != nil
                && isRecent(picture.nodeNotices.stamp(of: member.id)?.wall)
        case .drain(_, _, let stamp): return isRecent(stamp.wall)
        case .majority, .clockStep: return true
        case .restart, .voters, .shard, .shardDetails, .resize, .problem, .problemEnded, .meshSeen, .poolSeen:
            return false
        }
    }

    private static func compare(_ old: Judgement, _ new: Judgement) -> [FleetEvent.News] {
        if old.problems == new.problems { return [] }
        let (former, present) = (Set(old.problems), Set(new.problems.map(\.key)))
        return old.problems.filter { !present.contains($0.key) }.map { .problemEnded($0.key) }
            + new.problems.filter { !former.contains($0) }.map { .problem($0) }
    }

    private mutating func compare(_ pool: ShardPool, after old: FleetPicture, in new: FleetPicture)
        -> [FleetEvent.News]
    {
        let former = pools[pool.application].flatMap {
            $0.at == old.now || new.now - $0.at <= Self.handoverMax ? $0 : nil
        }
        guard new.isFresh(pool) else {
            if former == nil { pools[pool.application] = nil }
            return []
        }
        pools[pool.application] = (pool, new.now)
        return former.map { PoolDifference(from: $0.pool, to: pool).news }
            ?? PoolDifference(firstLookAt: pool, in: new).news
    }

    private mutating func show(_ assessment: Assessment) {
        let old = observation.picture
        var picture = assessment.picture
        // Without a majority this node only sees promises end, and not whether the bots go on elsewhere.
        if !picture.status.hasMajority, old.pools.count == picture.pools.count {
            picture.pools = old.pools
            for pool in picture.pools.indices {
                picture.pools[pool].silenceHolders()
                picture.pools[pool].stop = assessment.picture.pools[pool].stop
            }
        }
        observation.pools = picture.pools.map { pool in
            let former = zip(old.pools, observation.pools).first { $0.0.application == pool.application }
            let isWatched = former.map { old.isFresh($0.0) && picture.isFresh(pool) } ?? false
            return PoolAges(pool, after: former, isWatched: isWatched, in: assessment)
        }
        (observation.picture, observation.judgement) = (picture, assessment.judgement)
    }
}

extension FleetPicture {
    /// Whether this copy of a pool shows what its coordinator knows now.
    func isFresh(_ pool: ShardPool) -> Bool {
        pool.source != .stale && pool.size != nil && status.hasMajority
    }

    /// A reading of the monotonic clock, by the wall clock as it is set in this picture.
    func wall(at instant: Instant) -> WallTime {
        generatedAt.shifted(by: (instant - now).nanoseconds / 1_000_000)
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
