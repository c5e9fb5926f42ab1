import GossipCore
import Membership

/// The addresses that the node binds. Beyond loopback it needs a token and a group key
/// (docs/secrets.md).
struct Exposure {
    var gossip: Address
    var http: Address

    init(_ settings: RunSettings) throws(Failure) {
        gossip = try Self.bindAddress(settings.gossip, flag: Setting.gossip)
        if gossip.isWildcard {
            let isDual = (gossip.ipv4 == nil || Self.needsIPv6(settings)) && Resolver.supportsIPv6
            gossip = isDual ? .everyInterface.withPort(gossip.port) : Address(ipv4: 0, port: gossip.port)
        }
        http = try Self.bindAddress(settings.http, flag: Setting.http)
        if http.isWildcard, http.ipv4 == nil {
            // So one configuration fits all hosts: with IPv4 alone, `[::]` cannot be bound.
            let addresses = Resolver.interfaceAddresses().filter { !$0.isLoopback }
            if !Resolver.supportsIPv6 || !addresses.isEmpty && addresses.allSatisfy({ $0.ipv4 != nil }) {
                http = Address(ipv4: 0, port: http.port)
            }
        }
        try check(settings)
    }

    /// Checks that there are secrets where other hosts reach the node.
    func check(_ settings: RunSettings) throws(Failure) {
        if settings.access.isInsecure { return }
        let access = settings.access
        if !http.isLoopback && (access.ingestTokens.isEmpty || access.viewerTokens.isEmpty) {
            throw .failed(
                "HTTP on \(settings.http) is open to other hosts without a token. Set ROLLCALL_TOKEN or "
                    + "ROLLCALL_TOKEN_FILE (or --insecure for a trial).")
        }
        if case .stateDirectory = settings.groupKey, !gossip.isLoopback {
            throw .failed(
                "Gossip on \(settings.gossip) needs a group key, because other hosts can reach it. Make one with "
                    + "`member-agent keygen` and set ROLLCALL_GROUP_KEY_FILE on every node (or --insecure for a trial)."
            )
        }
    }

    /// The least length of a token. Shorter ones can be guessed.
    private static let tokenBytesMin = 16

    /// The secrets that others may learn.
    func weakSecrets(_ settings: RunSettings) -> [Findings.WeakSecret] {
        var weak = settings.secretFiles.filter {
            (FileAccess.mode($0) ?? 0) & 0o004 != 0 && !FileAccess.isOnReadOnlyMount($0)
        }.map { Findings.WeakSecret.readable(path: $0) }
        if http.isLoopback { return weak }
        var known: Set<String> = []
        for (name, secrets) in [
            ("token", settings.access.viewerTokens), ("ingest token", settings.access.ingestTokens),
            ("shard secret", settings.shards.applications.flatMap { $0.secrets.map(\.text) }),
        ] {
            let short = secrets.filter { $0.utf8.count < Self.tokenBytesMin && known.insert($0).inserted }
            if !short.isEmpty { weak.append(.short(name)) }
        }
        return weak
    }

    /// Warnings about weak secrets, and about what `--insecure` allows.
    func warnings(_ settings: RunSettings) -> [String] {
        var warnings = weakSecrets(settings).map { secret in
            switch secret {
            case .short(let name):
                "the \(name) has fewer than \(Self.tokenBytesMin) characters, so others can guess it"
            case .readable(let path):
                "every user of this host can read the file \(path); run: chmod o= \(path)"
            }
        }
        if gossip.isLoopback, !settings.gossip.isLoopback {
            warnings.append(
                "other hosts cannot reach this node: --gossip \(settings.gossip) is the loopback address \(gossip.host)"
            )
        }
        guard settings.access.isInsecure else { return warnings }
        if !http.isLoopback && (settings.access.ingestTokens.isEmpty || settings.access.viewerTokens.isEmpty)
        {
            warnings.append("INSECURE: anyone who can reach \(http) can read and change this mesh")
        }
        if case .stateDirectory = settings.groupKey, !gossip.isLoopback {
            warnings.append(
                "INSECURE: no group key is set; gossip on \(gossip) uses a key that no other node has")
        }
        return warnings
    }

    /// The gossip address for other nodes at the start, with the actual port. It does not wait for DNS: `AddressWatch`
    /// corrects it when the names resolve.
    /// - Parameter members: the addresses of the members of the last run.
    func advertised(_ settings: RunSettings, boundPort: UInt16, members: [Address] = []) throws(Failure)
        -> Address
    {
        let named = settings.advertise.flatMap(Resolver.literal)
        if let named, named.isWildcard {
            throw .failed(
                "--advertise \(named) is not an address that other nodes can reach. Set the address of this host."
            )
        }
        let choice = AddressChoice(bound: gossip.withPort(boundPort), advertise: settings.advertise)
        let seeds = settings.join.compactMap(Resolver.literal)
        if let address = choice.choose(named: named.map { [$0] } ?? [], seeds: seeds, members: members) {
            return address
        }
        // The host has only loopback, and the name is not resolved yet.
        if settings.advertise != nil { return Address(ipv4: 0x7F00_0001, port: boundPort) }
        throw .failed(
            "\(choice.bound) binds every interface, and the address of this host cannot be determined. Set --advertise "
                + "to the address that other nodes can reach.")
    }

    /// Whether a socket on 0.0.0.0 could not work: the settings have an IPv6 address, or the host has no other.
    private static func needsIPv6(_ settings: RunSettings) -> Bool {
        let endpoints = settings.join + [settings.advertise].compactMap(\.self)
        if endpoints.compactMap(Resolver.literal).contains(where: { $0.ipv4 == nil }) { return true }
        return AddressChoice(bound: .everyInterface).choose().map { $0.ipv4 == nil } ?? false
    }

    private static func bindAddress(_ endpoint: Endpoint, flag: Setting) throws(Failure) -> Address {
        let addresses: [Address]
        do {
            addresses = try Resolver.addresses(of: endpoint)
        } catch {
            throw .failed("\(flag.flag) \(endpoint): \(error)")
        }
        guard let address = addresses.first else {
            throw .failed("\(flag.flag) \(endpoint): the host name has no address.")
        }
        return address
    }
}
