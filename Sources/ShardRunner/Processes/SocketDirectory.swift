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
