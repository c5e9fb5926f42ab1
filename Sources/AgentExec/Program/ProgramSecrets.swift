import AgentSettings
import Console

/// Finds the secrets that a program was given, so that they can be masked in its last lines.
enum ProgramSecrets {
    /// A name suggests a secret if one of its words ends with one of these, as in PGPASSWORD or --api-keys.
    private static let endings = [
        "TOKEN", "SECRET", "PASSWORD", "PASSWD", "PASS", "PASSPHRASE", "PWD", "KEY", "AUTH", "AUTHORIZATION",
        "CREDENTIAL", "DSN", "WEBHOOK", "COOKIE", "SALT",
    ].flatMap { [$0, $0 + "S"] }
    /// Masking `1` or `false` would only garble the output.
    private static let bytesMin = 4
    private static let switches: Set = ["true", "false", "none", "null"]

    /// - Returns: the longest first, since one may contain another.
    static func find(in environment: [String: String], command: [String], known: [String]) -> [String] {
        var values = known + environment.filter { suggestsSecret($0.key) }.values
        values += zip(command, command.dropFirst()).filter {
            $0.0.hasPrefix("-") && !$0.0.contains("=") && suggestsSecret($0.0)
        }
        .map(\.1)
        values += (command + environment.values).flatMap(embedded)
        values += TypedText.list(environment["ROLLCALL_APPLICATIONS"] ?? "").map {
            String($0.drop { $0 != "=" }.dropFirst())
        }
        let forms = values.flatMap { value -> [String] in
            [TypedText.value(value), DiscordToken(value)?.secret.text ?? ""] + TypedText.list(value)
        }
        return Set(forms).filter { $0.utf8.count >= bytesMin && !switches.contains($0.lowercased()) }
            .sorted { ($0.utf8.count, $0) > ($1.utf8.count, $1) }
    }

    private static func suggestsSecret(_ name: String) -> Bool {
        let words = name.uppercased().split { !$0.isLetter }
        guard !["PWD", "OLDPWD"].contains(name), !["FILE", "PATH", "DIR", "SOCK"].contains(words.last) else {
            return false
        }
        return words.contains { word in endings.contains { word.hasSuffix($0) } }
    }

    /// Those in `scheme://user:password@host`, in `password=...`, and in the URL of a webhook.
    private static func embedded(in text: String) -> [String] {
        var found: [Substring] = []
        for part in text.split(separator: "://").dropFirst() {
            let url = part.prefix { !$0.isWhitespace }
            for at in [url.firstIndex(of: "@"), url.lastIndex(of: "@")].compactMap(\.self) {
                found += url[..<at].split(separator: ":", maxSplits: 1).suffix(1)
            }
            if url.contains("/webhooks/") {
                found += url.prefix { $0 != "?" }.split(separator: "/").suffix(1)
            }
        }
        for pair in text.split(whereSeparator: { $0.isWhitespace || "?&;".contains($0) }) {
            let sides = pair.split(separator: "=", maxSplits: 1)
            if sides.count == 2, suggestsSecret(String(sides[0])) { found.append(sides[1]) }
        }
        return found.map { String($0) }
    }
}
