package import GossipCore
package import GossipRuntime

/// The address that `init` records for this host, and the addresses that its node must bind for that.
package struct HostAddress {
    /// For the join code.
    package let endpoint: Endpoint
    /// nil if the node finds its address itself.
    package let advertise: Endpoint?
    /// Whether others reach this host over IPv6 only.
    package let isIPv6: Bool
    /// Something that the operator should know.
    package let note: String?

    /// - Parameters:
    ///   - host: the operator's answer: a name or an IP address.
    ///   - found: the address from which this host sends.
    package init(_ host: String, found: Address?, port: UInt16) throws(Failure) {
        let own = Endpoint(host: host.filter { $0 != "[" && $0 != "]" }, port: port)
        let all = try Resolver.addresses(of: own)
        let usable = own.isLoopback ? all : all.filter(\.isRoutable)
        if !usable.isEmpty {
            (endpoint, advertise) = (own, own.host == found?.ip ? nil : own)
            isIPv6 = usable.allSatisfy { $0.ipv4 == nil }
            note =
                own.isLoopback
                ? "\(own.host) is a loopback address, so other hosts cannot join this one." : nil
        } else if let loopback = all.first(where: \.isLoopback), let found {
            (endpoint, advertise) = (own, nil)
            isIPv6 = found.ipv4 == nil
            note = """
                On this host, \(own.host) is the loopback address \(loopback.ip), so the node finds its address itself \
                (now \(found.ip)). Other hosts must be able to resolve \(own.host).
                """
        } else {
            throw .usage(
                "\(own.host) is a loopback, link-local or wildcard address. Set --address to one that other hosts reach."
            )
        }
    }

    /// The address from which this host sends to the others; nil if it has no network.
    package static func sending(towards hosts: [String]) -> Address? {
        let seeds = hosts.compactMap { Endpoint($0) }.flatMap { (try? Resolver.addresses(of: $0)) ?? [] }
        return AddressChoice(.everyInterface).choose(seeds: seeds)
    }
}
