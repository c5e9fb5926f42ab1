import GossipCore
import Membership
import Sharding
import Synchronization

/// Follows the requests of bots that name their cluster, to tell when one is without a shard of its own accord. A crash ends
/// a session without a request, or with `Rollcall-Crashed`, so that cluster stays a problem.
final class ClusterSessions: Sendable {
    fileprivate struct State {
        /// With the time at which each session's promise ends, in nanoseconds.
        var sessions: [String: [SessionID: UInt64]] = [:]
        var clusters: [SessionID: String] = [:]
        var sweptAt: UInt64 = 0
    }

    private static let sweepNanoseconds: UInt64 = 60_000_000_000

    private let state = Mutex(State())

    /// - Parameter named: the header `Rollcall-Cluster`. After `/connect` it is only needed if this node has restarted.
    /// - Returns: a cluster, and whether it is idle now; nil if the request says nothing about that.
    func take(_ request: ShardRequest, _ answer: ShardAnswer, named: String?, at now: UInt64) -> (
        String, isIdle: Bool
    )? {
        state.withLock { state in
            if now - min(now, state.sweptAt) > Self.sweepNanoseconds { state.sweep(at: now) }
            switch (request, answer) {
            case (.connect, .connected(let session, _, _, _, let promise, _, _)),
                (.beat(_, let session, _), .renewed(let promise, _, _, _)):
                guard let cluster = named ?? state.clusters[session] else { return nil }
                state.clusters[session] = cluster
                state.sessions[cluster, default: [:]][session] = now + UInt64(max(promise.nanoseconds, 0))
                return (cluster, false)
            case (.disconnect(_, let session, _), .done), (.switchOver(_, let session, _), .done):
                guard let cluster = state.clusters.removeValue(forKey: session) ?? named else { return nil }
                state.sessions[cluster]?[session] = nil
                return state.holdsShard(cluster, at: now) ? nil : (cluster, true)
            case (.connect, .noShards):
                return named.flatMap { state.holdsShard($0, at: now) ? nil : ($0, true) }
            default: return nil
            }
        }
    }
}

extension ClusterSessions.State {
    fileprivate func holdsShard(_ cluster: String, at now: UInt64) -> Bool {
        sessions[cluster]?.values.contains { now < $0 } ?? false
    }

    fileprivate mutating func sweep(at now: UInt64) {
        sessions = sessions.mapValues { $0.filter { now < $0.value } }.filter { !$0.value.isEmpty }
        clusters = clusters.filter { [sessions] session, cluster in sessions[cluster]?[session] != nil }
        sweptAt = now
    }
}
