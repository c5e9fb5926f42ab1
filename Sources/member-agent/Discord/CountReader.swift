import GossipCore
import GossipRuntime
import NIOCore
import NIOHTTP1
import NIOPosix
import ShardRunner
import Sharding

/// Reads Discord's count of identifies for the witness of `exec`, whose node may be gone (docs/fail-open.md).
struct CountReader: Sendable {
    private let token: Secret
    private let address: WebAddress

    /// - Returns: nil without a token. The variables are also the program's, so one that is of no use here is no error.
    init?(_ environment: [String: String]) {
        let reader = SettingsReader(flags: [:], environment: environment)
        let texts = [
            environment["DISCORD_TOKEN"], (try? reader.secretText(.botToken, file: .botTokenFile))?.0,
        ]
        // Some libraries want `Bot ` before it.
        guard let word = texts.compactMap({ TypedText.value($0 ?? "").split(separator: " ").last }).first,
            word.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else { return nil }
        token = Secret(String(word))
        do {
            address = (try reader.webAddress(.discordURL, mayHaveQuery: false) ?? .discord).appending(
                "/gateway/bot")
        } catch { return nil }
    }

    func read() async -> CountReading {
        var client = WebClient(group: MultiThreadedEventLoopGroup.singleton)
        // A reading lasts for 11 s, which leaves time for further tries.
        client.answerTimeout = .seconds(3)
        let (now, wall) = (Clocks.monotonic(), Clocks.wall())
        guard let response = try? await client.send(DiscordAsker.request(with: token), to: address) else {
            return .silent
        }
        switch DiscordReply(response, from: address, askedAt: wall) {
        case .refused: return .tokenRefused
        case .limited(let pause): return .limited(pause)
        case .silent: return .silent
        case .info(let info):
            let resetAt = now + .milliseconds(Int(info.resetAt.milliseconds - wall.milliseconds))
            return .count(
                .init(left: info.identifiesLeft, total: info.identifiesTotal, resetAt: resetAt),
                pause: Self.pause(response.headers))
        }
    }

    /// Spreads the remaining requests over the rest of the rate limit's window.
    private static func pause(_ headers: HTTPHeaders) -> Instant.Span {
        guard let left = headers.first(name: "X-RateLimit-Remaining").flatMap({ UInt32($0) }),
            let window = headers.first(name: "X-RateLimit-Reset-After").flatMap({ Double($0) }),
            (0...3_600).contains(window)
        else { return .zero }
        return .seconds(window / (Double(left) + 1))
    }
}
