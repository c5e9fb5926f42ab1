import Console
import FoundationEssentials

/// A bot's token, as people paste it: also in quotes, or after `Bot `.
package struct DiscordToken {
    /// `start` tells its node in this variable under which name the user has set the token.
    package static let originVariable = "ROLLCALL_BOT_TOKEN_ORIGIN"

    package let secret: Secret

    /// - Returns: nil unless it is one word of visible ASCII, as a header needs it.
    package init?(_ text: String) {
        var words = TypedText.value(text).split(whereSeparator: TypedText.isBlank)
        if words.count == 2, words[0].lowercased() == "bot" { words.removeFirst() }
        guard words.count == 1, words[0].utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else { return nil }
        secret = Secret(String(words[0]))
    }

    /// That of a program. The variables are the program's own, so one that is of no use here is no error.
    package init?(in environment: [String: String]) {
        let reader = SettingsReader(flags: [:], environment: environment)
        let texts = [
            environment["DISCORD_TOKEN"], (try? reader.secretText(.botToken, file: .botTokenFile))?.text,
        ]
        guard let token = texts.compactMap({ DiscordToken($0 ?? "") }).first else { return nil }
        self = token
    }

    /// The bot's id, which is no secret. It precedes the first dot, in base64 without padding.
    package var bot: UInt64? {
        guard let dot = secret.text.firstIndex(of: ".") else { return nil }
        let head = String(secret.text[..<dot])
        return Data(base64Encoded: head + String(repeating: "=", count: -head.count & 3))
            .flatMap { UInt64(String(decoding: $0, as: UTF8.self)) }
    }
}
