import GossipCore
import Membership
import Sharding

/// Nodes that are set up differently, though they should be alike. `Judge` looks for them only when the picture has a new
/// version.
enum SetupProblems {
    static func find(_ evidence: Evidence) -> [Problem] {
        names(evidence) + settings(evidence) + keys(evidence) + UpgradeProblems.find(evidence)
            + RegionProblems.mainRegion(evidence)
    }

    private static func names(_ evidence: Evidence) -> [Problem] {
        guard Set(evidence.living.lazy.map(\.name)).count < evidence.living.count else { return [] }
        return Dictionary(grouping: evidence.living, by: \.name).filter { $0.value.count > 1 }.sorted {
            $0.key < $1.key
        }.map {
            name, members in
            Problem(
                .name, name, .warning, "\(members.count) nodes have the name \(node: name)",
                why: "They are at \(.list(members.map { "\($0.gossip.description)" })).",
                remedy: "Set another --name on one of them.")
        }
    }

    /// Nodes that promise shards for different times.
    private static func settings(_ evidence: Evidence) -> [Problem] {
        let told = evidence.picture.nodeNotices.values(of: evidence.living) {
            $0.applications.isEmpty ? nil : $0.terms
        }
        guard differ(told) else { return [] }
        var nodes: [ShardTerms: [Phrase]] = [:]
        for case (let member, let terms?) in zip(evidence.living, told) {
            nodes[terms, default: []].append("\(node: member.name)")
        }
        // The most common settings come first: the other nodes are probably the ones to change.
        let groups = nodes.sorted { ($1.value.count, $0.key.text) < ($0.value.count, $1.key.text) }
        return [
            Problem(
                .settings, "", .warning, "Nodes have different settings for shards",
                why: "\(.list(groups.map { "\($0.key.text) on \(.list($0.value))" })).",
                remedy:
                    "Set the same on all nodes, and restart them one by one. Until then a dead bot's shard is free only after the longest of these times."
            )
        ]
    }

    private static func keys(_ evidence: Evidence) -> [Problem] {
        let told = evidence.picture.nodeNotices.values(of: evidence.living) { $0.keys }
        if let next = evidence.findings.nextKey {
            let behind = zip(evidence.living, told).filter { $1 != [next] }.map {
                "\(node: $0.0.name)" as Phrase
            }
            return [
                Problem(
                    .groupKey, "", .notice, "The group key is being changed",
                    why: behind.isEmpty ? "" : "Not finished: \(.list(behind)).",
                    remedy:
                        "This takes some seconds. If it takes longer, check that these nodes run and have the same version."
                )
            ]
        }
        // Mostly all nodes have the same single key. Then there is nothing to say.
        guard differ(told) || told.contains(where: { $0.map { $0.count > 1 } ?? false }) else { return [] }
        return GroupKeyUse(zip(evidence.living, told).map { ($0.name, $1?.map(\.description)) }).problems
    }

    /// Whether there are two different values, nil aside.
    private static func differ<Value: Equatable>(_ told: [Value?]) -> Bool {
        let first = told.first { $0 != nil }
        return told.contains { $0 != nil && $0 != first }
    }
}

extension ShardTerms {
    /// As an operator types it.
    fileprivate var text: String {
        "--max-seconds \(shortest(promise)) --lease-grace \(shortest(grace))"
            + (runsWithoutMajority
                ? " --without-majority run" : asksWitness ? " --without-majority witness" : "")
    }

    private func shortest(_ span: Instant.Span) -> String {
        span.seconds == span.seconds.rounded() ? String(Int(span.seconds)) : String(span.seconds)
    }
}
