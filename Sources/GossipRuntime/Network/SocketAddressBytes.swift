import GossipCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A `sockaddr_in` or `sockaddr_in6` as bytes: family (2 bytes), port (2), then the IPv4 address (4); or flow (4), the
/// IPv6 address (16) and scope (4). All but the family are big-endian. Swift cannot use the C structures reliably: their
/// members belong to the C module that included the header first.
struct SocketAddressBytes {
    private var words: (UInt64, UInt64, UInt64, UInt32) = (0, 0, 0, 0)
    private var count: Int

    static let ipv4Count = 16
    static let ipv6Count = 28

    /// - Returns: nil for an IPv6 address and an IPv4 socket. An IPv6 socket reaches IPv4 addresses as mapped ones.
    init?(_ address: Address, isIPv6 socketIsIPv6: Bool) {
        count = socketIsIPv6 ? Self.ipv6Count : Self.ipv4Count
        let ipv4 = address.ipv4
        if !socketIsIPv6 && ipv4 == nil { return nil }
        let family = UInt16(socketIsIPv6 ? AF_INET6 : AF_INET)
        withUnsafeMutableBytes(of: &words) { bytes in
            #if os(Linux)
                bytes.storeBytes(of: family, as: UInt16.self)
            #else
                bytes.storeBytes(of: UInt8(socketIsIPv6 ? Self.ipv6Count : Self.ipv4Count), as: UInt8.self)
                bytes.storeBytes(of: UInt8(family), toByteOffset: 1, as: UInt8.self)
            #endif
            bytes.storeBytes(of: address.port.bigEndian, toByteOffset: 2, as: UInt16.self)
            if let ipv4, !socketIsIPv6 {
                bytes.storeBytes(of: ipv4.bigEndian, toByteOffset: 4, as: UInt32.self)
            } else {
                bytes.storeBytes(of: address.high.bigEndian, toByteOffset: 8, as: UInt64.self)
                bytes.storeBytes(of: address.low.bigEndian, toByteOffset: 16, as: UInt64.self)
            }
        }
    }

    func withPointer<Result>(_ body: (UnsafePointer<sockaddr>, socklen_t) -> Result) -> Result {
        withUnsafeBytes(of: words) { bytes in
            bytes.withMemoryRebound(to: sockaddr.self) { addresses in
                guard let pointer = addresses.baseAddress else {
                    preconditionFailure("a tuple of 28 bytes has a base address")
                }
                return body(pointer, socklen_t(count))
            }
        }
    }

    /// Reads an address.
    /// - Returns: nil for another family or too few bytes.
    static func address(_ bytes: UnsafeRawBufferPointer) -> Address? {
        guard bytes.count >= ipv4Count else { return nil }
        #if os(Linux)
            let family = Int32(bytes.loadUnaligned(as: UInt16.self))
        #else
            let family = Int32(bytes[1])
        #endif
        let port = UInt16(bigEndian: bytes.loadUnaligned(fromByteOffset: 2, as: UInt16.self))
        if family == AF_INET {
            return Address(
                ipv4: UInt32(bigEndian: bytes.loadUnaligned(fromByteOffset: 4, as: UInt32.self)), port: port)
        }
        guard family == AF_INET6, bytes.count >= ipv6Count else { return nil }
        return Address(
            high: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self)),
            low: UInt64(bigEndian: bytes.loadUnaligned(fromByteOffset: 16, as: UInt64.self)), port: port)
    }
}
