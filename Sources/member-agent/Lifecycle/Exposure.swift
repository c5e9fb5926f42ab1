import AgentSettings
import GossipCore
import GossipRuntime
import Membership

/// The addresses that the node binds. Beyond loopback it needs a token and a group key
/// (docs/operating/secrets.md).
struct Exposure {
    var gossip: Address
    var http: Address

    init(_ settings: RunSettings) throws(Failure) {
        gossip = AddressChoice.socketAddress(
            for: try Self.bindAddress(settings.gossip, flag: Setting.gossip),
            settings.join + [settings.advertise].compactMap(\.self))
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
        try Self.checkLimitedTokens(settings)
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

    /// Checks that the worker token and the read token can do no more than they promise.
    private static func checkLimitedTokens(_ settings: RunSettings) throws(Failure) {
        let access = settings.access
        let ofBots = access.ingestTokens + settings.shards.applications.flatMap { $0.secrets.map(\.text) }
        for (name, tokens, stronger) in [
            ("worker token", access.workerTokens, access.viewerTokens),
            ("read token", access.readTokens, access.viewerTokens + ofBots),
        ] where !tokens.isEmpty {
            if access.viewerTokens.isEmpty || access.ingestTokens.isEmpty {
                throw .usage(
                    "The \(name) needs a token for operators beside it. Set ROLLCALL_TOKEN or ROLLCALL_TOKEN_FILE too."
                )
            }
            if tokens.contains(where: stronger.contains) {
                throw .usage(
                    "The \(name) equals another secret that can do more. Make a new one with `openssl rand -hex 24`."
                )
            }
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
            ("worker token", settings.access.workerTokens), ("read token", settings.access.readTokens),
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
                "other hosts cannot reach this node: --gossip \(settings.gossip) is the loopback address \(gossip.ip)"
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

    /// The gossip address for other nodes at the start, with the actual port.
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
        let choice = AddressChoice(gossip.withPort(boundPort), advertise: settings.advertise)
        if let address = choice.first(seeds: settings.join, members: members) { return address }
        throw .failed(
            "\(choice.bound) binds every interface, and the address of this host cannot be determined. Set --advertise "
                + "to the address that other nodes can reach.")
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
