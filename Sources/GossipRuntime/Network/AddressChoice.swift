package import GossipCore

/// Chooses the address that a node advertises (docs/reference/network.md). It reads the routing table, but never asks DNS.
package struct AddressChoice: Sendable {
    /// The address of the gossip socket, with the actual port.
    package var bound: Address
    /// `--advertise`.
    package var advertise: Endpoint?
    package var source: @Sendable (_ towards: Address) -> Address? = { Resolver.sourceAddress(towards: $0) }
    var interfaces: @Sendable () -> [Address] = { Resolver.interfaceAddresses() }

    /// Documentation addresses (RFC 5737, RFC 3849) are used by no host, so they follow the default route.
    private static let anywhere = [
        Address(ipv4: 0xC633_6401, port: 9), Address(high: 0x2001_0DB8_0000_0000, low: 1, port: 9),
    ]
    /// Routes that are looked up in one choice.
    private static let peersMax = 8

    /// - Parameters:
    ///   - current: stays for as long as it is as good as any other.
    ///   - named: the addresses of `--advertise`, as far as they are known.
    /// - Returns: nil if this host has no address that others could reach.
    package func choose(
        current: Address? = nil, named: [Address] = [], seeds: [Address] = [],
        members: @autoclosure () -> [Address] = []
    ) -> Address? {
        func best(_ addresses: [Address], port: UInt16) -> Address? {
            let all = addresses.map { $0.withPort(port) }
            // A node that binds 0.0.0.0 cannot send to an IPv6 address.
            return all.first { $0 == current } ?? all.first { $0.ipv4 != nil } ?? all.first
        }
        if let advertise {
            // Debian lists the name of a host as 127.0.1.1. Loopback counts only where the operator means it.
            let usable = named.filter { !$0.isLoopback || advertise.isLoopback || bound.isLoopback }
            let sameFamily = usable.filter(isServed)
            let port = advertise.port == 0 ? bound.port : advertise.port
            if let address = best(sameFamily.isEmpty ? usable : sameFamily, port: port) { return address }
        }
        guard bound.isWildcard else { return bound }
        // Seeds come first, because members may advertise wrong addresses themselves.
        if let address = best(sources(seeds), port: bound.port) ?? best(sources(members()), port: bound.port)
        {
            return address
        }
        return best(sources(Self.anywhere), port: bound.port)
            ?? best(interfaces().filter { $0.isRoutable && isServed($0) }, port: bound.port)
    }

    /// The address at the start. It does not wait for DNS: `AddressWatch` corrects it when the names resolve.
    /// - Parameter members: the addresses of the members of the last run.
    package func first(seeds: [Endpoint], members: [Address]) -> Address? {
        let named = advertise.flatMap(Resolver.literal).map { [$0] } ?? []
        // Without a choice the host has only loopback, and the name is not resolved yet.
        return choose(named: named, seeds: seeds.compactMap(Resolver.literal), members: members)
            ?? advertise.map { _ in Address(ipv4: 0x7F00_0001, port: bound.port) }
    }

    /// The address to bind. A wildcard gets IPv6 too if it asks for that, or if a socket on 0.0.0.0 could not work.
    /// - Parameter endpoints: the seeds, and what the node advertises.
    package static func socketAddress(for wanted: Address, _ endpoints: [Endpoint]) -> Address {
        guard wanted.isWildcard else { return wanted }
        let needsIPv6 =
            wanted.ipv4 == nil || endpoints.compactMap(Resolver.literal).contains { $0.ipv4 == nil }
            || AddressChoice(bound: .everyInterface, advertise: nil).choose().map { $0.ipv4 == nil } ?? false
        return needsIPv6 && Resolver.supportsIPv6
            ? .everyInterface.withPort(wanted.port) : Address(ipv4: 0, port: wanted.port)
    }

    /// Whether the socket has the family of this address. `[::]` has both.
    private func isServed(_ address: Address) -> Bool {
        bound.ipv4 == nil ? bound.isWildcard || address.ipv4 == nil : address.ipv4 != nil
    }

    private func sources(_ peers: [Address]) -> [Address] {
        let routes = peers.filter(isServed).prefix(Self.peersMax).compactMap { peer in
            source(peer).flatMap { $0.isRoutable ? (source: $0, isOwn: $0.withPort(peer.port) == peer) : nil }
        }
        // This host's own name may resolve to another of its networks, so routes to other hosts say more.
        let outward = routes.filter { !$0.isOwn }
        return (outward.isEmpty ? routes : outward).map(\.source)
    }
}

extension AddressChoice {
    package init(_ bound: Address, advertise: Endpoint? = nil) {
        self.init(bound: bound, advertise: advertise)
    }
}
