import FoundationEssentials
import GossipCore
import Membership
import NIOHTTP1
import Sharding

/// The outcome of `GET /gateway/bot`.
enum DiscordReply: Hashable {
    case info(GatewayInfo)
    /// Status 401: the token is wrong, and a retry is useless.
    case refused
    /// Status 429: ask again after this time.
    case limited(Instant.Span)
    /// Anything else; the reason is for the log.
    case silent(String)

    /// The longest pause. Discord asks for seconds or minutes; a wrong header must not stop a node for ever.
    static let pauseMax = Instant.Span.seconds(3_600)

    /// - Parameter askedAt: when the request was sent.
    init(_ response: HTTPResponse, askedAt: WallTime) {
        switch response.status {
        case 200:
            self =
                Self.info(response.body, askedAt: askedAt).map { .info($0) }
                ?? .silent("unexpected answer")
        case 401: self = .refused
        case 429: self = .limited(Self.pause(response))
        default: self = .silent("status \(response.status)")
        }
    }

    /// The pause from the header `Retry-After`, in seconds.
    static func pause(_ response: HTTPResponse) -> Instant.Span {
        let seconds = response.headers.first(name: "Retry-After").flatMap { Double($0) } ?? 60
        guard seconds.isFinite else { return pauseMax }
        return .seconds(min(max(1, seconds), pauseMax.seconds))
    }

    private static func info(_ body: [UInt8], askedAt: WallTime) -> GatewayInfo? {
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        guard let answer = try? decoder.decode(GatewayAnswer.self, from: Data(body)) else { return nil }
        let limit = answer.sessionStartLimit
        guard (1...PoolSize.shardsMax).contains(answer.shards),
            (1...PoolSize.bucketsMax).contains(limit.maxConcurrency),
            limit.resetAfter <= dayMilliseconds * 2
        else { return nil }
        return GatewayInfo(
            recommendedShards: answer.shards, buckets: limit.maxConcurrency, identifiesTotal: limit.total,
            identifiesLeft: min(limit.remaining, limit.total),
            resetAt: WallTime(milliseconds: askedAt.milliseconds + limit.resetAfter), askedAt: askedAt)
    }

    private static let dayMilliseconds: UInt64 = 86_400_000

    /// See "Get Gateway Bot" and "Session Start Limit Object" in Discord's documentation.
    private struct GatewayAnswer: Decodable {
        struct Limit: Decodable {
            var total: UInt64
            var remaining: UInt64
            /// Milliseconds.
            var resetAfter: UInt64
            var maxConcurrency: Int
        }
        var shards: Int
        var sessionStartLimit: Limit
    }
}
