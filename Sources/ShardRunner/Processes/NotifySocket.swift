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
package final class NotifySocket {
    /// systemd's limit.
    package static let messageBytesMax = 4_096
    /// A program that floods the socket must not keep `exec` from its other work.
    private static let batchMax = 1_024

    package let path: String
    let descriptor: Int32

    package init(in directory: SocketDirectory) throws(Errno) {
        (descriptor, path) = try directory.bind(isStream: false)
    }

    deinit { close(descriptor) }

    /// Returns the waiting datagrams, without blocking.
    package func receive() -> [String] {
        var messages: [String] = []
        guard GuardSocket.wait(for: descriptor, milliseconds: 0) else { return messages }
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
    /// - Parameter waits: whether to wait while the queue of the receiver is full.
    package static func send(_ message: String, to address: String, waits: Bool = true) throws(Errno) {
        let descriptor = try UnixSocket.make(isStream: false)
        defer { close(descriptor) }
        if !waits { GuardSocket.waitNoMore(descriptor) }
        let bytes = Array(message.utf8)
        try UnixSocket.withAddress(address) { sendto(descriptor, bytes, bytes.count, 0, $0, $1) >= 0 }
    }
}
