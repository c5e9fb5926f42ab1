import AgentClient
import AgentSettings
import Console
import FoundationEssentials

/// The parts of Discord's webhook API that differ from a plain POST.
enum DiscordWebhook {
    private struct ErrorBody: Decodable {
        var message: String
        var code: Int?
    }

    private static let explanationLengthMax = 200
    /// Parts of a webhook's URL that Discord's messages may contain by chance.
    private static let publicWords: Set<Substring> = ["webhooks", "thread_id", "wait", "true", "false"]

    /// Adds `wait=true`. Without it, Discord reports success even for a message that it does not save.
    static func confirming(_ address: WebAddress) -> WebAddress {
        let parts = address.path.split(separator: "?", maxSplits: 1)
        let query = parts.dropFirst().flatMap { $0.split(separator: "&") }.filter { !$0.hasPrefix("wait=") }
        var address = address
        address.path = "\(parts.first ?? "/")?" + (query + ["wait=true"]).joined(separator: "&")
        return address
    }

    /// Discord's reason for an error, such as `Unknown Webhook (code 10015)`. A proxy may echo the URL, so its parts are
    /// removed.
    static func explanation(in response: HTTPResponse, from address: WebAddress) -> String? {
        guard let body = try? JSONDecoder().decode(ErrorBody.self, from: Data(response.body)) else {
            return nil
        }
        var text = String(decoding: body.message.utf8.filter { (0x20...0x7E).contains($0) }, as: UTF8.self)
        let parts = address.path.split { "/?&=".contains($0) }.filter {
            $0.count > 3 && !publicWords.contains($0)
        }
        for secret in parts.sorted(by: { $0.count > $1.count }) { text = text.replacing(secret, with: "...") }
        text = text.prefix(explanationLengthMax).trimming { $0 == "." || $0 == " " }
        return text + (body.code.map { " (code \($0))" } ?? "")
    }
}
