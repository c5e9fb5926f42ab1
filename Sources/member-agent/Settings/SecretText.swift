/// The text of a file of secrets. People and deployment tools put comments there, and a comment must never be a token.
enum SecretText {
    static func read(_ path: String) throws -> String {
        withoutComments(String(decoding: try FileAccess.read(path), as: UTF8.self))
    }

    /// The value of a variable or flag. With several lines it is the content of a file, as in `$(cat token)`.
    static func given(_ text: String) -> String {
        text.split(whereSeparator: \.isNewline).count > 1 ? withoutComments(text) : text
    }

    private static func withoutComments(_ text: String) -> String {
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
