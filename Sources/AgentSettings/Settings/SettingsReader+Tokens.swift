import Console

/// Tokens that were not written plainly.
extension SettingsReader {
    private var tokenTexts: [(text: String, origin: String)] {
        let pairs: [(Setting, Setting)] = [
            (.token, .tokenFile), (.ingestToken, .ingestTokenFile), (.viewerToken, .viewerTokenFile),
            (.workerToken, .workerTokenFile), (.readToken, .readTokenFile), (.shardSecret, .shardSecretFile),
        ]
        return pairs.compactMap { try? verbatimSecret($0, file: $1) }
    }

    /// The verbatim form of each token that has quotes, by its clean form.
    package var verbatimTokens: [String: String] {
        let pairs = tokenTexts.flatMap { zip(TypedText.list($0.text), SecretText.verbatim($0.text)) }
        return Dictionary(pairs.filter { $0 != $1 }) { first, _ in first }
    }

    var tokenWarnings: [String] {
        tokenTexts.compactMap { text, origin in
            if text.contains(where: { $0 == "\u{FFFD}" || $0 == "\0" }) {
                return "\(origin): \(TypedText.notUTF8)"
            }
            let isOdd = TypedText.list(text).joined().contains {
                TypedText.isBlank($0) || TypedText.closingQuotes[$0] != nil
            }
            return isOdd ? "\(origin) has a space or a quote inside a token; clients must send that too" : nil
        }
    }
}
