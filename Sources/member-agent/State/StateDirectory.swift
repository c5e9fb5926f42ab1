import Logging

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The directory with everything that a node keeps between runs. A lock lets in one process at a time
/// (docs/disks.md).
final class StateDirectory: Sendable {
    let path: String
    private let lock: Int32

    var nodeKeyPath: String { path + "/node.key" }
    var groupKeyPath: String { path + "/gossip.key" }
    var databasePath: String { path + "/state.sqlite" }
    /// Has the address of the node of which this directory is a copy.
    private var originalPath: String { path + "/copy-of" }
    /// The packaged unit does not start while this file exists.
    private var leftPath: String { path + "/left" }

    /// Creates the directory if it is missing, checks who can write there, and takes its lock.
    init(path: String) throws(Failure) {
        self.path = path
        do {
            try FileAccess.makeDirectory(path)
        } catch {
            throw .failed("Cannot use the state directory \(path): \(error). Set --state-dir to another one.")
        }
        guard Self.isPrivate(path) else {
            throw .failed(
                """
                Other users of this host can write to the state directory \(path), or it is not yours. Set --state-dir \
                to one of your own, such as \(path)/rollcall, or run this command as its owner (sudo -u).
                """)
        }
        let taken: Int32?
        do {
            taken = try FileAccess.lock(path + "/lock")
        } catch {
            throw .failed(
                "Cannot write to the state directory \(path): \(error). Set --state-dir to another one.")
        }
        guard let taken else {
            throw .failed(
                "Another member-agent uses the state directory \(path). Stop it, or set --state-dir to another one."
            )
        }
        lock = taken
        if let original = try? FileAccess.read(originalPath) {
            throw .copy(of: String(decoding: original, as: UTF8.self))
        }
    }

    /// Whether only this user can have put files there. The node believes the keys that it finds.
    private static func isPrivate(_ path: String) -> Bool {
        let user = geteuid()
        guard let owners = FileAccess.owners(path), let mode = FileAccess.mode(path), owners.file == user,
            owners.link == user || owners.link == 0, mode & 0o002 == 0
        else { return false }
        // Kubernetes lets the group of a pod write to its volumes.
        return ["node.key", "gossip.key", "rotated.keys", "state.sqlite"].allSatisfy { name in
            FileAccess.owners("\(path)/\(name)").map { $0.file == user } ?? true
        }
    }

    /// Remembers that this is a copy. Otherwise it would take over when the original restarts.
    func markAsCopy(of address: String) throws(FileAccess.SystemError) {
        try FileAccess.writeSecret(Array(address.utf8), to: originalPath)
    }

    /// Remembers that the operator made this node leave. Otherwise it would rejoin when the host boots.
    func markAsLeft(log: Logger) {
        do {
            try FileAccess.writeSecret([], to: leftPath)
            log.notice("leaving; to start the systemd unit again, first delete \(leftPath)")
        } catch {
            log.error(
                "cannot record the leave; disable this node's service", metadata: ["reason": "\(error)"])
        }
    }

    func unmarkAsLeft() { unlink(leftPath) }

    deinit { FileAccess.unlock(lock) }
}
