package import GossipCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Looks up host names. It can block for seconds, so never call it on an event loop.
package enum Resolver {
    /// All addresses of a host, in the order that the system prefers, without duplicates.
    /// - Throws: a `Failure.failed` with the message of the resolver.
    package static func addresses(of endpoint: Endpoint) throws(Failure) -> [Address] {
        try addresses(of: endpoint, flags: 0)
    }

    /// Reads an IP address without asking DNS; nil for a name.
    package static func literal(_ endpoint: Endpoint) -> Address? {
        try? addresses(of: endpoint, flags: AI_NUMERICHOST).first
    }

    /// Whether the kernel has IPv6. Without it, `[::]` cannot be bound.
    package static var supportsIPv6: Bool {
        let file = socket(AF_INET6, datagramSocket, 0)
        if file >= 0 { close(file) }
        return file >= 0
    }

    #if os(Linux)
        private static let datagramSocket = Int32(SOCK_DGRAM.rawValue)
    #else
        private static let datagramSocket = SOCK_DGRAM
    #endif

    private static func addresses(of endpoint: Endpoint, flags: Int32) throws(Failure) -> [Address] {
        var hints = addrinfo()
        hints.ai_flags = flags
        hints.ai_family = AF_UNSPEC
        hints.ai_socktype = datagramSocket
        var list: UnsafeMutablePointer<addrinfo>?
        let code = getaddrinfo(endpoint.host, nil, &hints, &list)
        guard code == 0 else {
            throw .failed(
                "Cannot resolve the host name \(endpoint.host): \(String(cString: gai_strerror(code))).")
        }
        defer { freeaddrinfo(list) }
        var addresses: [Address] = []
        var next = list
        while let info = next {
            if let address = address(info.pointee, port: endpoint.port), !addresses.contains(address) {
                addresses.append(address)
            }
            next = info.pointee.ai_next
        }
        return addresses
    }

    /// The address from which this host sends to `peer`, according to its routing table. Connecting a UDP socket
    /// sends nothing.
    static func sourceAddress(towards peer: Address) -> Address? {
        let isIPv6 = peer.ipv4 == nil
        let file = socket(isIPv6 ? AF_INET6 : AF_INET, datagramSocket, 0)
        guard file >= 0 else { return nil }
        defer { close(file) }
        let isConnected = SocketAddressBytes(peer, isIPv6: isIPv6)?.withPointer { connect(file, $0, $1) == 0 }
        guard isConnected == true else { return nil }
        var storage = sockaddr_storage()
        var length = socklen_t(MemoryLayout<sockaddr_storage>.size)
        let named = withUnsafeMutablePointer(to: &storage) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(file, $0, &length) }
        }
        guard named == 0 else { return nil }
        return withUnsafeBytes(of: &storage) { SocketAddressBytes.address($0)?.withPort(0) }
    }

    /// The addresses of this host's interfaces, with port 0.
    package static func interfaceAddresses() -> [Address] {
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0 else { return [] }
        defer { freeifaddrs(list) }
        var addresses: [Address] = []
        var next = list
        while let interface = next {
            if let address = interface.pointee.ifa_addr {
                addresses += [Self.address(address)].compactMap(\.self)
            }
            next = interface.pointee.ifa_next
        }
        return addresses
    }

    private static func address(_ pointer: UnsafePointer<sockaddr>) -> Address? {
        let isIPv6 = Int32(pointer.pointee.sa_family) == AF_INET6
        let count = isIPv6 ? SocketAddressBytes.ipv6Count : SocketAddressBytes.ipv4Count
        return SocketAddressBytes.address(UnsafeRawBufferPointer(start: pointer, count: count))?.withPort(0)
    }

    private static func address(_ info: addrinfo, port: UInt16) -> Address? {
        let bytes = UnsafeRawBufferPointer(start: info.ai_addr, count: Int(info.ai_addrlen))
        return SocketAddressBytes.address(bytes)?.withPort(port)
    }
}
