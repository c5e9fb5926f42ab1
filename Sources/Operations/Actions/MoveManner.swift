import GossipCore
import Membership
import Sharding

/// Why each bot has to stop before the next one starts.
enum NoStandbys: Equatable, CustomStringConvertible {
    case turnedOff, noAdapter, lowLevel, fewIdentifies, noRoom, noMemory

    var description: String {
        switch self {
        case .turnedOff: "standbys are turned off"
        case .noAdapter: "standbys need `exec` and an adapter"
        case .lowLevel: "standbys need feature level \(Feature.standbys.level.number)"
        case .fewIdentifies: "too few identifies are left today"
        case .noRoom: "the hosts have no room for standbys"
        case .noMemory: "the hosts have too little free memory for standbys"
        }
    }
}

/// Decides whether standbys take over: once for each pool, and then for each process.
struct MoveManner: Sendable {
    private var standbys: [ApplicationID: Bool] = [:]
    /// False once it has waited in vain, so that a bot that is down is repaired without further delay.
    private var awaitsConnections = true

    private static let reconnectSpan = Instant.Span.seconds(15)

    func usesStandbys(in pool: ShardPool) -> Bool { standbys[pool.application] == true }

    private func isPatient(_ input: ActionInput, _ log: ActionLog) -> Bool {
        log.waited(at: input.now) < min(Self.reconnectSpan, input.options.timeout / 2)
    }

    /// - Returns: false while it waits for room, or for a beat.
    mutating func decide(
        for targets: [ShardPool.Holder], in pool: ShardPool, _ input: ActionInput, _ log: inout ActionLog
    ) -> Bool {
        if standbys[pool.application] != nil { return true }
        let reason = Rollout.whyNoStandbys(for: targets, in: pool, input.goal, input.options, input.check)
        if reason == .noRoom || reason == .noMemory, log.awaitsRoom(in: pool, input) { return false }
        // The figures of a new process can overtake the beat that tells of its adapter.
        if reason == .noAdapter, isPatient(input, log),
            input.check.picture.clusters(of: pool).contains(where: {
                $0.block?.adapter == .withSigns && $0.block?.shards.contains(targets[0].shard) == true
            })
        {
            log.wait = .unheardShards(mayForce: false)
            return false
        }
        standbys[pool.application] = reason == nil
        log.steps.append(Rollout.manner(reason))
        return true
    }

    /// - Returns: nil while the process of this shard has to wait.
    mutating func way(
        for holder: ShardPool.Holder, in pool: ShardPool, _ input: ActionInput, _ log: inout ActionLog
    ) -> ProcessMove.Way? {
        guard usesStandbys(in: pool), holder.report.hasGate else { return .stop }
        let process = pool.shards(ofProcessOf: holder)
        if process.contains(where: \.isRunning) {
            let plan = input.check.plan(pool, emptied: input.emptied)
            if let node = plan.node(for: process) { return .standby(at: node) }
            if plan.shortage(for: process, isReturned: true) == .noMemory {
                if log.awaitsRoom(in: pool, input) { return nil }
                log.steps.append(
                    "No host has the memory for a standby of \(pool.label(of: process)), so its process stops first"
                )
                return .stop
            }
            if pool.health.standbys.isRoomComing { log.onProgress(at: input.now) }
            log.wait = .room(isRequired: true)
            return nil
        }
        let name = pool.label(of: process)
        if awaitsConnections, !holder.isRetry,
            isPatient(input, log)
        {
            log.wait = .shards(name, .reconnect)
            return nil
        }
        awaitsConnections = false
        log.steps.append("The process of \(name) is not connected, so it stops without a standby")
        return .stop
    }
}
