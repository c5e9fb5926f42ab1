import GossipCore
import NIOCore
import NIOPosix

/// The checked arguments of `Mesh.join`, and what follows from them.
struct MeshPlan: Sendable {
    struct State: Sendable {
        var identity: NodeIdentity
        var directory: StateDirectory?
        var disk: StoreWriter?
    }

    /// Not the label of `member-agent`, so the two never mix, even under one key.
    private static let label = Array("rollcall mesh".utf8)

    let seeds: [Endpoint]
    let advertise: Endpoint?
    private let name: String
    private let key: GroupKey
    private let bind: Endpoint
    private let stateDirectory: String?
    private let timing: Timing

    init(
        name: String, key: GroupKey, bind: String, seeds: [String], advertise: String?,
        stateDirectory: String?,
        timing: Timing
    ) throws {
        guard (1...Limits.nameBytesMax).contains(name.utf8.count) else {
            throw MeshError("name must have 1 to \(Limits.nameBytesMax) bytes, but has \(name.utf8.count).")
        }
        guard !name.unicodeScalars.contains(where: { $0.properties.generalCategory == .control }) else {
            throw MeshError("name has a control character, such as a line break. Remove it.")
        }
        guard stateDirectory != "" else { throw MeshError("stateDirectory is empty. Pass a path, or nil.") }
        (self.name, self.key, self.stateDirectory, self.timing) = (name, key, stateDirectory, timing)
        self.bind = try Self.endpoint(bind, of: "bind")
        self.advertise = try advertise.map { try Self.endpoint($0, of: "advertise") }
        self.seeds = try seeds.map { try Self.endpoint($0, of: "seeds") }
        if let seed = self.seeds.first(where: { $0.port == 0 }) {
            throw MeshError("seeds: \(seed) needs the port of that member.")
        }
        if let address = self.advertise.flatMap(Resolver.literal), address.isWildcard {
            throw MeshError(
                "advertise: other members cannot reach \(address). Pass the address of this host.")
        }
    }

    /// Blocks while it looks up a name.
    func socketAddress() throws -> Address {
        guard let address = try Resolver.addresses(of: bind).first else {
            throw MeshError("bind: the host name \(bind.host) has no address.")
        }
        return AddressChoice.socketAddress(for: address, seeds + [advertise].compactMap(\.self))
    }

    /// Blocks while it reads the state directory.
    func state(_ threads: MeshThreads) throws -> State {
        guard let stateDirectory else {
            let key = NodeKey.random().signingKey
            return State(identity: NodeIdentity(key: key, incarnation: Incarnation(1), restored: Restored()))
        }
        let directory = try StateDirectory(path: stateDirectory, setting: "stateDirectory")
        let (identity, store) = try NodeIdentity.open(directory)
        guard identity.restored.rows.isEmpty else {
            throw MeshError("\(stateDirectory) belongs to a member-agent. Set stateDirectory to another one.")
        }
        let disk = StoreWriter(store: store, thread: threads.disk, timer: threads.loop.next())
        return State(identity: identity, directory: directory, disk: disk)
    }

    /// The node signs with its key, but never founds voters: nothing in `Mesh` needs a decision.
    func configuration(_ identity: NodeIdentity, _ choice: AddressChoice) throws -> Configuration {
        guard let advertised = choice.first(seeds: seeds, members: identity.peers) else {
            throw MeshError(
                "This host has no address that others could reach. Set advertise, or bind to 127.0.0.1.")
        }
        var configuration = Configuration(
            name: name, region: Collector.level, gossip: advertised, http: nil, boot: .random(),
            incarnation: identity.incarnation, timing: timing,
            keyring: Keyring(keys: [key], label: Self.label),
            hasSeeds: !seeds.isEmpty, seed: SecureRandom.word(),
            voting: VotingSettings(key: identity.key, bootstrapExpect: 0, mayVote: false))
        configuration.reservedSpace = Ledger.space
        return configuration
    }

    private static func endpoint(_ text: String, of argument: String) throws -> Endpoint {
        guard let endpoint = Endpoint(text) else {
            throw MeshError(
                "\(argument): \"\(text)\" is not host:port, such as 10.0.0.1:7946 or [2001:db8::1]:7946.")
        }
        return endpoint
    }
}

/// The threads of one `Mesh`. They are its own, so a busy program does not make it miss probes.
struct MeshThreads: Sendable {
    let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let disk = NIOThreadPool(numberOfThreads: 1)

    init() { disk.start() }

    func stop() async {
        try? await loop.shutdownGracefully()
        try? await disk.shutdownGracefully()
    }
}
