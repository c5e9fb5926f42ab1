import AgentClient
import AgentSettings
import Console
import FoundationEssentials
import Membership

/// An answer of Prometheus that has no values. Its text has no secret, so it may be shown anywhere.
package struct PrometheusRefusal: Error, CustomStringConvertible {
    package let status: Int
    package let description: String

    private struct ErrorBody: Decodable { var error: String }

    private static let explanationLengthMax = 500

    /// - Parameter secrets: of the request. A server or a proxy may echo them, also in part.
    init(_ response: HTTPResponse, secrets: [Secret]) {
        status = response.status
        if let text = Self.explanation(in: response) {
            description = "HTTP status \(status): \(Self.redact(text, secrets))"
        } else if status == 200 {
            description = "Its answer is not that of Prometheus's query API"
        } else {
            description = "It answers with status \(status)"
        }
    }

    /// The description, short enough for the node's notice.
    var summary: String {
        guard description.utf8.count > PrometheusStatus.textBytesMax else { return description }
        // The sentence that quotes it adds the third dot.
        return description.prefix(PrometheusStatus.textBytesMax - 2) + ".."
    }

    /// The query API explains errors in JSON. Mimir and proxies also use plain text.
    private static func explanation(in response: HTTPResponse) -> String? {
        let json = try? JSONDecoder().decode(ErrorBody.self, from: Data(response.body))
        guard json != nil || response.status != 200 else { return nil }
        let bytes = json.map { Array($0.error.utf8) } ?? response.body
        let words = bytes.prefix(16 << 10).split { !(0x21...0x7E).contains($0) }
        let text = words.map { String(decoding: $0, as: UTF8.self) }.joined(separator: " ")
        guard let first = text.first, json != nil || !"<{[".contains(first) else { return nil }
        return String(text.trimmingPrefix(#"invalid parameter "query": "#))
    }

    /// Replaces each word that shares a part with a secret. Words are runs of letters and digits, so that quoting, percent
    /// escapes or a cut cannot disguise a secret.
    private static func redact(_ text: String, _ secrets: [Secret]) -> String {
        func isOfWord(_ character: Character) -> Bool {
            character.isASCII && (character.isLetter || character.isNumber)
        }
        let parts = secrets.flatMap { $0.text.lowercased().split { !isOfWord($0) } }
            .filter { $0 != "basic" && $0 != "bearer" }
        var (shown, rest) = ("", text[...])
        while !rest.isEmpty, shown.utf8.count < explanationLengthMax {
            let word = rest.prefix(while: isOfWord)
            guard !word.isEmpty else {
                shown.append(rest.removeFirst())
                continue
            }
            let lower = word.lowercased()[...]
            let isSecret = parts.contains {
                lower == $0 || $0.count >= 4 && lower.contains($0) || lower.count >= 6 && $0.contains(lower)
            }
            shown += isSecret ? "(secret)" : word.prefix(explanationLengthMax)
            rest = rest[word.endIndex...]
        }
        return shown.trimming { $0 == "." || $0 == " " }
    }
}
