package import GossipCore
package import Membership
import Sharding

/// Finds the `changes` of the JSON webhook, which `notices` has superseded (docs/deprecated.md). A change is reported once it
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

    private enum Subject: Hashable {
        case number(String)
        case health(String)
        case shard(String, Int)
    }

    private struct Sighting {
        var subject: Subject
        /// nil while the state is not known.
        var item: Item?
        var since: WallTime?
    }

    private var reported: [Subject: Item] = [:]
    private var pending: [Subject: (item: Item, at: Instant, wall: WallTime)] = [:]
    private var steadyAt: Instant?
    private var nextLook = Instant.zero

    package init() {}

    package mutating func look(at picture: FleetPicture, now: Instant, wall: WallTime) -> [Item] {
        guard now >= nextLook, picture.isReadyToReport || steadyAt != nil else { return [] }
        nextLook = now + NoticeQueue.gather
        let steadyAt = steadyAt ?? now + ProblemWatch.warmUp
        self.steadyAt = steadyAt
        let former = (reported: reported, pending: pending)
        (reported, pending) = ([:], [:])
        var due: [Item] = []
        for sighting in Self.clusters(picture) + picture.pools.flatMap(Self.shards) {
            let (subject, before) = (sighting.subject, former.reported[sighting.subject])
            reported[subject] = before
            guard var item = sighting.item, item != before else { continue }
            let isOld = now < steadyAt && sighting.since.map { $0 < picture.status.startedAt } ?? false
            let isResting =
                ["up", "free"].contains(item.change) && before?.change ?? item.change == item.change
            let seen =
                former.pending[subject].flatMap { $0.item == item ? $0 : nil } ?? (
                    item: item, at: now, wall: wall
                )
            if isOld || isResting {
                reported[subject] = item
            } else if now - seen.at < ProblemWatch.patience {
                pending[subject] = seen
            } else {
                reported[subject] = item
                item.at = seen.wall
                due.append(item)
            }
        }
        return due
    }

    private static func clusters(_ picture: FleetPicture) -> [Sighting] {
        picture.fleets.flatMap(\.clusters).flatMap { cluster in
            let numbered = Item(
                kind: "cluster", change: "numbered", identity: cluster.identity, fleet: cluster.fleet,
                number: cluster.number?.value)
            var health = numbered
            (health.change, health.reason) = (cluster.isUp ? "up" : "down", cluster.down?.label)
            return [
                Sighting(
                    subject: .number(cluster.identity), item: cluster.number == nil ? nil : numbered,
                    since: cluster.since),
                Sighting(
                    subject: .health(cluster.identity),
                    item: cluster.isKnown && !cluster.isRetired ? health : nil,
                    since: cluster.since),
            ]
        }
    }

    private static func shards(_ pool: ShardPool) -> [Sighting] {
        let holders = Dictionary(pool.holders.map { ($0.shard, $0) }) { first, _ in first }
        return (0..<(pool.size?.shards ?? 0)).map { shard in
            let holder = holders[shard]
            let cluster = holder?.state == .held ? holder?.cluster : nil
            let item = Item(
                kind: "shard", change: holder?.state.rawValue ?? "free", identity: cluster?.identity,
                fleet: cluster?.fleet, number: cluster?.number?.value, application: pool.name, shard: shard,
                home: holder.map { $0.homeName ?? $0.home.description })
            // A new coordinator learns a bot's node from its next beat.
            let isKnown = holder.map { $0.state != .grace && $0.lastBeat.milliseconds > 0 } ?? true
            return Sighting(
                subject: .shard(pool.name, shard), item: isKnown ? item : nil, since: holder?.since)
        }
    }
}
