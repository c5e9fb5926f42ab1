import Console

/// The versions that the living members run, as a node knows them.
package struct RunningVersions {
    /// The names of the nodes by version. The most common version comes first, an unknown one last.
    let groups: [(version: String?, nodes: [String])]

    package init(_ members: [MemberAnswer]) {
        let running = members.filter { $0.state == "alive" || $0.state == "suspect" }
        groups = Dictionary(grouping: running, by: \.version)
            .map { (version: $0.key, nodes: $0.value.map(\.name).sorted()) }
            .sorted { one, other in
                if (one.version == nil) != (other.version == nil) { return other.version == nil }
                if one.nodes.count != other.nodes.count { return one.nodes.count > other.nodes.count }
                return (one.version ?? "") < (other.version ?? "")
            }
    }

    /// A node whose version is not known yet makes no difference.
    package var areSeveral: Bool { groups.count { $0.version != nil } > 1 }

    /// A summary: `Different versions are running: 0.3.0 on 2 nodes, 0.2.0 on 1 node.`
    package var sentence: String {
        let parts = groups.map { group in
            let nodes = Figures.plural(group.nodes.count, "node", "nodes")
            return "\(group.version ?? "unknown") on \(nodes)"
        }
        return "Different versions are running: " + parts.joined(separator: ", ") + "."
    }

    /// The same with the names of the nodes, and what to do.
    var advice: String {
        let parts = groups.map { group in
            let shown = group.nodes.prefix(Self.namesMax)
            let names = shown.joined(separator: ", ") + (group.nodes.count > shown.count ? ", \u{2026}" : "")
            return "\(group.version ?? "unknown") on \(names)"
        }
        return "different versions are running: " + parts.joined(separator: "; ")
            + ". They work together: continue the upgrade node by node"
    }

    private static let namesMax = 4
}
