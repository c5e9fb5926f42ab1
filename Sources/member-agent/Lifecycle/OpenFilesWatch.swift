import Logging
import NIOCore
import ShardRunner
import Synchronization

/// Says in the log why a node accepts no further connections.
enum OpenFilesWatch {
    /// The HTTP server leaves this many files to the rest of the node.
    private static let margin = 128

    static func start(on loop: any EventLoop, log: Logger) -> RepeatedTask {
        let wasShort = Atomic(false)
        return loop.scheduleRepeatedTask(initialDelay: .seconds(5), delay: .seconds(5)) { _ in
            let isShort = FileLimit.isWithin(min(margin, FileLimit.soft / 2))
            guard !wasShort.exchange(isShort, ordering: .relaxed), isShort else { return }
            log.error(
                "too many open files, so new connections may have to wait; raise `ulimit -n`, or LimitNOFILE under systemd",
                metadata: ["limit": "\(FileLimit.soft)"])
        }
    }
}
