import GossipCore
import Membership

/// What the node that reads Prometheus says is wrong with it.
enum PrometheusProblems {
    static func find(_ evidence: Evidence) -> [Problem] {
        guard let (node, status) = evidence.picture.prometheusReader else { return [] }
        var problems: [Problem] = []
        if !status.failure.isEmpty {
            problems.append(
                Problem(
                    .prometheus, "", .warning, "Node \(node: node.name) cannot get values from Prometheus",
                    why: "\(status.failure). The view has only pushed values.",
                    remedy:
                        "Check Prometheus, and that node's --prometheus-url, secret and --namespace.  Its log has the error."
                ))
        }
        if !status.unmatched.isEmpty {
            problems.append(
                Problem(
                    .prometheus, "labels", status.isMismatch ? .warning : .notice,
                    "Prometheus has cluster labels that match no identity",
                    why: "Their values are not shown: \(status.unmatched).",
                    remedy:
                        "Give each bot the same cluster_id and fleet_id, or let Prometheus find the bots at /api/fleet/targets."
                ))
        }
        return problems
    }
}
