import Membership
import Sharding
import Testing

@testable import GossipCore
@testable import Operations

@Suite("The changes of a pool between two pictures")
struct PoolDifferenceTests {
    private static let elsewhere = NodeID(high: 0, low: 1)

    private typealias Difference = (news: [FleetEvent.News], ages: PoolAges)

    /// Shards 0 and 2 of four held, 1 in its grace.
    private func difference(
        from old: ShardPool = .sample(), _ change: (inout ShardPool) -> Void
    ) -> Difference {
        var picture = FleetPicture.sample()
        let ages = PoolAges(old, after: nil, isWatched: false, in: Assessment(picture))
        picture.version += 1
        picture.generatedAt.milliseconds += 1_000
        var new = old
        change(&new)
        return (
            PoolDifference(from: old, to: new).news,
            PoolAges(new, after: (old, ages), isWatched: true, in: Assessment(picture))
        )
    }

    private func told(_ difference: Difference) -> [String] {
        difference.news.compactMap { news in
            guard case .shard(let shard, let change) = news else { return nil }
            return "\(shard.shard) \(change.label) \(shard.homeName ?? "")"
        }
    }

    @Test("Equal pictures have no events and no changed rows")
    func nothing() {
        let difference = difference { _ in }
        #expect(difference.news.isEmpty)
        #expect(difference.ages.changedIn == [7, 7, 7, 7])
    }

    @Test("A beat changes its row, but is no event")
    func beat() {
        let difference = difference { $0.holders[2].endsAt.milliseconds += 5_000 }
        #expect(difference.news.isEmpty)
        #expect(difference.ages.changedIn == [7, 7, 8, 7])
        #expect(difference.ages.reshapedIn == 7)
    }

    @Test("A lease whose end differs by only a few milliseconds does not change its row")
    func toldAgain() {
        let difference = difference { pool in
            pool.holders[0].endsAt.milliseconds += 3
            pool.holders[2].freeAt.milliseconds -= 3
        }
        #expect(difference.ages.changedIn == [7, 7, 7, 7])
    }

    @Test("A shard that is held, ended, lost or free is one event, with its current or last home")
    func changes() {
        let now = FleetPicture.instant.milliseconds
        let difference = difference { pool in
            pool.holders[0].state = .lost
            pool.holders[2].state = .grace
            pool.holders.append(ShardPool.holder(3, .held))
            pool.holders.remove(at: 1)
        }
        #expect(told(difference) == ["0 lost node-a", "1 free node-a", "2 ended node-a", "3 held node-a"])
        #expect(difference.ages.changedIn == [8, 8, 8, 8])
        #expect(difference.ages.stateSince.map(\.milliseconds) == Array(repeating: now + 1_000, count: 4))
    }

    @Test("A session that moves to another home is an event, and the shard keeps the age of its state")
    func move() {
        let difference = difference { pool in
            pool.holders[0].home = Self.elsewhere
            pool.holders[0].homeName = "node-b"
        }
        #expect(told(difference) == ["0 held node-b"])
        #expect(difference.ages.stateSince[0] == FleetPicture.instant)
    }

    @Test("After a pool has grown, readers need all rows, and shards keep the ages of their states")
    func growth() {
        let difference = difference { $0.size = PoolSize(shards: 6, buckets: 1, source: .discord) }
        #expect(difference.news.isEmpty)
        #expect(difference.ages.reshapedIn == 8)
        #expect(difference.ages.changedIn.count == 6)
        let former = FleetPicture.instant
        #expect(difference.ages.stateSince.map { $0 == former } == [true, true, true, true, false, false])
    }

    @Test("A pool that shrank keeps the rows beyond its end until their sessions are gone")
    func shrinking() {
        var small = ShardPool.sample()
        small.size = PoolSize(shards: 1, buckets: 1, source: .discord)
        let shrunk = difference { $0.size = small.size }
        #expect(shrunk.news.isEmpty)
        #expect(shrunk.ages.changedIn.count == 3)
        let gone = difference(from: small) { $0.holders.removeLast() }
        #expect(told(gone) == ["2 free node-a"])
        #expect(gone.ages.reshapedIn == 8)
        #expect(gone.ages.changedIn.count == 2)
    }

    @Test("At a first look only a session of the last seconds is an event, and the rows have their own times")
    func firstLook() {
        var (picture, pool) = (FleetPicture.sample(), ShardPool.sample(shards: 3))
        picture.generatedAt.milliseconds += 65_000
        pool.holders[2].since = picture.generatedAt.earlier(by: 500)
        let ages = PoolAges(pool, after: nil, isWatched: false, in: Assessment(picture))
        #expect(told((PoolDifference(firstLookAt: pool, in: picture).news, ages)) == ["2 held node-a"])
        #expect(ages.stateSince.map { picture.generatedAt.age(of: $0) } == [65_000, 5_000, 500])
    }

    @Test("A new coordinator that learns the node of a bot has seen no move")
    func inherited() {
        var old = ShardPool.sample()
        (old.holders[0].home, old.holders[0].homeName) = (NodeID(high: 0, low: 0), nil)
        #expect(told(difference(from: old) { $0 = .sample() }).isEmpty)
    }
}
