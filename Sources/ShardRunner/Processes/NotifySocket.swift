import GossipRuntime
package import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The Unix datagram socket on which `exec` receives the notifications of one run of its program (sd_notify(3)).
///
/// The program may change its user, so every user may write to the socket. Its name is the secret: the directory cannot
/// be listed, and the socket is renamed after `bind`, because `/proc/net/unix` shows the name that was bound.
package final class NotifySocket {
    /// systemd's limit.
    package static let messageBytesMax = 4_096
    /// A program that floods the socket must not keep `exec` from its other work.
    private static let batchMax = 1_024

    package let path: String
    private let directory: String
    private var descriptor: Int32 = -1
    private var directoryLock: Int32 = -1

    /// Creates the socket in a new directory below `parent`.
    package init(in parent: String) throws(Errno) {
        func randomName() -> String { String(UInt64.random(in: 0...UInt64.max), radix: 36) }
        let directory = "\(parent)/rollcall-\(randomName())"
        guard mkdir(directory, 0o700) == 0 else { throw .last }
        self.directory = directory
        path = "\(directory)/\(randomName())"
        // systemd-tmpfiles does not clean up a locked directory.
        directoryLock = open(directory, O_RDONLY | O_CLOEXEC)
        _ = flock(directoryLock, LOCK_EX | LOCK_NB)
        descriptor = try UnixSocket.make(isStream: false)
        _ = fcntl(descriptor, F_SETFL, O_NONBLOCK)
        // As long as the final name, so that one fits into an address too.
        let bound = directory + "/" + String(repeating: "-", count: 13)
        defer { unlink(bound) }
        try UnixSocket.withAddress(bound) { bind(descriptor, $0, $1) == 0 }
        guard rename(bound, path) == 0, chmod(path, 0o666) == 0, chmod(directory, 0o711) == 0 else {
            throw .last
        }
    }

    deinit {
        unlink(path)
        rmdir(directory)
        for file in [descriptor, directoryLock] where file >= 0 { close(file) }
    }

    /// Returns the waiting datagrams, without blocking.
    package func receive() -> [String] {
        var messages: [String] = []
        var buffer = [UInt8](repeating: 0, count: Self.messageBytesMax + 1)
        for _ in 0..<Self.batchMax {
            let count = recv(descriptor, &buffer, Self.messageBytesMax + 1, 0)
            guard count >= 0 else { break }
            // A truncated datagram may have lost its `X_SHARD`.
            if count <= Self.messageBytesMax {
                messages.append(String(decoding: buffer[..<count], as: UTF8.self))
            }
        }
        return messages
    }

    /// Sends one datagram.
    /// - Parameter address: a path, or an abstract name after `@`.
    package static func send(_ message: String, to address: String) throws(Errno) {
        let descriptor = try UnixSocket.make(isStream: false)
        defer { close(descriptor) }
        let bytes = Array(message.utf8)
        try UnixSocket.withAddress(address) { sendto(descriptor, bytes, bytes.count, 0, $0, $1) >= 0 }
    }
}
