import GossipCore
import Membership

/// The group keys of the living nodes, and the next step of a rotation.
///
/// A rotation has three steps: add the new key, put it first, remove the old one. Each step may start only
/// when every node has taken the one before (docs/operating/secrets.md, On Kubernetes and Nomad).
struct GroupKeyUse {
    struct Key: Equatable {
        var hint: String
        /// The nodes that encrypt with this key.
        var sealing: [String] = []
        /// The nodes that have it only to decrypt.
        var opening: [String] = []
        /// The nodes that do not have it.
        var lacking: [String] = []
    }

    /// The key with which most nodes encrypt comes first.
    let keys: [Key]
    /// The nodes whose keys are unknown.
    let silent: [String]

    /// - Parameter nodes: living nodes with the hints of their keys, the one that encrypts first; nil where they are
    ///   unknown.
    init(_ nodes: [(name: String, keys: [String]?)]) {
        let nodes = nodes.sorted { $0.name < $1.name }
        silent = nodes.filter { $0.keys == nil }.map(\.name)
        var keys: [String: Key] = [:]
        for hint in Set(nodes.flatMap { $0.keys ?? [] }) {
            var key = Key(hint: hint)
            for node in nodes {
                switch node.keys?.firstIndex(of: hint) {
                case 0: key.sealing.append(node.name)
                case .some: key.opening.append(node.name)
                case nil where node.keys != nil: key.lacking.append(node.name)
                case nil: break
                }
            }
            keys[hint] = key
        }
        self.keys = keys.values.sorted {
            ($0.sealing.count, $0.opening.count, $1.hint) > ($1.sealing.count, $1.opening.count, $0.hint)
        }
    }

    /// The keys that some nodes encrypt with and others do not have, and the rotation that is under way.
    var problems: [Problem] {
        let torn = keys.filter { !$0.sealing.isEmpty && !$0.lacking.isEmpty }
        if torn.isEmpty, keys.count > 1 {
            return [
                Problem(
                    .groupKey, "", .notice, "A rotation of the group key is in progress", why: "",
                    remedy: silent.isEmpty
                        ? nextStep : "The keys of \(Self.list(silent)) are unknown: check these first.")
            ]
        }
        return torn.map { key in
            Problem(
                .groupKey, key.hint, .warning,
                "Group key \(key.hint) is missing on \(Self.list(key.lacking))",
                why:
                    "They cannot read what \(Self.list(key.sealing)) \(key.sealing.count == 1 ? "sends" : "send").",
                remedy: """
                    Add the key to the key file there, and reload the node. Or put the old key first again on \
                    \(Self.list(key.sealing)), and reload.
                    """)
        }
    }

    /// The next step that cuts no node off.
    private var nextStep: Phrase {
        // No node encrypts with this key, so it is being added or removed.
        if let partial = keys.first(where: { !$0.lacking.isEmpty }) {
            return """
                Key \(partial.hint) is not in use, and missing on \(Self.list(partial.lacking)). To switch to it, add it there \
                first. To drop it, remove it from \(Self.list(partial.opening)).
                """
        }
        let sealing = keys.filter { !$0.sealing.isEmpty }
        if sealing.count > 1, let behind = sealing.last, let ahead = sealing.first {
            return """
                All nodes have all keys. Put the same key first on all of them: \(ahead.hint) is first on \
                \(Self.list(ahead.sealing)), \(behind.hint) on \(Self.list(behind.sealing)).
                """
        }
        let idle = keys.filter { $0.sealing.isEmpty }.map(\.hint)
        return """
            All nodes have all keys, and encrypt with \(keys[0].hint). To switch to another key, put it first on one node after \
            the other. To finish, remove the unused \(.list(idle.map { "\($0)" })).
            """
    }

    private static func list(_ nodes: [String]) -> Phrase { .list(nodes.map { "\(node: $0)" }) }
}
