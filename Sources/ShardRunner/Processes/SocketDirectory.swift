import FoundationEssentials
import GossipRuntime
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The directory with the sockets of one run of a program.
///
/// The program may change its user, so every user may use a socket. Its name is the secret: the directory cannot be listed,
/// and the socket is renamed after `bind`, because `/proc/net/unix` shows the name that was bound.
package final class SocketDirectory {
    private let path: String
    private let lock: Int32
    private var sockets: [String] = []

    /// Creates it where the system does not clean up, if there is such a place.
    static func make(_ environment: [String: String]) -> SocketDirectory? {
        let runtime = environment["RUNTIME_DIRECTORY"].map { String($0.prefix { $0 != ":" }) }
        let state = environment["XDG_STATE_HOME"] ?? environment["HOME"].map { $0 + "/.local/state" }
        for case let base? in ["/run", runtime, state] where base.hasPrefix("/") {
            let parent = base + "/rollcall-sockets"
            try? FileManager.default.createDirectory(atPath: base, withIntermediateDirectories: true)
            if mkdir(parent, 0o711) == 0 { chmod(parent, 0o711) }
            sweep(parent)
            if let directory = SocketDirectory(in: parent) { return directory }
        }
        // A container with a read-only root still has `/dev/shm`.
        for parent in [environment["TMPDIR"] ?? "", "/tmp", "/dev/shm"] where parent.hasPrefix("/") {
            if let directory = SocketDirectory(in: parent) { return directory }
        }
        return nil
    }

    /// Removes what a killed `exec` has left. A directory is opened to others only after it is locked.
    private static func sweep(_ parent: String) {
        for name in (try? FileManager.default.contentsOfDirectory(atPath: parent)) ?? []
        where name.hasPrefix("rollcall-") {
            var file = stat()
            let lock = open("\(parent)/\(name)", O_RDONLY | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW)
            guard lock >= 0 else { continue }
            if fstat(lock, &file) == 0, file.st_mode & 0o777 == 0o711, flock(lock, LOCK_EX | LOCK_NB) == 0 {
                try? FileManager.default.removeItem(atPath: "\(parent)/\(name)")
            }
            close(lock)
        }
    }

    /// Creates it below `parent`.
    /// - Returns: nil if that is not possible, or if the path of a socket would be too long.
    package init?(in parent: String) {
        let path = "\(parent)/rollcall-\(Self.randomName())"
        guard path.utf8.count + 14 < MemoryLayout.size(ofValue: sockaddr_un().sun_path),
            mkdir(path, 0o700) == 0
        else { return nil }
        self.path = path
        // systemd-tmpfiles does not clean up a locked directory.
        lock = open(path, O_RDONLY | O_CLOEXEC)
        _ = flock(lock, LOCK_EX | LOCK_NB)
    }

    deinit {
        for socket in sockets { unlink(socket) }
        rmdir(path)
        if lock >= 0 { close(lock) }
    }

    /// Binds a socket that does not block. The caller closes it.
    func bind(isStream: Bool) throws(Errno) -> (descriptor: Int32, path: String) {
        let descriptor = try UnixSocket.make(isStream: isStream)
        GuardSocket.waitNoMore(descriptor)
        let (bound, socket) = (path + "/-", "\(path)/\(Self.randomName())")
        sockets += [bound, socket]
        do throws(Errno) {
            try UnixSocket.bind(descriptor, to: bound)
            guard rename(bound, socket) == 0, chmod(socket, 0o666) == 0, chmod(path, 0o711) == 0 else {
                throw .last
            }
        } catch {
            close(descriptor)
            throw error
        }
        return (descriptor, socket)
    }

    private static func randomName() -> String { String(UInt64.random(in: 0...UInt64.max), radix: 36) }
}
