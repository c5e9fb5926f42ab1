import GossipCore
import Membership
import Sharding

// A test double of the voters' registers. Each register has one history, decided by a majority. If a proposer gets no
// answer, its change may have been made, may be made later, or never.
extension ShardWorld {
    /// The treatment of changes to the register `pool`.
    enum PoolChanges {
        case decided
        /// They are made, but the proposer does not learn of it, nor does the copy of the new coordinator show it.
        case unheard
        case lost
    }

    mutating func propose(_ key: RegisterKey, _ change: RegisterChange, by host: Int) {
        let life = hosts[host].life
        let span = UInt64(ShardOutbox.decisionSpan.nanoseconds)
        guard voters.contains(hosts[host].id) else {
            return schedule(.outcome(host: host, life: life, key, .unknown), after: 1_000_000)
        }
        if let late = slotsAreLate[host], key != ShardRegisters.pool(application) {
            schedule(.outcome(host: host, life: life, key, .unknown), after: span)
            return schedule(
                .decision(host: host, life: life, key, change, isTold: false), after: late * 1_000_000)
        }
        if perMille(options.unknownPerMille), !isHealed {
            facts.count("unknown outcomes")
            schedule(.outcome(host: host, life: life, key, .unknown), after: span)
            if chance(3) { return }
            let late = chance(2) ? milliseconds(0..<900) : milliseconds(0..<90_000)
            return schedule(.decision(host: host, life: life, key, change, isTold: false), after: late)
        }
        schedule(
            .decision(host: host, life: life, key, change, isTold: true),
            after: milliseconds(1..<2 + 2 * options.delayMeanMilliseconds))
    }

    mutating func decide(
        _ host: Int, _ life: Int, _ key: RegisterKey, _ change: RegisterChange, _ isTold: Bool
    ) {
        let isPool = key == ShardRegisters.pool(application)
        guard !isTold || hasMajority(host), !isPool || poolChanges != .lost else {
            return schedule(
                .outcome(host: host, life: life, key, .unknown), after: milliseconds(800..<1_000))
        }
        let next = change.applied(to: registers[key]) ?? registers[key]
        let term = record?.term
        registers[key] = next
        if isPool {
            if record?.term != term { facts.count("coordinators") }
            accept(next, by: host)
        }
        guard isTold else { return facts.count("late decisions") }
        let isHeard = !isPool || poolChanges == .decided
        schedule(
            .outcome(host: host, life: life, key, isHeard ? .decided(next) : .unknown),
            after: milliseconds(1..<2 + 2 * options.delayMeanMilliseconds))
    }

    /// Passes an outcome to a host. If the host was cut off after the decision, it does not learn of it.
    mutating func learn(_ key: RegisterKey, _ outcome: GossipCore.Outcome, at host: Int) {
        let isLost = hosts[host].pausedUntil <= time && !hasMajority(host)
        handle(.decided(key, isLost ? .unknown : outcome), at: host)
    }

    /// Copies a decided value to at least a majority of the hosts.
    private mutating func accept(_ value: [UInt8]?, by host: Int) {
        for other in hosts.indices where hosts[other].shards != nil && hosts[other].pausedUntil <= time {
            if other == coordinator, poolChanges == .unheard { continue }
            if other == host || !isCut(host, other), !chance(8) { hosts[other].copy = value }
        }
    }

    /// The register `pool` as this voter last accepted it. It may lack later decisions.
    func copy(at host: Int) -> [UInt8]? { hosts[host].copy }

    /// Whether the host is a voter and reaches a majority of all voters, itself included, in both directions.
    private func hasMajority(_ host: Int) -> Bool {
        guard voters.contains(hosts[host].id) else { return false }
        let reached = hosts.filter { other in
            voters.contains(other.id) && other.shards != nil && other.pausedUntil <= time
                && (other.index == host || !isCut(host, other.index) && !isCut(other.index, host))
        }
        return reached.count * 2 > voters.count
    }

    func isCut(_ from: Int, _ to: Int) -> Bool { cuts[from * hosts.count + to] }
}
