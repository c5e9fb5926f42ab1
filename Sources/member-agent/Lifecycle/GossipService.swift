import GossipRuntime
import ServiceLifecycle

/// Keeps gossip running until the process shuts down, then says goodbye to the other nodes. It fails if the node must
/// not go on.
struct GossipService: Service {
    let gossip: GossipLoop

    func run() async throws {
        try await withTaskCancellationOrGracefulShutdownHandler {
            try await gossip.node.waitForEnd()
        } onCancelOrGracefulShutdown: {
            gossip.node.leave()
        }
        // A service that ends before the shutdown counts as failed.
        try? await gracefulShutdown()
    }
}
