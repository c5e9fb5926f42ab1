import AgentClient
import AgentSettings
import GossipCore
import GossipRuntime
import NIOCore
import NIOHTTP1
import NIOPosix
package import ShardRunner
import Sharding

/// Reads Discord's count of identifies for the witness of `exec`, whose node may be gone (docs/fail-open.md).
package struct CountReader: Sendable {
    package let bot: UInt64?
    private let token: Secret
    private let address: WebAddress

    /// - Returns: nil without a token. The variables are also the program's, so one that is of no use here is no error.
    package init?(_ environment: [String: String]) {
        let reader = SettingsReader(flags: [:], environment: environment)
        guard let given = DiscordToken(in: environment) else { return nil }
        (token, bot) = (given.secret, given.bot)
        do {
            address = (try reader.webAddress(.discordURL, mayHaveQuery: false) ?? .discord).appending(
                "/gateway/bot")
        } catch { return nil }
    }

    package func read() async -> CountReading {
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
