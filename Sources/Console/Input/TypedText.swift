import GossipRuntime
import SystemPackage
import ViewerHTTP

/// Text as people type it and editors save it. Every file and variable from an operator passes through here
/// (docs/reference/settings.md).
package enum TypedText {
    /// Why a file cannot be read. It never quotes the content, which may be a secret.
    package struct Defect: Error, Equatable, CustomStringConvertible {
        package var line: Int?
        package var cause: String

        package init(line: Int? = nil, cause: String) {
            self.line = line
            self.cause = cause
        }

        package var description: String { (line.map { "line \($0): " } ?? "") + cause }
    }

    package static let notUTF8 = "the text is not UTF-8; save the file as UTF-8"

    /// Reads a whole file as UTF-8.
    package static func read(_ path: String, bytesMax: Int = 1 << 20) throws(Defect) -> [UInt8] {
        let tooLarge = Defect(cause: "it is larger than \(bytesMax >> 20) MiB")
        if let size = (try? Stat(FilePath(path)))?.size, size > bytesMax { throw tooLarge }
        // A pipe has no size, so the read has the limit too.
        let bytes: [UInt8]
        do { bytes = try FileAccess.read(path, bytesMax: bytesMax + 1) } catch {
            throw Defect(cause: error.description)
        }
        guard bytes.count <= bytesMax else { throw tooLarge }
        return utf8(bytes)
    }

    /// Converts UTF-16 and UTF-32, drops byte order marks and a DOS end-of-file mark, and ends lines with LF.
    /// Invalid UTF-8 stays, because it does no harm in a comment.
    package static func utf8(_ bytes: [UInt8]) -> [UInt8] {
        var text = transcoded(bytes)[...]
        while text.starts(with: [0xEF, 0xBB, 0xBF]) { text = text.dropFirst(3) }
        if text.last == 0x1A { text = text.dropLast() }
        guard text.contains(0x0D) else { return Array(text) }
        var previous: UInt8 = 0
        return text.compactMap { byte in
            defer { previous = byte }
            return byte == 0x0D ? 0x0A : byte == 0x0A && previous == 0x0D ? nil : byte
        }
    }

    /// Without a byte order mark, the zero bytes of the first character give the encoding away.
    private static func transcoded(_ bytes: [UInt8]) -> [UInt8] {
        guard bytes.count >= 2 else { return bytes }
        let isBigEndian = bytes[0] == 0 || bytes.starts(with: [0xFE, 0xFF])
        guard isBigEndian || bytes[1] == 0 || bytes.starts(with: [0xFF, 0xFE]) else { return bytes }
        let width = bytes.dropFirst(isBigEndian ? 0 : 2).starts(with: [0, 0]) ? 4 : 2
        let units = stride(from: 0, through: bytes.count - width, by: width).map { start in
            (0..<width).reduce(UInt32(0)) { unit, offset in
                unit << 8 | UInt32(bytes[start + (isBigEndian ? offset : width - 1 - offset)])
            }
        }
        if width == 4 { return Array(String(decoding: units, as: UTF32.self).utf8) }
        return Array(String(decoding: units.map { UInt16($0) }, as: UTF16.self).utf8)
    }

    /// Whether it is white space, or one of the invisible characters that copying and pasting adds.
    package static func isBlank(_ character: Character) -> Bool {
        character.isWhitespace || "\u{FEFF}\u{200B}\u{200E}\u{200F}\u{2060}".contains(character)
    }

    package static let closingQuotes: [Character: Character] = [
        "\"": "\"", "'": "'", "\u{201C}": "\u{201D}", "\u{2018}": "\u{2019}", "\u{201E}": "\u{201C}",
    ]

    /// A value without the blanks and the pair of quotes around it.
    package static func value(_ text: String) -> String {
        let text = text.trimming(while: isBlank)
        let inner = text.dropFirst().dropLast()
        guard text.count >= 2, let closing = text.first.flatMap({ closingQuotes[$0] }), text.last == closing,
            !inner.contains(closing)
        else { return text }
        return inner.trimming(while: isBlank)
    }

    /// A number of seconds, or a duration such as `5s` or `2m`.
    package static func seconds(_ text: String) -> Double? {
        Double(value(text)) ?? TypedTime.seconds(value(text))
    }

    /// A size from 1 MiB to 100 TiB, such as `500M`, `1.5GB` or `2Gi`. All units are powers of 1,024, as in pm2 and systemd.
    package static func mebibytes(_ text: String) -> Int? {
        let text = value(text).lowercased()
        let digits = text.prefix { "0123456789.".contains($0) }
        let unit = text.dropFirst(digits.count).drop(while: isBlank)
        guard let number = Double(digits), let power = Array("kmgt").firstIndex(where: { $0 == unit.first }),
            ["", "b", "i", "ib"].contains(unit.dropFirst())
        else { return nil }
        let size = number * Double(1 << (10 * power)) / 1_024
        return (1...Double(100 << 20)).contains(size) ? Int(size) : nil
    }

    /// The words of a command, with quotes and backslashes as in a shell.
    /// - Returns: nil if a closing quote is missing.
    package static func words(_ text: String) -> [String]? {
        var (words, word, quote, rest) = ([String](), String?.none, Character?.none, text[...])
        while let character = rest.popFirst() {
            if character == quote {
                quote = nil
            } else if quote == nil, let closing = closingQuotes[character] {
                (word, quote) = (word ?? "", closing)
            } else if quote == nil, isBlank(character) {
                if let ended = word.take() { words.append(ended) }
            } else {
                let escapes =
                    character == "\\" && (quote == nil || quote == "\"" && ["\\", "\""].contains(rest.first))
                word = (word ?? "") + String(escapes ? rest.popFirst() ?? character : character)
            }
        }
        return quote == nil ? words + [word].compactMap(\.self) : nil
    }

    /// The values of `a,b`, `"a,b"`, `"a", "b"` or `["a", "b"]`. A line break separates like a comma.
    package static func list(_ text: String) -> [String] {
        var text = value(text)[...]
        if text.first == "[", text.last == "]", text.contains(where: { closingQuotes[$0] != nil }) {
            text = text.dropFirst().dropLast()
        }
        return text.split { $0 == "," || $0.isNewline }.map { value(String($0)) }.filter { !$0.isEmpty }
    }
}

extension StringProtocol where SubSequence == Substring {
    package func trimming(while isSpace: (Character) -> Bool) -> String {
        let front = drop(while: isSpace)
        guard let last = front.lastIndex(where: { !isSpace($0) }) else { return "" }
        return String(front[...last])
    }
}
