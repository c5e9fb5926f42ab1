import GossipCore
import Membership
import Sharding

/// Says where `--without-majority witness` behaves as `stop`, and why (docs/fail-open.md).
enum WitnessProblem {
    static func find(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        guard evidence.settings.shardTerms.asksWitness, evidence.picture.members.count > 1,
            pool.holders.contains(where: \.isRunning)
        else { return nil }
        let blocks = evidence.blocks.filter { !$0.isRetired }.compactMap(\.block).filter {
            $0.application == pool.application
        }
        func problem(of proof: WitnessProof? = nil, _ why: Phrase, _ remedy: Phrase) -> Problem {
            let shards = blocks.filter { $0.witness == proof }.flatMap(\.shards).sorted()
            let subject: Phrase =
                shards.isEmpty ? "The bot\(PoolProblems.suffix(pool))" : Evidence.shards(shards, of: pool)
            return Problem(
                .witness, pool.name, .notice, "\(subject) would stop without a majority", why: why,
                remedy: remedy)
        }
        let proofs = blocks.map(\.witness)
        if proofs.isEmpty || proofs.contains(.noGate) {
            return problem(
                of: .noGate,
                "Only a program with an adapter, under \(command: "member-agent exec --processes"), can use the witness.",
                "")
        }
        if proofs.contains(.noToken) {
            return problem(
                of: .noToken, "The witness needs a bot token that Discord accepts.",
                "Set DISCORD_TOKEN in the environment of \(command: "member-agent exec"), and restart it.")
        }
        let test: Phrase =
            "A host tests that when a process starts, at most every ten minutes. If this note stays: \(command: "member-agent restart --all")"
        return switch WitnessProof(ofPool: proofs) {
        case .prompt: nil
        case .late: problem("Discord has counted an identify too late to be a witness.", test)
        default:
            problem(
                "No host has seen yet that Discord counts identifies promptly, which the witness needs.", test
            )
        }
    }
}

extension Evidence {
    /// Whether the clusters of this host outlast the loss of the majority.
    var clustersRunOn: Bool {
        let proofs = blocks.filter { !$0.isRetired }.compactMap(\.block?.witness)
        return !proofs.isEmpty && picture.status.voting.voters == [picture.status.own.id]
            || settings.shardTerms.asksWitness && WitnessProof(ofPool: proofs) == .prompt
    }
}
