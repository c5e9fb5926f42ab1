import AgentSettings
import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOPosix
import ServiceLifecycle

/// Keeps the `MeshNote` up to date while the node runs.
struct MeshNoteService: Service {
    let agent: Agent
    let disk: NIOThreadPool
    let log: Logger

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            var noted: [Address] = []
            while true {
                let picture = agent.gossip.pictures.current
                let peers = MeshNote.peers(
                    of: agent.id, among: picture.members.lazy.map(\.record),
                    voters: picture.status.voting.voters)
                if !peers.isEmpty, peers != noted {
                    write(peers, isFirst: noted.isEmpty)
                    noted = peers
                }
                // The first note protects the mesh. Later ones only shorten the way back.
                try await Task.sleep(for: .seconds(noted.isEmpty ? 1 : 10))
            }
        }
    }

    private func write(_ peers: [Address], isFirst: Bool) {
        let note = agent.settings.meshNote
        let isExposed = isFirst && agent.settings.foundsWithoutState
        disk.submit { _ in
            do {
                try note.write(peers)
            } catch {
                guard isExposed else { return }
                log.warning(
                    """
                    cannot note that this host belongs to a mesh, so it may found a second one if it loses its state; \
                    create this directory for the node's user, or set `lineage`
                    """, metadata: ["path": "\(note.directories[0])", "reason": "\(error)"])
            }
        }
    }
}
