package import GossipCore
import Membership
import Sharding

/// Makes the `changes` of the JSON webhook, which `notices` has superseded (docs/reference/deprecated.md). A change is reported once it
/// has lasted for `ProblemWatch.patience`, so a quick restart sends nothing.
package struct DeprecatedChanges {
    package struct Item: Hashable, Sendable {
        package var at: WallTime?
        /// `cluster` or `shard`.
        package var kind: String
        /// `numbered`, `up` or `down`; `held`, `lost` or `free`.
        package var change: String
        package var identity: String?
        package var fleet: String?
        package var number: UInt32?
        package var reason: String?
        package var application: String?
        package var shard: Int?
        package var home: String?
    }

    private enum Subject: Hashable, Comparable {
        case cluster(String, Aspect)
        case shard(String, Int)

        enum Aspect: Comparable { case number, health }
    }

    /// What the webhook has been told, or is taken to know.
    private var reported: [Subject: Item] = [:]
    /// The subjects that changed, and when they last did.
    private var pending: [Subject: Instant] = [:]
    private var nextLook = Instant.zero

    package init() {}

    package mutating func look(at batch: ChangeStream.Batch, now: Instant) -> [Item] {
        let picture = batch.assessment.picture
        for event in batch.events { note(event, start: picture.status.startedAt) }
        guard now >= nextLook else { return [] }
        nextLook = now + NoticeQueue.gather
        let due = pending.filter { now - $0.value >= ProblemWatch.patience }
        guard !due.isEmpty else { return [] }
        let clusters = Dictionary(picture.fleets.flatMap(\.clusters).map { ($0.identity, $0) }) { $1 }
        let resting = Set(picture.pools.filter(picture.isResting).map(\.name))
        var items: [Item] = []
        for (subject, changedAt) in due.sorted(by: { $0.key < $1.key }) {
            var (item, isOld): (Item?, Bool) = (nil, false)
            switch subject {
            case .cluster(let identity, let aspect):
                if aspect == .health, let cluster = clusters[identity], let pool = picture.pool(of: cluster),
                    resting.contains(pool.name) || Self.isStarting(cluster, afterResumeOf: pool, picture)
                {
                    continue
                }
                item = clusters[identity].flatMap { Self.item(aspect, of: $0) }
            case .shard(let name, let shard):
                guard let pool = picture.pools.first(where: { $0.name == name }), picture.isFresh(pool),
                    !resting.contains(name)
                else {
                    continue
                }
                let place = pool.holders.position { $0.shard < shard }
                let holder = pool.holders.dropFirst(place).first.flatMap { $0.shard == shard ? $0 : nil }
                item = Self.item(shard, holder, of: pool)
                isOld = holder.map { $0.since < picture.status.startedAt } ?? false
            }
            pending[subject] = nil
            guard var item, item != reported[subject] else { continue }
            let before = reported.updateValue(item, forKey: subject)
            let isResting =
                ["up", "free"].contains(item.change) && before?.change ?? item.change == item.change
            if isResting || isOld && before == nil { continue }
            item.at = picture.wall(at: changedAt)
            items.append(item)
        }
        return items
    }

    private static func isStarting(
        _ cluster: FleetPicture.Cluster, afterResumeOf pool: ShardPool, _ picture: FleetPicture
    ) -> Bool {
        picture.phase(of: cluster) == .starting && pool.resumedAt.map { cluster.since <= $0 } == true
    }

    private mutating func note(_ event: FleetEvent, start: WallTime) {
        switch event.news {
        case .meshSeen(let assessment):
            for cluster in assessment.picture.fleets.flatMap(\.clusters) {
                for aspect in [Subject.Aspect.number, .health]
                where pending[.cluster(cluster.identity, aspect)] == nil {
                    if aspect == .health, assessment.picture.isStopped(cluster) {
                        pending[.cluster(cluster.identity, aspect)] = event.at.now
                    } else {
                        reported[.cluster(cluster.identity, aspect)] = Self.item(aspect, of: cluster)
                    }
                }
            }
        case .poolSeen(let pool):
            for holder in pool.holders
            where holder.since < start && reported[.shard(pool.name, holder.shard)] == nil {
                reported[.shard(pool.name, holder.shard)] = Self.item(holder.shard, holder, of: pool)
            }
            for shard in 0..<(pool.size?.shards ?? 0) { pending[.shard(pool.name, shard)] = event.at.now }
        case .cluster(let cluster, .forgotten):
            for aspect in [Subject.Aspect.number, .health] {
                reported[.cluster(cluster.identity.text, aspect)] = nil
            }
        case .cluster(let cluster, _): pending[.cluster(cluster.identity.text, .health)] = event.at.now
        case .number(let cluster): pending[.cluster(cluster.identity.text, .number)] = event.at.now
        case .shard(let shard, _), .shardDetails(let shard):
            pending[.shard(shard.application, shard.shard)] = event.at.now
        case .clockStep, .member, .drain, .restart, .voters, .majority, .resize, .problem, .problemEnded:
            break
        }
    }

    /// - Returns: nil while the state is not known.
    private static func item(_ aspect: Subject.Aspect, of cluster: FleetPicture.Cluster) -> Item? {
        var item = Item(
            kind: "cluster", change: "numbered", identity: cluster.identity, fleet: cluster.fleet,
            number: cluster.number?.value)
        if aspect == .number { return cluster.number == nil ? nil : item }
        (item.change, item.reason) = (cluster.isUp ? "up" : "down", cluster.down?.label)
        return cluster.isKnown && !cluster.isRetired ? item : nil
    }

    private static func item(_ shard: Int, _ holder: ShardPool.Holder?, of pool: ShardPool) -> Item? {
        guard shard < pool.size?.shards ?? 0, holder.map({ $0.state != .grace && $0.isHeard }) ?? true else {
            return nil
        }
        let cluster = holder?.state == .held ? holder?.cluster : nil
        return Item(
            kind: "shard", change: holder?.state.rawValue ?? "free", identity: cluster?.identity,
            fleet: cluster?.fleet, number: cluster?.number?.value, application: pool.name, shard: shard,
            home: holder.map { $0.homeName ?? $0.home.description })
    }
}
