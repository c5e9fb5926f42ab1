/// The settings of one run of a node.
package struct Configuration: Sendable {
    package let id: NodeID
    package var name: String
    package var region: String
    /// The gossip address that peers are told, until `Command.advertise` replaces it.
    package var gossip: Address
    /// Where the node's HTTP server listens, as peers are told; nil if it has none.
    package var http: Address?
    /// Random at each start.
    package var boot: BootID
    /// Higher than any that this node used before. The driver writes it to the disk before the start.
    package var incarnation: Incarnation
    package var timing: Timing
    package var keyring: Keyring
    /// Whether `--join` names seeds. If so, `Event.resolveSeeds` asks for their addresses again and again.
    package var hasSeeds: Bool
    /// The seed of the node's random generator.
    package var seed: UInt64
    /// A space whose entries make room in the map, and so must always get in. With one, hosts have no shares (`EntryShares`).
    package var reservedSpace: Keyspace?
    /// Nil only after `init(unsigned:...)`.
    package private(set) var voting: VotingSettings?

    /// - Parameter voting: has the node's key, from which its id follows.
    package init(
        name: String, region: String, gossip: Address, http: Address?, boot: BootID,
        incarnation: Incarnation, timing: Timing, keyring: Keyring, hasSeeds: Bool, seed: UInt64,
        voting: VotingSettings
    ) {
        self.init(
            unsigned: voting.key.id, name: name, region: region, gossip: gossip, http: http, boot: boot,
            incarnation: incarnation, timing: timing, keyring: keyring, hasSeeds: hasSeeds, seed: seed)
        self.voting = voting
    }

    /// A node without a key, for the tests of this module, which choose ids. It signs nothing, checks no signature, and
    /// knows no voters. Keep this internal.
    init(
        unsigned id: NodeID, name: String, region: String, gossip: Address, http: Address?, boot: BootID,
        incarnation: Incarnation, timing: Timing, keyring: Keyring, hasSeeds: Bool, seed: UInt64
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
    }

    /// Sets `VotingSettings.isInUse`.
    package mutating func countAsInUse(_ rule: @escaping @Sendable (RegisterKey, [UInt8]) -> Bool) {
        voting?.isInUse = rule
    }
}

/// The contents of a node's store at its start.
package struct Restored: Sendable {
    package var entries: [Entry]
    /// The members of the last run, so that the node can rejoin without seeds. They count as suspect until
    /// they answer.
    package var members: [MemberRecord]
    /// The rows of the voting core.
    package var rows: [VotingRow]

    package init(entries: [Entry] = [], members: [MemberRecord] = [], rows: [VotingRow] = []) {
        self.entries = entries
        self.members = members
        self.rows = rows
    }

    /// Checks that the voting core can start from the rows. A voter must not go on with only a part of what
    /// it promised.
    package func check() throws(VotingRestoreError) { _ = try VotingRestored(rows) }
}
