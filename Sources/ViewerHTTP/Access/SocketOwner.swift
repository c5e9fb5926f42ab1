import NIOCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Asks the kernel which user has the other end of a TCP connection within this host.
///
/// A socket that its process has closed shows as root's. It has no inode, and counts as nobody's here.
enum SocketOwner {
    /// Whether that is the user of this process, or root. Only Linux tells; other systems admit everybody.
    static func isTrusted(_ channel: any Channel) -> Bool {
        #if os(Linux)
            guard let peer = End(channel.remoteAddress), let own = End(channel.localAddress) else {
                return false
            }
            return find(peer, to: own).map { $0.user == 0 || $0.user == geteuid() } ?? false
        #else
            true
        #endif
    }

    #if os(Linux)
        struct Socket: Equatable {
            var user: UInt32
            var inode: UInt32
        }

        struct End {
            /// 4 or 16 bytes.
            var address: [UInt8]
            var port: UInt16

            init?(_ socket: SocketAddress?) {
                // `sin_addr` and `sin6_addr`, whose names only a private module of NIO declares here.
                switch socket {
                case .v4(let it): address = withUnsafeBytes(of: it.address) { Array($0[4..<8]) }
                case .v6(let it): address = withUnsafeBytes(of: it.address) { Array($0[8..<24]) }
                case .unixDomainSocket, nil: return nil
                }
                if address.starts(with: mappedPrefix) { address.removeFirst(mappedPrefix.count) }
                port = UInt16(clamping: socket?.port ?? 0)
            }
        }

        /// Precedes an IPv4 address in an IPv6 socket.
        private static let mappedPrefix = [UInt8](repeating: 0, count: 10) + [0xFF, 0xFF]

        private static func bytes(_ value: some BitwiseCopyable) -> [UInt8] {
            withUnsafeBytes(of: value) { Array($0) }
        }

        /// The layouts are `nlmsghdr` with `inet_diag_req_v2`, and with `inet_diag_msg` (sock_diag(7)).
        static func find(_ peer: End, to own: End) -> Socket? {
            let (datagram, sockDiag, byFamily, isRequest) = (Int32(2), Int32(4), UInt16(20), UInt16(1))
            let link = socket(AF_NETLINK, datagram, sockDiag)
            guard link >= 0 else { return findInTables(peer, to: own) }
            defer { close(link) }
            let ports = bytes(peer.port.bigEndian) + bytes(own.port.bigEndian)
            let padding = [UInt8](repeating: 0, count: 16 - peer.address.count)
            let fields: [[UInt8]] = [
                bytes(UInt32(72)), bytes(byFamily), bytes(isRequest), bytes(UInt64(0)),
                [UInt8(padding.isEmpty ? AF_INET6 : AF_INET), UInt8(IPPROTO_TCP), 0, 0], bytes(UInt32.max),
                ports, peer.address, padding, own.address, padding, bytes(UInt32(0)), bytes(UInt64.max),
            ]
            let request = Array(fields.joined())
            var reply = [UInt8](repeating: 0, count: 88)
            // The kernel answers within `send`.
            guard send(link, request, request.count, 0) == request.count,
                recv(link, &reply, reply.count, Int32(MSG_DONTWAIT)) == reply.count,
                reply[4..<6].elementsEqual(bytes(byFamily))
            else { return findInTables(peer, to: own) }
            // Without such a connection, it describes a listener on the peer's port.
            guard reply[20..<24].elementsEqual(ports), word(reply, at: 84) != 0 else { return nil }
            return Socket(user: word(reply, at: 80), inode: word(reply, at: 84))
        }

        /// The slow way, for kernels and sandboxes without sock_diag.
        static func findInTables(_ peer: End, to own: End) -> Socket? {
            for (table, prefix) in [("tcp", []), ("tcp6", peer.address.count == 4 ? mappedPrefix : [])] {
                guard let file = fopen("/proc/self/net/" + table, "re") else { continue }
                defer { fclose(file) }
                let ends = [peer, own].map { end in
                    let address = prefix + end.address
                    return stride(from: 0, to: address.count, by: 4).map { hex(word(address, at: $0)) }
                        .joined()
                        + ":" + hex(end.port)
                }.joined(separator: " ")
                var line = [CChar](repeating: 0, count: 512)
                while fgets(&line, Int32(line.count), file) != nil {
                    guard strstr(line, " \(ends) ") != nil else { continue }
                    let columns = (String(validating: line.prefix { $0 != 0 }, as: UTF8.self) ?? "").split(
                        separator: " ")
                    if columns.count > 9, let user = UInt32(columns[7]), let inode = UInt32(columns[9]),
                        inode != 0
                    {
                        return Socket(user: user, inode: inode)
                    }
                }
            }
            return nil
        }

        private static func word(_ bytes: [UInt8], at offset: Int) -> UInt32 {
            bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: UInt32.self) }
        }

        private static func hex(_ number: some FixedWidthInteger) -> String {
            String(("0000000" + String(number, radix: 16, uppercase: true)).suffix(number.bitWidth / 4))
        }
    #endif
}
