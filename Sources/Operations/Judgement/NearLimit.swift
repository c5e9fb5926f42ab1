import GossipCore
import Membership

/// A limit of docs/reference/limits.md that is 80 % used, or more.
struct NearLimit: Hashable, Sendable {
    var problem: Problem

    /// - Returns: nil below 80 %.
    init?(_ name: String, _ used: Int, of limit: Int, then effect: String, _ remedy: String) {
        guard used * 5 >= limit * 4 else { return nil }
        problem = Problem(
            .limit, name, .warning, "The mesh uses \(used * 100 / limit) % of its \(limit) \(name)",
            why: "At the limit, \(effect).",
            remedy: "\(remedy)")
    }

    static func all(_ usage: Findings.Usage) -> [NearLimit] {
        let refusal = "new clusters are refused"
        return [
            NearLimit(
                "clusters", usage.clusters, of: Findings.Usage.clustersMax, then: refusal,
                "Lower --retention-days, or give bots lasting names."),
            NearLimit(
                "registrations", usage.registrations, of: Findings.Usage.registrationsMax, then: refusal,
                "Those of forgotten clusters are removed within two hours, once all nodes are upgraded."),
            NearLimit(
                "members", usage.members, of: Limits.membersMax,
                then: "nodes that are gone are dropped early, and may be listed again",
                "Keep the state directories of nodes across restarts."),
            NearLimit(
                "entries of the map", usage.entries, of: Limits.entriesMax, then: refusal,
                "Each change of voters keeps one. Give short-lived nodes --no-vote."),
            NearLimit(
                "registers", usage.registers, of: Limits.registersMax, then: "new clusters get no number",
                "Each fleet keeps some. Reuse the names of fleets."),
            NearLimit(
                "numbers of a fleet", usage.highestNumber, of: Int(Limits.numberMax),
                then: "new clusters of that fleet get no number",
                "Move its bots to a fleet with another name."),
        ].compactMap(\.self)
    }
}
