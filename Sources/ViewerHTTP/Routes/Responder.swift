import Membership
import NIOCore
import NIOHTTP1
import Operations

/// Checks and answers all requests. All connections share it.
struct Responder: Sendable {
    let configuration: ViewerConfiguration
    let service: any NodeService
    let sampleNames: SampleNames
    let secrets: AcceptedSecrets
    let gate: Gate
    let shardGate: ShardGate
    let registerLimiter: RateLimiter
    let heartbeatLimiter: RateLimiter
    let documents: Documents
    let chronicle: Chronicle
    let page: PageAssets
    let counters = RequestCounters()
    let botConnections = BotConnections()
    let refusals = Refusals()
    let clusterSessions = ClusterSessions()
    /// Places for connections that have not shown a right secret yet.
    let unauthenticated = ConnectionQuota(min(ViewerLimits.unauthenticatedMax, OpenFiles.connectionsMax / 4))
    /// Memory for bodies that are being read.
    let bodies = ConnectionQuota(ViewerLimits.allBodiesBytesMax)
    let date = DateHeader()

    init(configuration: ViewerConfiguration, service: any NodeService) {
        self.configuration = configuration
        self.service = service
        sampleNames = SampleNames(namespace: configuration.namespace)
        secrets = AcceptedSecrets(configuration)
        gate = Gate(configuration, secrets)
        shardGate = ShardGate(configuration, secrets)
        registerLimiter = RateLimiter(perMinute: configuration.registerLimit)
        heartbeatLimiter = RateLimiter(perMinute: configuration.beatLimit)
        chronicle = service.chronicle
        documents = Documents(service: service, chronicle: chronicle)
        page = PageAssets()
    }

    /// Checks the head of a request, before its body is read.
    /// - Parameter isFromBot: is costly, and called only if the answer depends on it.
    func admit(_ head: HTTPRequestHead, remoteKey: UInt64, isFromBot: () -> Bool = { false }) -> Admission {
        let target = RequestTarget(head.uri)
        let route = Route(path: target.path)
        if let route, route.isOfBots { return admitBot(head, target, route, remoteKey: remoteKey) }
        if let refusal = gate.refusal(of: head, target, route, remoteKey: remoteKey) {
            return .refused(refusal)
        }
        guard let route else {
            return .refused(.failure(.notFound, "not found", path: target.path))
        }
        guard route.allows(head.method) else {
            let allow = [(name: "Allow", value: route.allowed)]
            return .refused(
                .failure(.methodNotAllowed, "method not allowed", path: target.path, more: allow))
        }
        // The gate has let these pass if the node has no token, or if they only read.
        if route.permission == .operate, !mayReadOutput(head, target) {
            if route == .failure || route == .logs {
                return .refused(
                    .failure(.forbidden, "a program's output needs the operator's token", path: target.path))
            }
            if isFromBot() {
                return .refused(
                    .failure(
                        .forbidden, "a bot needs a token for this, or can run `member-agent`",
                        path: target.path))
            }
        }
        if Self.isTooLarge(head) { return .refused(tooLarge(target.path)) }
        return .admitted(Call(route: route, head: head, target: target, remoteKey: remoteKey))
    }

    /// Whether the length in the header is over the limit.
    static func isTooLarge(_ head: HTTPRequestHead) -> Bool {
        guard let length = head.headers.first(name: "content-length") else { return false }
        return Int(length).map { $0 > ViewerLimits.bodyBytesMax } ?? true
    }

    func tooLarge(_ path: Substring) -> Reply {
        let megabytes = ViewerLimits.bodyBytesMax >> 20
        return .failure(.payloadTooLarge, "the body is over \(megabytes) MiB", path: path)
    }

    /// - Returns: the answer if the limit is exceeded, else nil.
    func overLimit(_ limiter: RateLimiter, _ key: UInt64, _ sentence: String) -> Reply? {
        limiter.take(key, now: Clocks.nanoseconds()).map { seconds in
            .text(sentence, status: .tooManyRequests, more: [("Retry-After", String(seconds))])
        }
    }
}
