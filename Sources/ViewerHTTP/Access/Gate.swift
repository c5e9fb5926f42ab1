import NIOCore
import NIOHTTP1

/// Checks each request before it is handled: tokens, the rate limit of reads, cross-site requests and CORS preflights.
struct Gate: Sendable {
    private let secrets: AcceptedSecrets
    private let corsOrigins: [String]
    private let hostNames: HostNames
    private let readLimiter: RateLimiter

    init(_ configuration: ViewerConfiguration, _ secrets: AcceptedSecrets) {
        self.secrets = secrets
        corsOrigins = configuration.corsOrigins
        hostNames = HostNames(configuration.allowedHosts)
        readLimiter = RateLimiter(perMinute: configuration.readLimit)
    }

    /// Checks a request. Unknown paths need a token too, so that a client without one cannot find out which exist.
    /// - Returns: the answer if the request is refused, else nil.
    func refusal(
        of head: HTTPRequestHead, _ target: RequestTarget, _ route: Route?, remoteKey: UInt64
    ) -> Reply? {
        if let reply = preflight(head) { return reply }
        let permission =
            route?.permission ?? (target.path.utf8.starts(with: "/fleet/".utf8) ? .ingest : .read)
        let credentials = Credentials(head, target)
        let accepted = secrets.current
        let tokens: Tokens
        switch permission {
        case .open: return nil
        case .shards: preconditionFailure("ShardGate checks the routes of bots")
        case .ingest: tokens = accepted.ingest
        // A reader that asks for more is told so below, and does not count as guessing.
        case .read, .operate, .host: tokens = accepted.readers
        }
        guard accepts(credentials, tokens, head.method) else {
            if !credentials.isMissing { secrets.countWrong(from: remoteKey) }
            // Scanners ask for paths that do not exist.
            let reply = unauthorized(head, target, credentials)
            return route == nil ? reply.refusing(nil) : reply
        }
        if tokens.isOpen, let reply = wrongHost(head, target) { return reply }
        if let reply = overReadLimit(head, target, remoteKey: remoteKey) { return reply }
        if head.method != .GET, head.method != .HEAD, CrossSite.isForged(head, origins: corsOrigins) {
            return .failure(.forbidden, "cross-site request refused", path: target.path)
        }
        if permission == .operate, head.method == .POST, !accepts(credentials, accepted.viewer, head.method) {
            return .failure(.forbidden, "this token can only read", path: target.path)
        }
        if permission == .host, head.method == .POST,
            accepted.host.isOpen || !accepts(credentials, accepted.host, head.method)
        {
            return .failure(
                .forbidden, "only root on the host of this node can do that, with `member-agent`",
                path: target.path)
        }
        return nil
    }

    /// Whether reads need a token.
    var isViewerGated: Bool { !secrets.current.readers.isOpen }

    /// Whether `/fleet/...` needs a token.
    var isIngestGated: Bool { !secrets.current.ingest.isOpen }

    func mayRead(with token: String) -> Bool {
        let readers = secrets.current.readers
        return !readers.isOpen && readers.accept(token)
    }

    /// The headers that let the page of an allowed site read the answer.
    func corsHeaders(_ head: HTTPRequestHead) -> [(name: String, value: String)] {
        guard !corsOrigins.isEmpty, let origin = head.headers.first(name: "origin"),
            corsOrigins.contains(origin)
        else { return [] }
        return [
            ("Access-Control-Allow-Origin", origin),
            ("Access-Control-Allow-Headers", "Authorization, Content-Type"),
            ("Access-Control-Allow-Methods", "GET, POST, OPTIONS"),
            ("Vary", "Origin"),
        ]
    }

    /// - Returns: the answer to a CORS preflight, which needs no token; nil for any other request.
    func preflight(_ head: HTTPRequestHead) -> Reply? {
        guard head.method == .OPTIONS, head.headers.contains(name: "origin"),
            head.headers.contains(name: "access-control-request-method")
        else { return nil }
        return Reply(status: .noContent, headers: corsHeaders(head), body: nil)
    }

    /// Checks a request that needs no secret, because none is set.
    /// - Returns: the answer if a web page may have caused it, else nil.
    func wrongHost(_ head: HTTPRequestHead, _ target: RequestTarget) -> Reply? {
        hostNames.include(head) ? nil : .failure(.forbidden, HostNames.refusal, path: target.path)
    }

    /// - Returns: the answer if the client has exceeded the rate limit of reads, else nil.
    func overReadLimit(_ head: HTTPRequestHead, _ target: RequestTarget, remoteKey: UInt64) -> Reply? {
        guard head.method == .GET || head.method == .HEAD,
            let seconds = readLimiter.take(remoteKey, now: Clocks.nanoseconds())
        else { return nil }
        return .failure(
            .tooManyRequests, "read rate exceeded", path: target.path,
            more: [("Retry-After", String(seconds))])
    }

    private func accepts(_ credentials: Credentials, _ tokens: Tokens, _ method: HTTPMethod) -> Bool {
        if tokens.isOpen { return true }
        switch credentials {
        case .bearer(let token), .query(let token): return tokens.accept(token)
        // Another site can cause requests with cookies, so these may only read.
        case .cookie(let cookie): return (method == .GET || method == .HEAD) && tokens.accept(cookie: cookie)
        case .none: return false
        }
    }

    private func unauthorized(
        _ head: HTTPRequestHead, _ target: RequestTarget, _ credentials: Credentials
    ) -> Reply {
        if target.path == "/", head.headers["accept"].contains(where: { $0.contains("text/html") }) {
            // A person who opens the page has no token yet.
            return credentials.isMissing ? PageAssets.signIn : PageAssets.signIn.refusing(.token)
        }
        return .failure(
            .unauthorized, "unauthorized", path: target.path, more: [("WWW-Authenticate", "Bearer")]
        ).refusing(.token)
    }
}
