import GossipRuntime

/// The webhooks that are told what is wrong.
package struct NoticeSettings: Sendable {
    /// A Discord webhook.
    package var discord: Hook?
    /// The template of its messages; `DiscordMessage` has the placeholders.
    package var content: String?
    /// A webhook that gets JSON.
    package var generic: Hook?

    package struct Hook: Sendable {
        package var address: WebAddress
        /// The flag or variable that set it, for the log.
        package var origin: String
    }

    /// Half of Discord's limit, so that there is room for the changes.
    static let contentBytesMax = 1_000

    init() {}

    init(_ reader: SettingsReader) throws(Failure) {
        discord = try reader.hook(.discordWebhook, file: .discordWebhookFile)
        generic = try reader.hook(.webhookURL, file: .webhookURLFile)
        content = try reader.lines(.webhookContent, bytesMax: Self.contentBytesMax)
    }

    package var isEmpty: Bool { discord == nil && generic == nil }

    package func warnings(_ reader: SettingsReader) -> [String] {
        var warnings: [String] = []
        if let address = discord?.address, !address.isSecure, !address.isLoopback {
            warnings.append(
                "the Discord webhook at \(address) is not encrypted: others can read its token; use https://")
        }
        if discord == nil, let value = reader[.webhookContent] {
            warnings.append(
                "\(reader.name(.webhookContent, value)) has no effect without a Discord webhook; set WEBHOOK_URL"
            )
        }
        return warnings
    }
}
