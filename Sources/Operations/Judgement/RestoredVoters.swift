import GossipCore
import Membership

/// What to do about voters whose state directories were restored from backups (docs/operating/disks.md).
enum RestoredVoters {
    /// Whether the others are too few to decide, even if all of them run. Then the mesh cannot heal by itself.
    static func needRecovery(_ margin: Margin) -> Bool {
        margin.voters.count { $0.state == .restored } * 2 > margin.voters.count
    }

    /// Every node names the same one: a voter that has not resigned has the newest votes.
    static func recovery(_ margin: Margin) -> Phrase {
        let newest = margin.voters.first { $0.state == .voting || $0.state == .catchingUp }
        guard let name = (newest ?? margin.voters.first { $0.state == .restored })?.name else { return "" }
        return """
            If you still have the state directories from before the restore, put them back. Otherwise stop all nodes. On \
            \(node: name), run \(command: "member-agent recover-voters"), and start the node. On each other node, run the \
            \(command: "adopt") command that it prints, and start the node. Numbers that any running node knows are kept.
            """
    }

    static func problems(_ margin: Margin) -> [Problem] {
        let remedy: Phrase =
            if margin.votingCount * 2 > margin.voters.count {
                "Wait a minute: it copies the votes of the others and votes again, or another node takes over its vote."
            } else if needRecovery(margin) {
                "Too few other voters are left to repair it. Recover the majority first."
            } else {
                "Bring the other voters back. Then it copies their votes, and votes again."
            }
        return margin.voters.filter { $0.state == .restored }.map { voter in
            Problem(
                .oldCopy, voter.name, .warning, "Node \(node: voter.name) no longer votes",
                why: "Its state directory is an old copy.", remedy: remedy)
        }
    }
}
