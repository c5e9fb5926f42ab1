import Console
import GossipRuntime

/// Reads the file of `--prometheus-headers-file`: a `Name: value` on each line. Any part of a line may be a secret, so
/// errors give only its number.
enum PrometheusHeaders {
    typealias Header = (name: String, value: Secret)

    /// The HTTP client sets these, or could not read the answer that they ask for.
    private static let reserved: Set = [
        "accept-encoding", "connection", "content-length", "expect", "te", "transfer-encoding", "upgrade",
    ]

    static func read(_ path: String) throws(Failure) -> [Header] {
        let flag = Setting.prometheusHeadersFile.flag
        let text: String
        do {
            text = String(decoding: try TypedText.read(path), as: UTF8.self)
        } catch {
            throw .failed("Cannot read the file \(path), set by \(flag): \(error).")
        }
        var headers: [Header] = []
        for (index, whole) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            func wrong(_ reason: String) -> Failure {
                .usage("Line \(index + 1) of \(path), set by \(flag), \(reason).")
            }
            let line = TypedText.value(SecretText.withoutComments(String(whole)))
            guard !line.isEmpty else { continue }
            let parts = line.split(separator: ":", maxSplits: 1).map { TypedText.value(String($0)) }
            guard parts.count == 2, isName(parts[0]), !parts[1].isEmpty else {
                throw wrong("must be NAME: VALUE, such as X-Scope-OrgID: production")
            }
            guard parts[1].utf8.allSatisfy({ (0x20...0x7E).contains($0) }) else {
                throw wrong("has a value that is not printable ASCII")
            }
            let name = parts[0].lowercased()
            guard !reserved.contains(name) else { throw wrong("sets \(name), which Rollcall must choose") }
            guard !headers.contains(where: { $0.name.lowercased() == name }) else {
                throw wrong("repeats a header")
            }
            headers.append((parts[0], Secret(parts[1])))
        }
        guard !headers.isEmpty else { throw .usage("\(path), set by \(flag), contains no header.") }
        return headers
    }

    private static func isName(_ text: String) -> Bool {
        !text.isEmpty && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_.".contains($0)) }
    }
}
