package import Logging
import Synchronization
package import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The directory with everything that a node keeps between runs. A lock lets in one process at a time
/// (docs/operating/disks.md).
package final class StateDirectory: Sendable {
    package let path: String
    private let lock: Mutex<FileDescriptor?>

    package var nodeKeyPath: String { path + "/node.key" }
    package var groupKeyPath: String { Self.groupKeyPath(in: path) }
    package static func groupKeyPath(in path: String) -> String { path + "/gossip.key" }
    package var databasePath: String { path + "/state.sqlite" }
    /// Has the address of the node of which this directory is a copy.
    private var originalPath: String { path + "/copy-of" }
    /// The packaged unit does not start while this file exists.
    private var leftPath: String { path + "/left" }

    /// Creates the directory if it is missing, checks who can write there, and takes its lock.
    /// - Parameter setting: how the user names the directory, for errors.
    package init(path: String, setting: String = "--state-dir") throws(Failure) {
        self.path = path
        do {
            try FileAccess.makeDirectory(path)
        } catch {
            throw .failed(
                "Cannot use the state directory \(path): \(error). "
                    + StateAdvice.repair(path, after: error, setting: setting))
        }
        guard Self.isPrivate(path) else {
            throw .failed(
                "Other users of this host can write to the state directory \(path), or it is not yours. "
                    + StateAdvice.makePrivate(path, setting: setting))
        }
        let taken: FileDescriptor?
        do {
            taken = try FileAccess.lock(path + "/lock")
        } catch {
            throw .failed(
                "Cannot write to the state directory \(path): \(error). "
                    + StateAdvice.repair(path, after: error, setting: setting))
        }
        guard let taken else {
            throw .failed(
                "Another node uses the state directory \(path). Stop it first. Only for a second node on this host, set \(setting) to another one."
            )
        }
        lock = Mutex(taken)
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
    package func markAsCopy(of address: String) throws(Errno) {
        try FileAccess.writeSecret(Array(address.utf8), to: originalPath)
    }

    /// Remembers that the operator made this node leave. Otherwise it would rejoin when the host boots.
    package func markAsLeft(log: Logger) {
        do {
            try FileAccess.writeSecret([], to: leftPath)
            log.notice("leaving; to start the systemd unit again, first delete \(leftPath)")
        } catch {
            log.error(
                "cannot record the leave; disable this node's service", metadata: ["reason": "\(error)"])
        }
    }

    package func unmarkAsLeft() { unlink(leftPath) }

    /// Lets another node use the directory.
    func unlock() { try? lock.withLock { $0.take() }?.close() }

    deinit { unlock() }
}
