import GossipCore
import Sharding

/// One shard of a `HeldGrant`.
struct HeldShard: Sendable {
    /// Its `end` moves with each accepted beat.
    private(set) var grant: ShardGrant
    /// The state that the beats carry; nil unless a program that reports runs on the shard.
    var health: ProgramHealth.State?
    /// The time of its first event, once it is no standby any more; zero for new events only.
    private(set) var beginsAt: UInt64 = 0
    /// nil unless its adapter switches in steps.
    var progress: SwitchProgress?
    /// From the last accepted beat.
    var order: Switching.Order?

    /// Whether its program has seen another one answer here since the last renewal.
    var hasGivenWay = false

    init(_ grant: ShardGrant) { self.grant = grant }

    var number: Int { grant.shard }
    var isStandby: Bool { grant.isStandby }
    /// Whether the program reports, and is not connected.
    var isOffline: Bool { health.map { $0 != .connected } ?? false }
    var isHung: Bool { if case .hung = health { true } else { false } }
    /// Whether the last answer said that its standbys are ready.
    var isAskedToSwitch: Bool { if case .step(.close) = order { true } else { order == .now } }

    func isTold(toCommit attempt: UInt64) -> Bool {
        if case .step(.commit(attempt, _)) = order { true } else { false }
    }

    var isInStep: Bool {
        switch progress {
        case .saved, .pledged, .restoring, .restored: true
        case .idle, .returned, nil: false
        }
    }

    mutating func renew(until end: Instant, _ order: Switching.Order?) {
        (grant.end, self.order) = (end, nil)
        switch order {
        case .at(let time) where isStandby: (grant.isStandby, beginsAt) = (false, time)
        case .now where isStandby: grant.isStandby = false
        default: self.order = order
        }
    }
}

extension [HeldShard] {
    /// Such as `shards 0, 1 of 4`.
    var names: String {
        let all = map(\.number).sorted()
        let isRange = count > 8 && all[count - 1] - all[0] == count - 1
        let numbers = isRange ? "\(all[0]) to \(all[count - 1])" : all.map { "\($0)" }.joined(separator: ", ")
        return "shard\(count == 1 ? "" : "s") \(numbers) of \(first?.grant.shards ?? 0)"
    }
}
