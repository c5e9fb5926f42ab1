import GossipRuntime
package import SystemPackage

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The system calls for Unix sockets. SwiftNIO knows no abstract names.
package enum UnixSocket {
    /// Makes a socket that no program inherits.
    static func make(isStream: Bool) throws(Errno) -> Int32 {
        #if canImport(Glibc)
            let kind = Int32((isStream ? SOCK_STREAM : SOCK_DGRAM).rawValue)
        #else
            let kind = isStream ? SOCK_STREAM : SOCK_DGRAM
        #endif
        let descriptor = socket(AF_UNIX, kind, 0)
        guard descriptor >= 0 else { throw .last }
        GuardSocket.keepToItself(descriptor)
        return descriptor
    }

    /// Connects a stream socket, without waiting.
    package static func connected(to name: String) throws(Errno) -> Int32 {
        try stream(name) { connect($0, $1, $2) == 0 }
    }

    /// Binds a stream socket to which every user may connect. It replaces only a socket on which nobody listens.
    package static func bound(to name: String) throws(Errno) -> Int32 {
        var file = stat()
        let isPath = !name.hasPrefix("@")
        if isPath, lstat(name, &file) == 0, file.st_mode & S_IFMT == S_IFSOCK {
            do { close(try connected(to: name)) } catch { if error == .connectionRefused { unlink(name) } }
        }
        return try stream(name) { bindSocket($0, $1, $2) == 0 && (!isPath || chmod(name, 0o666) == 0) }
    }

    /// The process that has connected; nil if it is in a namespace that this one cannot see.
    static func peer(of descriptor: Int32) -> pid_t? {
        // `struct ucred` needs _GNU_SOURCE.
        var peer: (process: pid_t, user: uid_t, group: gid_t) = (0, 0, 0)
        var length = socklen_t(MemoryLayout.size(ofValue: peer))
        return getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0 && peer.process > 0
            ? peer.process : nil
    }

    static func bind(_ descriptor: Int32, to name: String) throws(Errno) {
        try withAddress(name) { bindSocket(descriptor, $0, $1) == 0 }
    }

    private static func stream(_ name: String, _ call: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Bool)
        throws(Errno) -> Int32
    {
        let descriptor = try make(isStream: true)
        GuardSocket.waitNoMore(descriptor)
        do { try withAddress(name) { call(descriptor, $0, $1) } } catch {
            close(descriptor)
            throw error
        }
        return descriptor
    }

    /// - Parameter call: makes a system call, and returns whether it succeeded.
    static func withAddress(
        _ name: String, _ call: (UnsafePointer<sockaddr>, socklen_t) -> Bool
    ) throws(Errno) {
        var address = sockaddr_un()
        guard name.utf8.count < MemoryLayout.size(ofValue: address.sun_path) else {
            throw Errno(rawValue: ENAMETOOLONG)
        }
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { path in
            // Linux writes the zero that begins a name without a file as `@`.
            for (place, byte) in name.utf8.enumerated() {
                path[place] = place == 0 && byte == 0x40 ? 0 : byte
            }
        }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.utf8.count)
        let succeeded = withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { call($0, length) }
        }
        guard succeeded else { throw .last }
    }
}

/// Calls the system's `bind`; inside the type the name means its own.
private func bindSocket(_ descriptor: Int32, _ address: UnsafePointer<sockaddr>, _ length: socklen_t) -> Int32
{
    bind(descriptor, address, length)
}
