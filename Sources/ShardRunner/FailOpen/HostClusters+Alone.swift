import GossipCore
import Membership
import Sharding

/// Starts clusters and gives turns while no coordinator does (docs/internals/fail-open.md).
extension HostClusters {
    mutating func advanceAlone(at now: Instant, _ outbox: inout HostOutbox) {
        fallbacks.advance(at: now, &outbox)
        fallbacks.memory.review(processes, host: host, fleet: fleet, isLast: false, at: now, &outbox)
        while phase == .running, room > 0, let cluster = fallbacks.memory.takeDue(beside: processes, at: now)
        {
            restore(cluster, at: now, &outbox)
        }
        let wereInUse = fallbacks.turns.areInUse
        let turns = fallbacks.turns.serve(&processes, at: now, &outbox)
        if fallbacks.turns.areInUse, !wereInUse {
            line.forgetAll()
            outbox.turns?.removeAll()
            for place in processes.indices { hand(.tick, to: place, at: now, &outbox) }
        }
        for (place, shard) in turns { hand(.ownTurn(shard: shard), to: place, at: now, &outbox) }
    }

    private mutating func restore(_ cluster: Holdings.Cluster, at now: Instant, _ outbox: inout HostOutbox) {
        let former = fallbacks.memory.former
        // Under the name of this boot, its next claim would replace the leases that it is about to renew.
        if !cluster.wasReturned { host = former.host }
        fleet = fleet ?? (former.fleet.isEmpty ? nil : former.fleet)
        (hasAdapter, restarts.policy.isProven) = (hasAdapter || cluster.mandate.kind == .witness, true)
        share.assume(shards: cluster.shards)
        if outbox.facts?.identifiesLeft ?? 0 == 0 {
            var known = HostFacts(fleet: former.fleet, nodes: 1, heartbeatSeconds: 15, shards: cluster.shards)
            (known.buckets, known.identifiesLeft) = (cluster.mandate.buckets, cluster.mandate.identifies)
            outbox.facts = known
            silentStarts.take(known)
        }
        outbox.effects.append(
            .log(
                .warning, "No majority answers. Starting \(cluster.identity), which this host has last held.")
        )
        begin(cluster.grants(endingAt: now), remembered: cluster, at: now, &outbox)
    }
}
