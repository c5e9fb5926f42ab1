import Membership

/// Fleets that were probably meant to be one, such as `asia`, `Asia` and `asia `. They stay distinct, as in Argus.
struct SimilarFleets: Sendable {
    private var names: [String] = []
    private var problems: [Problem] = []

    /// Compares the names only when they have changed.
    mutating func find(_ evidence: Evidence) -> [Problem] {
        let current = evidence.picture.fleets.map(\.name)
        if current != names { (names, problems) = (current, Self.compare(current)) }
        return problems
    }

    private static func compare(_ names: [String]) -> [Problem] {
        let groups = Dictionary(grouping: names, by: folded)
        return groups.filter { $0.value.count > 1 }.sorted { $0.key < $1.key }.map { key, names in
            Problem(
                .similarFleets, key, .notice,
                "The fleets \(Phrase.list(names.map { "\"\(fleet: $0)\"" })) have almost the same name",
                why:
                    "Case, spaces, quotes and invisible characters count, so each has its own numbers and totals.",
                remedy: """
                    If they are one fleet, give their bots the same ARGUS_FLEET_GROUP. A cluster that moves gets a new number.
                    """)
        }
    }

    private static func folded(_ name: String) -> String {
        let kept = name.unicodeScalars.filter {
            let kind = $0.properties
            return
                !(kind.isWhitespace || kind.isQuotationMark || kind.isDefaultIgnorableCodePoint
                || VisibleText.isControl($0))
        }
        return String(kept).lowercased()
    }
}
