import AgentClient
import AgentSettings
import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOCore
import NIOPosix
import RollcallCommit
import Sharding

/// A running node: its state directory, its store and its gossip. The HTTP service is separate.
struct Agent: Sendable {
    /// As they were at the start.
    let settings: RunSettings
    let id: NodeID
    /// The bound address, with the actual port.
    let gossipAddress: Address
    let httpAddress: Address
    let gossip: GossipLoop
    let operations: AgentOperations
    let calls: CallDriver
    /// The client for other services: Discord and webhooks.
    let web: WebClient
    let exposure: Exposure
    /// nil for plain HTTP.
    let certificate: CertificateService?
    /// For commands on this host.
    let localAccess: LocalAccess
    private let store: StoreWriter
    /// Kept because it holds the lock.
    let directory: StateDirectory
    private let log: Logger

    /// Starts a node. Checks that need no disk come first, so that a wrong setting changes nothing there.
    /// - Throws: a message that says what to do.
    static func start(_ given: RunSettings, on loops: AgentLoops, log: Logger) async throws(Failure)
        -> Agent
    {
        let exposure = try Exposure(given)
        for warning in given.warnings + exposure.warnings(given) { log.warning("\(warning)") }
        var certificate: CertificateService?
        if let files = given.access.certificate { certificate = try CertificateService(files, log: log) }
        let httpAddress = try await PortCheck.http(exposure.http, on: loops.http)
        let directory = try StateDirectory(path: given.stateDirectory)
        try given.groupKey.prepare(directory, isJoining: !given.join.isEmpty)
        let keyring = try given.groupKey.keyring(in: directory)
        let (identity, store) = try NodeIdentity.open(directory)
        let settings = identity.restored.rows.isEmpty ? given.withoutState() : given
        directory.unmarkAsLeft()
        if let bot = settings.shards.bot {
            let note = BotNote(directory: directory.path)
            // `start` claims a used state only when the bot is up, so that a mistyped token cannot take it.
            if StartedState(directory: directory.path).settings == nil { note.claim(for: bot) }
            if let warning = note.warning(for: bot) { log.warning("\(warning)") }
        }
        let localAccess = LocalAccess(
            http: Endpoint(host: httpAddress.ip, port: httpAddress.port), isSecure: certificate != nil)
        do {
            try localAccess.write(in: directory)
        } catch {
            log.warning(
                "commands on this host need a token, because the state directory cannot be written",
                metadata: ["reason": "\(error)"])
        }
        let loop = loops.gossip.next()
        let channel = try await PortCheck.gossip(exposure.gossip, on: loop)
        let port = UInt16(clamping: channel.localAddress?.port ?? 0)
        let advertised = try exposure.advertised(settings, boundPort: port, members: identity.peers)
        let configuration = Configuration(
            name: settings.name, region: settings.region, gossip: advertised,
            http: httpAddress.advertised(beside: advertised), boot: .random(),
            incarnation: identity.incarnation, timing: settings.profile.timing,
            keyring: keyring, hasSeeds: !settings.join.isEmpty,
            seed: SecureRandom.word(),
            voting: VotingSettings(
                key: identity.key, bootstrapExpect: settings.bootstrapExpect ?? 0, lineage: settings.lineage,
                mayVote: settings.mayVote, timing: settings.profile.voting))
        let plan = GossipLoop.Plan(
            settings: settings.roster, configuration: configuration, restored: identity.restored,
            bound: exposure.gossip.withPort(port), http: httpAddress, advertise: settings.advertise,
            seeds: settings.join, founder: settings.founder,
            applications: settings.shards.applications, discord: settings.shards.discord)
        let web = WebClient(group: loops.http)
        let writer = StoreWriter(store: store, thread: loops.disk, timer: loop)
        do {
            let gossip = try await GossipLoop(
                plan, channel: channel, store: writer, directory: directory.path, loops: loops, web: web,
                log: log)
            gossip.mailbox.tell(.weakSecrets(exposure.weakSecrets(settings)))
            certificate?.reportValidity { [mailbox = gossip.mailbox] in mailbox.tell(.certificate($0)) }
            log.notice(
                "gossip is up",
                metadata: [
                    "name": "\(settings.name)", "node": "\(identity.id)", "address": "\(plan.bound)",
                    "advertised": "\(advertised)", "incarnation": "\(identity.incarnation.number)",
                ])
            let operations = AgentOperations(
                gossip: gossip, directory: directory.path, disk: loops.disk, log: log)
            await operations.resume()
            return Agent(
                settings: settings, id: identity.id, gossipAddress: plan.bound, httpAddress: httpAddress,
                gossip: gossip,
                operations: operations,
                calls: CallDriver(gossip, operations, on: loops.calls.next()), web: web,
                exposure: exposure, certificate: certificate,
                localAccess: localAccess, store: writer,
                directory: directory, log: log)
        } catch {
            throw .failed("Cannot start gossip: \(error).")
        }
    }

    /// Closes the socket and waits for the disk. Call it after the goodbye.
    func stop() async {
        await calls.stop()
        await gossip.stop()
        if await !store.close() {
            log.error(
                "the last changes could not be saved in the state directory",
                metadata: ["path": "\(directory.path)"]
            )
        }
    }
}

extension RunSettings {
    /// The settings for the roster.
    var roster: Settings {
        var settings = modules.roster
        settings.applications = shards.applications.map(\.plan)
        settings.shardTerms.runsWithoutMajority = shards.withoutMajority == .run
        settings.shardTerms.asksWitness = shards.withoutMajority == .witness
        settings.growHours = shards.growHours
        settings.mainRegion = mainRegion
        settings.founder = founder?.description
        settings.newMeshCommand = newMeshCommand
        settings.notifies = !notices.isEmpty
        settings.readsPrometheus = prometheus != nil
        settings.version = AgentVersion(Release.version)
        settings.commit = AgentVersion(buildCommit())
        return settings
    }
}
