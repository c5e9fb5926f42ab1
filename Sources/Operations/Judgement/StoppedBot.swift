import GossipCore
import Membership
import Sharding

/// All that the judge says of a bot that an operator has stopped. The other rules do not see such a bot.
struct StoppedBot {
    let pool: ShardPool
    /// Of its clusters, by identity.
    private(set) var phases: [String: ClusterPhase] = [:]
    private let unconfirmed: [StopProgress.Host]

    /// As long as `member-agent stop` waits.
    static let patience = Instant.Span.seconds(120)

    init(_ pool: ShardPool, _ picture: FleetPicture) {
        self.pool = pool
        var known = pool
        // This node has not asked the coordinator, so it misses no answer.
        if picture.findings.pools[pool.application] == .absent {
            (known.source, known.holders) = (.followed, [])
        }
        unconfirmed = StopProgress(known, picture).unconfirmed
        let names = Set(unconfirmed.filter { $0.reason == .nodeUnreachable }.map(\.name))
        let unreachable = Set(picture.members.filter { names.contains($0.record.name) }.map(\.record.id))
        for cluster in picture.clusters(of: pool) where !cluster.isUp {
            phases[cluster.identity] = unreachable.contains(cluster.home) ? .unknown : .stopped
        }
    }

    var headline: Phrase {
        let doubt: Phrase = unconfirmed.isEmpty ? "" : ", but \(haveNotConfirmed) that"
        return
            "The bot\(PoolProblems.suffix(pool)) is stopped\(doubt). Start it again with \(command("resume"))"
    }

    var problem: Problem? {
        guard !unconfirmed.isEmpty else { return nil }
        let advice: Phrase =
            unconfirmed.contains { $0.reason == .nodeUnreachable }
            ? "Start the nodes that do not answer, or \(command: "forget") those that are gone for good."
            : "Look for the bot's processes there, and end them."
        return Problem(
            .stop, pool.name, .warning, "\(haveNotConfirmed) the stop\(PoolProblems.suffix(pool))",
            why: "The bot may still be running there.", remedy: "\(advice) Then repeat \(command("stop"))")
    }

    private var haveNotConfirmed: Phrase {
        let names = Set(unconfirmed.map(\.name)).sorted()
        return "\(.list(names.map { "\(command: $0)" })) \(names.count == 1 ? "has" : "have") not confirmed"
    }

    private func command(_ verb: String) -> Phrase {
        let choice = pool.name == ShardApplication.defaultName ? [] : ["--application", pool.name]
        return "\(command: Phrase.shell(["member-agent", verb] + choice))"
    }
}

extension FleetPicture {
    /// Without the pools and clusters of stopped bots.
    var withoutStoppedBots: FleetPicture {
        var rest = self
        for pool in pools where pool.stop.isStopped {
            rest.pools.removeAll { $0.application == pool.application }
            rest.findings.pools[pool.application] = nil
            for place in rest.fleets.indices {
                rest.fleets[place].clusters.removeAll { $0.block?.application == pool.application }
            }
            rest.fleets.removeAll(where: \.clusters.isEmpty)
        }
        return rest
    }
}
