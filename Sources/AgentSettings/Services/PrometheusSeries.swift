import Console
import GossipRuntime

/// Which series in Prometheus belong to the bots of this mesh, and which label names their clusters.
package struct PrometheusSeries: Sendable {
    static let usualLabel = "cluster"

    package let namespace: String
    package private(set) var clusterLabel = usualLabel
    /// In PromQL, such as `namespace="production"`.
    package private(set) var matchers: [String] = []

    /// The queries group by these, or sum them away.
    private static let reservedLabels: Set = [
        "shard", "le", "type", "status", "command", "error_type", "__name__",
    ]

    init(_ reader: SettingsReader, namespace: String) throws(Failure) {
        guard namespace.allSatisfy({ Self.isOfName($0) || $0 == ":" }) else {
            throw .usage("The namespace \(namespace) cannot begin the name of a metric in Prometheus.")
        }
        self.namespace = namespace
        if let label = reader[.prometheusClusterLabel] {
            guard Self.isName(label.text[...]), !Self.reservedLabels.contains(label.text) else {
                throw reader.wrong(
                    .prometheusClusterLabel, label,
                    "must name the label that has each bot's identity, such as exported_cluster")
            }
            clusterLabel = label.text
        }
        if let selector = reader[.prometheusSelector] {
            guard let matchers = Self.matchers(in: selector.text) else {
                throw reader.wrong(
                    .prometheusSelector, selector,
                    #"must be label matchers, such as namespace="production",job=~"bots.*""#)
            }
            self.matchers = matchers
        }
    }

    /// The PromQL selector of a metric.
    /// - Parameter name: without the namespace.
    package func select(_ name: String, _ matcher: String? = nil) -> String {
        let all = matchers + [matcher].compactMap(\.self)
        return "\(namespace)_\(name)" + (all.isEmpty ? "" : "{\(all.joined(separator: ","))}")
    }

    /// Reads `a="b", c!~'d'`, also in braces. A value may lack its quotes, because shells remove them.
    private static func matchers(in text: String) -> [String]? {
        var rest = text.trimming(while: \.isWhitespace)[...]
        if rest.first == "{", rest.last == "}" { rest = rest.dropFirst().dropLast() }
        var matchers: [String] = []
        func skipSpaces() { rest = rest.drop(while: \.isWhitespace) }
        skipSpaces()
        while !rest.isEmpty {
            let name = rest.prefix(while: isOfName)
            rest = rest[name.endIndex...]
            skipSpaces()
            guard isName(name), name != "__name__",
                let relation = ["=~", "!~", "!=", "="].first(where: { rest.hasPrefix($0) })
            else { return nil }
            rest = rest.dropFirst(relation.count)
            skipSpaces()
            guard let value = takeValue(from: &rest) else { return nil }
            matchers.append("\(name)\(relation)\(value)")
            skipSpaces()
            guard rest.isEmpty || rest.removeFirst() == "," else { return nil }
            skipSpaces()
        }
        return matchers
    }

    /// - Returns: a PromQL string with its quotes.
    private static func takeValue(from rest: inout Substring) -> String? {
        guard let quote = rest.first, "\"'`".contains(quote) else {
            let bare = rest.prefix { isOfName($0) || "-.:/*+?|()[]".contains($0) }
            rest = rest[bare.endIndex...]
            return bare.isEmpty ? nil : "\"\(bare)\""
        }
        var value = String(rest.removeFirst())
        while let character = rest.popFirst(), !character.isNewline {
            value.append(character)
            if character == quote { return value }
            if character == "\\", quote != "`", let escaped = rest.popFirst() { value.append(escaped) }
        }
        return nil
    }

    private static func isName(_ text: Substring) -> Bool {
        text.first?.isNumber == false && text.allSatisfy(isOfName)
    }

    private static func isOfName(_ character: Character) -> Bool {
        character.isASCII && (character.isLetter || character.isNumber || character == "_")
    }
}
