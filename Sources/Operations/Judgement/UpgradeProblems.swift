import GossipCore
import Membership

/// An upgrade that is under way, and nodes that missed one.
enum UpgradeProblems {
    static func find(_ evidence: Evidence) -> [Problem] {
        guard evidence.picture.status.hasMajority else { return [] }
        let progress = UpgradeProgress(evidence.picture)
        return underWay(progress, evidence)
            + progress.outdated.map { node in
                Problem(
                    .outdatedNode, node.name, .warning, "Node \(node: node.name) runs an outdated release",
                    why:
                        "The mesh is at feature level \(Int(progress.meshLevel.number)), and this node is below it. Its bots run without the newer features.",
                    remedy: "Install the current release there, and restart the node.")
            }
    }

    private static func underWay(_ progress: UpgradeProgress, _ evidence: Evidence) -> [Problem] {
        let waiting = progress.waiting
        guard !waiting.isEmpty else { return [] }
        let window = Int(evidence.settings.rollbackWindow.seconds)
        let blocked: [Phrase] = waiting.filter { !$0.nodes.isEmpty }.map { feature, nodes in
            "The feature \"\(feature.rawValue)\" waits for \(.list(nodes.map { "\(node: $0)" })). "
        }
        return [
            Problem(
                .upgrade, "", .notice, blocked.isEmpty ? "All nodes are upgraded" : "An upgrade is under way",
                why: blocked.reduce("", +)
                    + "The mesh is at feature level \(Int(progress.meshLevel.number)).",
                remedy:
                    "The level rises \(window) s after the last node was upgraded. Until then, any node can go back."
            )
        ]
    }
}
