import GossipCore
import Membership
import Sharding

/// The changes between two fresh copies of a shard pool.
struct PoolDifference {
    private(set) var news: [FleetEvent.News] = []
    private let pool: ShardPool

    /// A session that is younger than this is news even at a first look: a pool's first grant comes with its first picture.
    private static let newSessionMilliseconds: UInt64 = 5_000

    init(firstLookAt pool: ShardPool, in picture: FleetPicture) {
        self.pool = pool
        news = [.poolSeen(pool)]
        let start = max(
            picture.status.startedAt, picture.generatedAt.earlier(by: Self.newSessionMilliseconds))
        for holder in pool.holders
        where holder.state == .held && holder.since > start && holder.since <= picture.generatedAt {
            compare(nil, holder)
        }
    }

    init(from old: ShardPool, to new: ShardPool) {
        pool = new
        if old.resize?.formerShards != new.resize?.formerShards, let size = new.size?.shards {
            news.append(.resize(application: new.name, from: new.resize?.formerShards, to: size))
        }
        if old.holders.isShared(with: new.holders) { return }
        var former = old.holders[...]
        for holder in new.holders {
            while let gone = former.first, gone.shard < holder.shard { free(former.removeFirst()) }
            compare(former.first?.shard == holder.shard ? former.removeFirst() : nil, holder)
        }
        for gone in former { free(gone) }
    }

    private mutating func free(_ holder: ShardPool.Holder) {
        news.append(.shard(FleetEvent.ShardNews(holder, of: pool), .free))
    }

    private func arrival(of new: ShardPool.Holder, after old: ShardPool.Holder?) -> FleetEvent.Arrival {
        guard let generation = new.report.deploy?.generation, generation < pool.deploy?.generation ?? 0 else {
            return pool.restart == nil ? .started : .deployed
        }
        // The session of a reserve is a millisecond younger than its first. A canary can come and go between two pictures.
        return old.map { new.since.age(of: $0.since) <= 1 } == true ? .returned : .started
    }

    private mutating func compare(_ old: ShardPool.Holder?, _ new: ShardPool.Holder) {
        let isNewSession = old?.since != new.since
        // A new coordinator learns a bot's node from its next beat. That is no move.
        let hasMoved = old?.homeName != nil && new.homeName != nil && old?.home != new.home
        if old?.state != new.state || new.state == .held && (isNewSession || hasMoved) {
            let change: ShardChange =
                switch new.state {
                case .held: .held(by: new.home)
                case .grace: .ended
                case .lost: .lost
                }
            var shard = FleetEvent.ShardNews(new, of: pool, isNewSession: isNewSession)
            if isNewSession, new.state == .held, new.isOfCluster {
                shard.arrival = arrival(of: new, after: old)
            }
            news.append(.shard(shard, change))
        } else if new.isHeard, old?.isHeard != true || old?.cluster != new.cluster {
            news.append(.shardDetails(FleetEvent.ShardNews(new, of: pool)))
        }
    }
}

extension ShardPool.Holder {
    /// False for a session of a former coordinator, until its bot beats.
    var isHeard: Bool { lastBeat.milliseconds > 0 }
}

extension Array {
    /// Whether both share their storage, and are therefore equal.
    func isShared(with other: Self) -> Bool {
        withUnsafeBufferPointer { mine in
            other.withUnsafeBufferPointer { $0.baseAddress == mine.baseAddress && $0.count == mine.count }
        }
    }
}
