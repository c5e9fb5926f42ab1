/// The settings of one run of a node.
public struct Configuration: Sendable {
    public var id: NodeID
    public var name: String
    public var region: String
    /// The gossip address that peers are told, until `Command.advertise` replaces it.
    public var gossip: Address
    /// Where the node's HTTP server listens, as peers are told; nil if it has none.
    public var http: Address?
    /// Random at each start.
    public var boot: BootID
    /// Higher than any that this node used before. The driver writes it to the disk before the start.
    public var incarnation: Incarnation
    public var timing: Timing
    public var keyring: Keyring
    /// Whether `--join` names seeds. If so, `Event.resolveSeeds` asks for their addresses again and again.
    public var hasSeeds: Bool
    /// The seed of the node's random generator.
    public var seed: UInt64
    /// Nil in tests that need no voters. Such a node neither votes nor learns of voters.
    public var voting: VotingSettings?

    public init(
        id: NodeID, name: String, region: String, gossip: Address, http: Address?, boot: BootID,
        incarnation: Incarnation, timing: Timing, keyring: Keyring, hasSeeds: Bool, seed: UInt64,
        voting: VotingSettings? = nil
    ) {
        self.id = id
        self.name = name
        self.region = region
        self.gossip = gossip
        self.http = http
        self.boot = boot
        self.incarnation = incarnation
        self.timing = timing
        self.keyring = keyring
        self.hasSeeds = hasSeeds
        self.seed = seed
        self.voting = voting
    }
}

/// The contents of a node's store at its start.
public struct Restored: Sendable {
    public var entries: [Entry]
    /// The members of the last run, so that the node can rejoin without seeds. They count as suspect until
    /// they answer.
    public var members: [MemberRecord]
    /// The rows of the voting core.
    public var rows: [VotingRow]

    public init(entries: [Entry] = [], members: [MemberRecord] = [], rows: [VotingRow] = []) {
        self.entries = entries
        self.members = members
        self.rows = rows
    }

    /// Checks that the voting core can start from the rows. A voter must not go on with only a part of what
    /// it promised.
    public func check() throws(VotingRestoreError) { _ = try VotingRestored(rows) }
}
