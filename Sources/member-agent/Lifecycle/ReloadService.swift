import AgentSettings
import Console
import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOPosix
import ServiceLifecycle
import UnixSignals
import ViewerHTTP

/// Reads the settings and their files again at each SIGHUP. Tokens, shard secrets, group keys and the certificate take effect at once.
/// The log names the settings that need a restart.
struct ReloadService: Service {
    let agent: Agent
    let http: ViewerServer
    let hangups: UnixSignalsSequence
    let readSettings: @Sendable () throws(Failure) -> RunSettings
    let disk: NIOThreadPool
    /// Ends the node.
    let terminate: @Sendable () -> Void
    let log: Logger

    func run() async throws {
        var settings = agent.settings
        for await _ in hangups.cancelOnGracefulShutdown() {
            if Terminal.isInputClosed {
                log.notice("the terminal was closed; the node stops")
                terminate()
                continue
            }
            do throws(Failure) {
                settings = try reload(settings)
            } catch {
                log.error(
                    "cannot read the settings again; nothing was changed", metadata: ["reason": "\(error)"])
            }
        }
    }

    /// - Parameter former: the settings that the node uses now.
    /// - Returns: those that it uses from now on.
    private func reload(_ former: RunSettings) throws(Failure) -> RunSettings {
        let new = try readSettings()
        let settings = former.takingSecrets(of: new)
        try agent.exposure.check(settings)
        _ = try settings.groupKey.keyring(in: agent.directory)
        if let files = settings.access.certificate { try agent.certificate?.read(files) }
        // Nothing can fail from here on.
        http.replaceSecrets(with: agent.viewerConfiguration(settings))
        let (gossip, directory) = (agent.gossip, agent.directory)
        // A rotation may be under way. On the thread that writes its steps, none can come in between.
        disk.submit { _ in
            if let keyring = try? settings.groupKey.keyring(in: directory) {
                gossip.mailbox.tell(.keyring(keyring))
            }
        }
        agent.gossip.mailbox.tell(.weakSecrets(agent.exposure.weakSecrets(settings)))
        let changed = settings.differences(from: former).map(\.title)
        log.notice(
            changed.isEmpty
                ? "read the settings again; no secret has changed"
                : "read the settings again; these have changed: \(changed.joined(separator: ", "))")
        for warning in agent.exposure.warnings(settings) { log.warning("\(warning)") }
        let waiting = former.needingRestart(toBecome: new)
        if !waiting.isEmpty {
            log.warning("these settings need a restart: \(waiting.joined(separator: ", "))")
        }
        return settings
    }
}
