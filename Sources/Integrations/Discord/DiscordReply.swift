import AgentClient
import AgentSettings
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
    init(_ response: HTTPResponse, from address: WebAddress, askedAt: WallTime) {
        switch response.status {
        case 200:
            self =
                Self.info(response.body, askedAt: askedAt).map { .info($0) }
                ?? .silent("unexpected answer")
        case 401: self = .refused
        case 429: self = .limited(Self.pause(response, from: address))
        default: self = .silent("status \(response.status)")
        }
    }

    /// The pause that an answer with status 429 asks for.
    /// - Parameter address: of the request; nil if the server is not Discord's API.
    static func pause(_ response: HTTPResponse, from address: WebAddress? = nil) -> Instant.Span {
        struct Limit: Decodable { var retryAfter: Double }
        func header(_ name: String) -> Double? { response.headers.first(name: name).flatMap { Double($0) } }
        let decoder = JSONDecoder()
        decoder.keyDecodingStrategy = .convertFromSnakeCase
        let inBody = (try? decoder.decode(Limit.self, from: Data(response.body)))?.retryAfter
        // This one is in seconds in all versions.
        let resetAfter = header("X-RateLimit-Reset-After")
        // Cloudflare blocks requests before they reach the API, with a body of its own, and always counts seconds.
        let isFromAPI = inBody != nil || resetAfter != nil || response.body.isEmpty
        var seconds = resetAfter ?? 60
        if let stated = header("Retry-After") ?? inBody {
            // The maximum keeps the pause long enough if Discord changes its default version.
            seconds =
                isFromAPI && address.map(countsMilliseconds) == true
                ? max(stated / 1_000, resetAfter ?? 0) : stated
        }
        guard seconds.isFinite else { return pauseMax }
        return .seconds(min(max(1, seconds), pauseMax.seconds))
    }

    /// Before version 8, `Retry-After` and `retry_after` are milliseconds. A path without a version means version 6, and
    /// the URL that Discord shows for a webhook has none ("API Versioning" in Discord's documentation).
    private static func countsMilliseconds(_ address: WebAddress) -> Bool {
        let parts = address.path.prefix { $0 != "?" }.split(separator: "/").drop { $0 != "api" }
        guard let next = parts.dropFirst().first else { return false }
        return (next.first == "v" ? Int(next.dropFirst()) ?? 6 : 6) < 8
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
