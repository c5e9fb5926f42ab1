import AgentExec
import AgentSettings
import GossipCore
import GossipRuntime
import Integrations
import Logging
import Membership
import NIOCore
import NIOPosix
import ServiceLifecycle
import ShardRunner
import Sharding
import Synchronization
import ViewerHTTP

extension Agent {
    /// Makes the service for the view and the HTTP APIs.
    /// - Parameter beginLeave: called when a request asks the node to leave.
    func httpService(
        on loops: AgentLoops, beginLeave: @escaping @Sendable () -> Void, argusImport: ArgusImport? = nil,
        lifelines: LifelineServer? = nil, couriers: [NoticeCourier] = [], log: Logger
    ) -> ViewerServer {
        let service = AgentNodeService(
            gossip: gossip, beginLeave: beginLeave, argusImport: argusImport, couriers: couriers)
        let name = certificate == nil ? "HTTP" : "HTTPS"
        var configuration = viewerConfiguration(settings)
        (configuration.lifelines, configuration.operations) = (lifelines, operations)
        configuration.calls = calls
        configuration.peers = PeerSecurity { [keys = gossip.keys] in keys.keyring.withLock { $0 } }
        return ViewerServer(
            configuration: configuration, service: service, eventLoopGroup: loops.http
        ) { address in
            log.notice(
                "\(name) is up", metadata: ["address": "\(address.ipAddress ?? ""):\(address.port ?? 0)"])
            // Only now, in case HTTP has the same number.
            await calls.listen(at: gossipAddress, log: log)
        }
    }

    /// Opens the socket for the lifelines of local bots. The node also works without it.
    func lifelineServer(on loops: AgentLoops, log: Logger) async -> LifelineServer? {
        // Another user cannot take a random name first.
        let address =
            settings.shards.lifelineSocket ?? "@rollcall-"
            + String(UInt64.random(in: 0...UInt64.max), radix: 36)
        do {
            return try await LifelineServer(
                socket: UnixSocket.bound(to: address), address: address,
                service: AgentNodeService(gossip: gossip, beginLeave: {}), on: loops.http)
        } catch {
            log.error(
                "cannot open the lifeline socket, so a dead bot keeps its shard until its lease ends; check --lifeline-socket",
                metadata: ["path": "\(address)", "error": "\(error)"])
            return nil
        }
    }

    /// The settings for the HTTP server.
    func viewerConfiguration(_ settings: RunSettings) -> ViewerConfiguration {
        let access = settings.access
        var configuration = settings.modules.http
        (configuration.host, configuration.port) = (httpAddress.ip, Int(httpAddress.port))
        configuration.ingestTokens = access.ingestTokens + access.workerTokens
        configuration.viewerTokens = access.viewerTokens
        configuration.readTokens = access.readTokens
        // Without any token everybody has access.
        if !access.viewerTokens.isEmpty { configuration.viewerTokens.append(localAccess.token) }
        if !access.ingestTokens.isEmpty { configuration.ingestTokens.append(localAccess.token) }
        configuration.hostToken = localAccess.token
        configuration.corsOrigins = access.corsOrigins
        configuration.allowedHosts = access.allowedHosts
        configuration.trustedProxies = access.trustedProxies
        configuration.certificate = certificate?.certificate
        configuration.shardSecrets = settings.shards.applications.flatMap { application in
            application.secrets.map { (secret: $0.text, application: application.plan.id) }
        }
        // For `sudo member-agent call`. A reader of the state directory can read the secret itself too.
        if let usual = settings.shards.applications.first, !usual.secrets.isEmpty {
            configuration.shardSecrets.append((localAccess.token, usual.plan.id))
        }
        configuration.runsWithoutMajority = settings.shards.withoutMajority == .run
        configuration.asksWitness = settings.shards.withoutMajority == .witness
        configuration.listener = ThisHost.listener(port: httpAddress.port) ?? 0
        configuration.offersShortLeases = settings.shards.failover == .fast
        configuration.heartbeatInterval = settings.modules.roster.heartbeatInterval.seconds
        configuration.founder = settings.founder?.description
        return configuration
    }
}
