extension Phrase {
    /// A remedy stays readable. After it, the next one names the rest.
    private static let namesMax = 30

    /// A command of `member-agent` that is safe to paste into a shell, whatever the names contain.
    static func command(_ verb: String, _ names: [String]) -> String {
        let separator = names.contains { $0.utf8.first == UInt8(ascii: "-") } ? ["--"] : []
        return (["member-agent", verb] + separator + names.prefix(namesMax).map(quoted)).joined(
            separator: " ")
    }

    /// These words, safe to paste into a shell.
    package static func shell(_ words: [String]) -> String { words.map(quoted).joined(separator: " ") }

    private static func quoted(_ name: String) -> String {
        let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.:/@".contains($0)) }
        return isPlain
            ? name : "'" + name.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined() + "'"
    }
}
