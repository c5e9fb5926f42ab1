public import GossipCore
package import NIOCore

extension Address {
    /// - Returns: nil unless it is an IP address.
    package init?(_ address: SocketAddress) {
        let own = address.withSockAddr { pointer, count in
            SocketAddressBytes.address(UnsafeRawBufferPointer(start: pointer, count: count))
        }
        guard let own else { return nil }
        self = own
    }

    /// The IP address as text, without port and brackets.
    public var ip: String {
        let text = description
        let end = text.lastIndex(of: ":") ?? text.endIndex
        return String(text[..<end].filter { $0 != "[" && $0 != "]" })
    }

    /// Whether it is in 127.0.0.0/8 or ::1.
    package var isLoopback: Bool {
        if let ipv4 { return ipv4 >> 24 == 127 }
        return high == 0 && low == 1
    }

    /// Whether it is 0.0.0.0 or ::, which bind every interface.
    package var isWildcard: Bool { ipv4 == 0 || (high == 0 && low == 0) }

    /// Whether it is in fe80::/10. Such an address is useless without the name of an interface.
    var isLinkLocal: Bool { high >> 54 == 0x3FA }

    /// Whether other hosts could send to it.
    package var isRoutable: Bool { !isLoopback && !isWildcard && !isLinkLocal }

    /// `[::]`, which binds both IPv4 and IPv6.
    package static let everyInterface = Address(high: 0, low: 0, port: 0)

    /// This bound address for other nodes. A wildcard is replaced by the host of the gossip address.
    package func advertised(beside gossip: Address) -> Address { isWildcard ? gossip.withPort(port) : self }

    package func withPort(_ port: UInt16) -> Address { Address(high: high, low: low, port: port) }
}
