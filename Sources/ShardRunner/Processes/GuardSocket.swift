import GossipRuntime
import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The socket between `exec` and the guard of its program. Each message is a number of 8 bytes.
enum GuardSocket {
    /// Its descriptor in the process of the guard.
    static let number: Int32 = 3

    static func makePair() throws(Errno) -> (own: Int32, other: Int32) {
        var pair: [Int32] = [-1, -1]
        #if canImport(Glibc)
            let stream = Int32(SOCK_STREAM.rawValue)
        #else
            let stream = SOCK_STREAM
        #endif
        guard socketpair(AF_UNIX, stream, 0, &pair) == 0 else { throw .last }
        for socket in pair { keepToItself(socket) }
        return (pair[0], pair[1])
    }

    /// Lets no program inherit the socket.
    static func keepToItself(_ socket: Int32) { _ = fcntl(socket, F_SETFD, FD_CLOEXEC) }

    /// From now on, `send` drops messages instead of waiting for a process that stands still, and `receive` does not wait.
    static func waitNoMore(_ socket: Int32) { _ = fcntl(socket, F_SETFL, O_NONBLOCK) }

    static func send(_ number: UInt64, to socket: Int32) {
        withUnsafeBytes(of: number) { bytes in _ = write(socket, bytes.baseAddress, bytes.count) }
    }

    /// Waits for a message.
    /// - Returns: nil if there is none, because the other process has ended.
    static func receive(from socket: Int32) -> UInt64? {
        var number: UInt64 = 0
        let count = withUnsafeMutableBytes(of: &number) { bytes in
            var count = -1
            repeat { count = read(socket, bytes.baseAddress, bytes.count) } while count < 0 && errno == EINTR
            return count
        }
        return count == 8 ? number : nil
    }

    /// Waits until there is a message, the other process has ended, or a signal comes.
    /// - Returns: whether `receive` returns at once.
    static func wait(for socket: Int32, milliseconds: Int32) -> Bool {
        var event = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
        return poll(&event, 1, milliseconds) > 0
    }

    static func end(_ socket: Int32) { close(socket) }
}
