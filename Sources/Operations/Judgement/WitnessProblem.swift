import GossipCore
import Membership
import Sharding

/// Says where `--without-majority witness` behaves as `stop`, and why (docs/internals/fail-open.md).
enum WitnessProblem {
    static func find(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        guard evidence.settings.shardTerms.asksWitness, evidence.picture.members.count > 1,
            pool.holders.contains(where: \.isRunning)
        else { return nil }
        let blocks = evidence.blocks.filter { !$0.isRetired }.compactMap(\.block).filter {
            $0.application == pool.application
        }
        func problem(_ why: Phrase, _ remedy: Phrase) -> Problem {
            Problem(
                .witness, pool.name, .notice,
                "The bot\(PoolProblems.suffix(pool)) would stop without a majority", why: why,
                remedy: remedy)
        }
        if blocks.isEmpty || blocks.contains(where: { $0.adapter == .missing }) {
            return problem(
                "The witness needs an adapter in every program, under \(command: "member-agent exec --processes").",
                "")
        }
        guard evidence.picture.meshLevel >= Feature.signs.level else {
            return problem(
                "The witness needs release 0.7.0 or later.",
                "Upgrade all nodes, each exec, and the bot's adapter.")
        }
        guard blocks.contains(where: \.wasProven), let node = pool.health.standbys.unsignedAt else {
            return nil
        }
        return problem(
            "An exec or adapter at \(evidence.name(of: node)) is too old for the witness, or runs single shards. A host that is cut off would not see it take over.",
            """
            Upgrade member-agent and the bot's adapter there to 0.7.0 or later, and restart \
            \(command: "member-agent exec --processes").
            """)
    }
}

extension Evidence {
    /// Whether the clusters of this host outlast the loss of the majority.
    var clustersRunOn: Bool {
        let adapters = blocks.filter { !$0.isRetired }.compactMap(\.block?.adapter)
        return !adapters.isEmpty
            && (picture.status.voting.voters == [picture.status.own.id]
                || settings.shardTerms.asksWitness && picture.meshLevel >= Feature.signs.level
                    && adapters.allSatisfy { $0 == .withSigns }
                    && picture.pools.allSatisfy { $0.health.standbys.unsignedAt == nil })
    }
}
