package import AgentClient
package import AgentSettings
package import GossipCore
import GossipRuntime
package import Logging
package import Membership
import NIOHTTP1
package import Sharding
import Synchronization

/// Asks Discord for the recommended number of shards and the remaining identifies of an application, when the roster
/// chose this node for it. The answer goes to `tell`.
package final class DiscordAsker: Sendable {
    private let applications: [ApplicationID: ShardSettings.Application]
    private let address: WebAddress
    private let client: WebClient
    private let tell: @Sendable (RosterInput) -> Void
    private let log: Logger
    private let states = Mutex<[ApplicationID: State]>([:])

    private struct State {
        var isAsking = false
        var isRefused = false
        /// Discord must not be asked before this instant.
        var notBefore = Instant.zero
        var last: GatewayInfo?
        var throttle = LogThrottle()
    }

    /// The pause after a refused token, which is read again only at a restart. Discord blocks an address after 10,000
    /// refused requests in ten minutes.
    static let refusedPause = Instant.Span.seconds(3_600)

    /// In the form that Discord requires: `DiscordBot (url, version)`.
    static let userAgent = "DiscordBot (rollcall, \(Release.version))"

    /// - Parameter address: the URL of the API, such as `https://discord.com/api/v10`.
    package init(
        applications: [ShardSettings.Application], address: WebAddress, client: WebClient,
        tell: @escaping @Sendable (RosterInput) -> Void,
        log: Logger
    ) {
        self.applications = Dictionary(
            applications.map { ($0.plan.id, $0) }, uniquingKeysWith: { first, _ in first })
        self.address = address.appending("/gateway/bot")
        self.client = client
        self.tell = tell
        self.log = log
    }

    /// Asks about an application. Each call gives one answer, unless a request is already in progress.
    package func ask(_ id: ApplicationID, now: Instant = Clocks.monotonic()) {
        guard let application = applications[id], let token = application.botToken else {
            tell(.discord(id, nil))
            return
        }
        enum Step { case ask, wait, nothing }
        let step = states.withLock { states -> Step in
            var state = states[id] ?? State()
            guard !state.isAsking else { return .nothing }
            guard state.notBefore <= now else { return .wait }
            state.isAsking = true
            states[id] = state
            return .ask
        }
        switch step {
        case .nothing: break
        case .wait: post(nil, about: id)
        case .ask:
            Task {
                let reply = await reply(to: token.secret)
                handle(reply, about: application, token.origin)
            }
        }
    }

    package static func request(with token: Secret) -> HTTPRequest {
        HTTPRequest(headers: [
            "Authorization": "Bot " + token.text, "User-Agent": userAgent, "Accept": "application/json",
        ])
    }

    private func reply(to token: Secret) async -> DiscordReply {
        let askedAt = Clocks.wall()
        do {
            let response = try await client.send(Self.request(with: token), to: address)
            return DiscordReply(response, from: address, askedAt: askedAt)
        } catch {
            return .silent("\(error)")
        }
    }

    private func handle(_ reply: DiscordReply, about application: ShardSettings.Application, _ origin: String)
    {
        let id = application.plan.id
        let now = Clocks.monotonic()
        var info: GatewayInfo?
        var pause = Instant.Span.zero
        switch reply {
        case .info(let answer): info = answer
        case .refused: pause = Self.refusedPause
        case .limited(let span): pause = span
        case .silent: break
        }
        let news = states.withLock { states -> (former: GatewayInfo?, isLogged: Bool) in
            var state = states[id] ?? State()
            let former = state.last
            state.isAsking = false
            state.isRefused = reply == .refused
            state.notBefore = now + pause
            state.last = info ?? former
            let isLogged = state.throttle.allows("\(reply)", at: now)
            states[id] = state
            return (former, isLogged)
        }
        logReply(reply, about: application.name, origin, former: news.former, isLogged: news.isLogged)
        post(info, about: id)
    }

    private func post(_ info: GatewayInfo?, about id: ApplicationID) {
        tell(states.withLock { $0[id]?.isRefused } == true ? .tokenRefused(id) : .discord(id, info))
    }

    private func logReply(
        _ reply: DiscordReply, about name: String, _ origin: String, former: GatewayInfo?, isLogged: Bool
    ) {
        switch reply {
        case .info(let info):
            let isNews =
                info.recommendedShards != former?.recommendedShards || info.buckets != former?.buckets
            log.log(
                level: isNews ? .notice : .debug, "Discord recommends a number of shards",
                metadata: [
                    "application": "\(name)", "shards": "\(info.recommendedShards)",
                    "max_concurrency": "\(info.buckets)", "identifies_left": "\(info.identifiesLeft)",
                    "of": "\(info.identifiesTotal)",
                ])
        case .refused:
            log.error(
                "Discord refused the bot token in \(origin); correct it and restart this node",
                metadata: ["application": "\(name)"])
        case .limited(let pause):
            log.warning(
                "Discord rate limit reached; waiting",
                metadata: ["application": "\(name)", "seconds": "\(Int(pause.seconds.rounded(.up)))"])
        case .silent(let reason):
            guard isLogged else { return }
            log.warning(
                "could not get the number of shards from Discord; will retry",
                metadata: ["application": "\(name)", "address": "\(address)", "reason": "\(reason)"])
        }
    }
}
