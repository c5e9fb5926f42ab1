import GossipCore
import Membership

/// What the nodes that read Prometheus say is wrong with it.
enum PrometheusProblems {
    static let ambiguousSubject = "ambiguous labels"
    static let unmatchedSubject = "labels"

    static func find(_ evidence: Evidence) -> [Problem] {
        let readers = evidence.picture.prometheusReaders
        guard let first = readers.first, let (node, status) = readers.last else { return [] }
        var problems: [Problem] = []
        if status.isAmbiguous {
            problems.append(
                Problem(
                    .prometheus, ambiguousSubject, .warning,
                    "Prometheus has several bots under one cluster label",
                    why: "\(status.failure). These clusters have only pushed values.",
                    remedy: """
                        If Prometheus also scrapes the bots of another mesh, select your own with --prometheus-selector, \
                        such as \(command: #"namespace="production""#). Otherwise give each bot its own cluster_id.
                        """))
        }
        if first.status.isFailing {
            let effect: Phrase =
                status.isFailing
                ? "The view has only pushed values." : "The job passes to node \(node: node.name)."
            problems.append(
                Problem(
                    .prometheus, "", .warning,
                    "Node \(node: first.node.name) cannot get values from Prometheus",
                    why: "\(first.status.failure). \(effect)",
                    remedy:
                        "Check Prometheus, and that node's --namespace and --prometheus settings. Its log has the whole error."
                ))
        }
        if !status.unmatched.isEmpty {
            problems.append(
                Problem(
                    .prometheus, unmatchedSubject, status.isMismatch ? .warning : .notice,
                    "Prometheus has cluster labels that match no identity",
                    why: "Their values are not shown: \(status.unmatched).",
                    remedy: """
                        Give each bot the same cluster_id and fleet_id, or let Prometheus find the bots at /api/fleet/targets. \
                        If these are bots of another mesh, set --prometheus-selector. If another label names the bots, set \
                        --prometheus-cluster-label.
                        """
                ))
        }
        return problems
    }
}
