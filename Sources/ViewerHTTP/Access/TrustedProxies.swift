import NIOCore
import NIOHTTP1

/// The proxies that name their clients in `X-Forwarded-For`. Anybody else could write any address there.
package struct TrustedProxies: Hashable, Sendable {
    /// Addresses with the same first bits.
    private struct Range: Hashable {
        var start: LimitKey.Bits
        var length: Int

        func contains(_ address: LimitKey.Bits) -> Bool {
            let highMask = length == 0 ? 0 : UInt64.max << UInt64(max(0, 64 - length))
            let lowMask = length <= 64 ? 0 : UInt64.max << UInt64(128 - length)
            return (start.high ^ address.high) & highMask == 0 && (start.low ^ address.low) & lowMask == 0
        }
    }

    private var ranges: [Range] = []
    /// Whether every peer counts as a proxy, but not those that it names.
    private var trustsPeers = false

    package init() {}

    /// Trusts whoever connects, as Argus does.
    package static let peers: TrustedProxies = {
        var proxies = TrustedProxies()
        proxies.trustsPeers = true
        return proxies
    }()

    /// - Parameter texts: addresses, and ranges such as `10.0.0.0/8`.
    /// - Returns: nil if one of them is neither.
    package init?(_ texts: [String]) {
        for text in texts {
            let parts = text.split(separator: "/", omittingEmptySubsequences: false)
            guard let address = try? SocketAddress(ipAddress: String(parts[0]), port: 0),
                let start = LimitKey.Bits(address)
            else { return nil }
            let bits = start.isIPv4 ? 32 : 128
            guard let length = parts.count == 1 ? bits : Int(parts[1]), parts.count <= 2,
                (0...bits).contains(length)
            else { return nil }
            ranges.append(Range(start: start, length: length + 128 - bits))
        }
    }

    package var isEmpty: Bool { ranges.isEmpty && !trustsPeers }

    /// The client behind a connection: the last address that no trusted proxy has.
    func client(of remote: SocketAddress?, _ headers: HTTPHeaders) -> SocketAddress? {
        var client = remote
        let hops = headers["x-forwarded-for"].flatMap { $0.split(separator: ",") }
        for (index, hop) in hops.reversed().enumerated() {
            guard index == 0 && trustsPeers || isTrusted(client),
                let next = try? SocketAddress(ipAddress: String(hop.trimmed), port: 0),
                // This host has more rights, and its programs need no proxy.
                !LimitKey.isLoopback(LimitKey.of(next))
            else { break }
            client = next
        }
        return client
    }

    private func isTrusted(_ address: SocketAddress?) -> Bool {
        guard let bits = address.flatMap(LimitKey.Bits.init) else { return false }
        return ranges.contains { $0.contains(bits) }
    }
}

extension Substring {
    fileprivate var trimmed: Substring {
        let start = drop { $0 == " " || $0 == "\t" }
        return start.lastIndex { $0 != " " && $0 != "\t" }.map { start[...$0] } ?? ""
    }
}
