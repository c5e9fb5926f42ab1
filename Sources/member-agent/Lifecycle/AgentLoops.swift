import NIOCore
import NIOPosix

/// The threads of the process: one for gossip, one or two for HTTP, one for calls and one for the disk.
struct AgentLoops: Sendable {
    let gossip: MultiThreadedEventLoopGroup
    let http: MultiThreadedEventLoopGroup
    let calls: MultiThreadedEventLoopGroup
    let disk: NIOThreadPool

    init() {
        gossip = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        http = MultiThreadedEventLoopGroup(numberOfThreads: min(2, System.coreCount))
        calls = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        disk = NIOThreadPool(numberOfThreads: 1)
        disk.start()
    }

    func stop() async {
        try? await gossip.shutdownGracefully()
        try? await http.shutdownGracefully()
        try? await calls.shutdownGracefully()
        try? await disk.shutdownGracefully()
    }
}
