import GossipCore

/// The addresses of this node's gossip port, to find out whether a name of `--join` means this node.
struct OwnAddress: Sendable {
    /// The address that the port is bound to, with the actual port.
    var bound: Address
    /// The address that other nodes are told.
    var advertised: Address
    /// The addresses of this host's interfaces. Only a port that is bound to all of them needs these.
    var interfaces: @Sendable () -> [Address] = { Resolver.interfaceAddresses() }

    /// Whether this node has the lowest of these addresses. A name with several addresses may stand for several nodes,
    /// and only one of them may found the voters.
    func leads(_ addresses: [Address]) -> Bool { addresses.min().map(contains) ?? false }

    func contains(_ address: Address) -> Bool {
        if address == advertised || address == bound { return true }
        guard address.port == bound.port else { return false }
        // Many hosts have their own name as 127.0.1.1 in /etc/hosts.
        if address.isLoopback { return !bound.isLoopback }
        return bound.isWildcard && interfaces().contains(address.withPort(0))
    }
}
