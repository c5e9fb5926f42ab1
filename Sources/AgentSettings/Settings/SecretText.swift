import Console

/// The text of a file of secrets. People and deployment tools put comments there, and a comment must never be a token.
enum SecretText {
    static func read(_ path: String) throws -> String {
        withoutComments(String(decoding: try TypedText.read(path), as: UTF8.self))
    }

    /// The value of a variable or flag. With several lines it is the content of a file, as in `$(cat token)`.
    static func given(_ text: String) -> String {
        text.split(whereSeparator: \.isNewline).count > 1 ? withoutComments(text) : text
    }

    /// The entries of a list with their quotes. Bots that read the same file or variable may send them that way.
    static func verbatim(_ text: String) -> [String] {
        text.split { $0 == "," || $0.isNewline }.map { $0.trimming(while: \.isWhitespace) }.filter {
            !$0.isEmpty
        }
    }

    /// The secrets that a node accepts for a list: the clean ones first, then the verbatim ones that differ.
    static func accepted(_ text: String) -> [String] {
        let clean = TypedText.list(text)
        return clean + verbatim(text).filter { !clean.contains($0) }
    }

    static func withoutComments(_ text: String) -> String {
        text.trimmingPrefix("\u{FEFF}").split(whereSeparator: \.isNewline)
            .map { line in
                let comment = line.split(whereSeparator: \.isWhitespace).first(where: beginsComment)
                return line[..<(comment?.startIndex ?? line.endIndex)].trimming(while: \.isWhitespace)
            }
            .filter { !$0.isEmpty }.joined(separator: "\n")
    }

    /// A secret in base64 can begin with `//`, so a long word of that kind is no comment.
    private static func beginsComment(_ word: Substring) -> Bool {
        word.hasPrefix("#") || word.hasPrefix(";") || word.hasPrefix("//") && word.count < 20
    }
}
