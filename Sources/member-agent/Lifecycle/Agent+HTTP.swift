import GossipCore
import Logging
import Membership
import NIOCore
import NIOPosix
import ServiceLifecycle
import ViewerHTTP

extension Agent {
    /// Makes the service for the view and the HTTP APIs.
    /// - Parameter beginLeave: called when a request asks the node to leave.
    func httpService(
        on loops: AgentLoops, beginLeave: @escaping @Sendable () -> Void, argusImport: ArgusImport? = nil,
        log: Logger
    ) -> ViewerServer {
        let service = AgentNodeService(gossip: gossip, beginLeave: beginLeave, argusImport: argusImport)
        // The HTTP library logs the same as the line below, at level info.
        var quiet = log
        quiet.logLevel = max(log.logLevel, .notice)
        let name = certificate == nil ? "HTTP" : "HTTPS"
        return ViewerServer(
            configuration: viewerConfiguration(settings), service: service, eventLoopGroup: loops.http,
            logger: quiet
        ) { address in
            log.notice(
                "\(name) is up", metadata: ["address": "\(address.ipAddress ?? ""):\(address.port ?? 0)"])
        }
    }

    /// The settings for the HTTP server.
    func viewerConfiguration(_ settings: RunSettings) -> ViewerConfiguration {
        let access = settings.access
        var configuration = ViewerConfiguration(
            host: httpAddress.host, port: Int(httpAddress.port), version: MemberAgent.version,
            ingestTokens: access.ingestTokens, viewerTokens: access.viewerTokens)
        // Without any token everybody has access.
        if !access.viewerTokens.isEmpty { configuration.viewerTokens.append(localAccess.token) }
        if !access.ingestTokens.isEmpty { configuration.ingestTokens.append(localAccess.token) }
        configuration.hostToken = localAccess.token
        configuration.registerLimit = access.registerLimit
        configuration.beatLimit = access.beatLimit
        configuration.readLimit = access.readLimit
        configuration.corsOrigins = access.corsOrigins
        configuration.allowedHosts = access.allowedHosts
        configuration.trustedProxies = access.trustedProxies
        configuration.certificate = certificate?.certificate
        configuration.shardSecrets = settings.shards.applications.flatMap { application in
            application.secrets.map { (secret: $0.text, application: application.plan.id) }
        }
        configuration.protectsStatus = settings.shards.protectsStatus
        configuration.runsWithoutMajority = settings.shards.terms.runsWithoutMajority
        configuration.namespace = settings.namespace
        configuration.heartbeatInterval = settings.heartbeatInterval
        configuration.founder = settings.founder?.description
        return configuration
    }
}
