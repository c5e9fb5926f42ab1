import GossipCore
import Membership
import Sharding

/// Records each stop and resume of a bot. All keepers give it the same id, and the earliest time wins.
struct StopRecorder: Sendable {
    private var counts: [ApplicationID: StopCount] = [:]

    /// - Parameter correction: milliseconds to add to this node's clock.
    mutating func changes(in picture: FleetPicture, correction: Int64) -> [HistoryRecord] {
        picture.pools.compactMap { pool in
            let (stop, former) = (pool.stop, counts.updateValue(pool.stop.count, forKey: pool.application))
            // A new node also hears of a resume that is months old.
            guard stop.count != former, stop.isStopped || former?.isStopped == true, let time = stop.changedAt
            else { return nil }
            let change: HistoryChange = stop.isStopped ? .botStopped : .botResumed
            var record = HistoryRecord(
                .pool, key: "stop \(stop.count.number) \(pool.name)", at: time.shifted(by: correction),
                change.rawValue)
            record.application = pool.name
            return record
        }
    }
}
