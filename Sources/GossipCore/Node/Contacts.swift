/// The nodes that this one dials to find the mesh: the seeds that `--join` names, and the members of its last
/// run.
struct Contacts: Sendable {
    /// The addresses from the last resolution, without this node's own.
    private(set) var seeds: [Address] = []
    /// Of members that version 0.3 stored, without their signatures. So only their addresses are of use.
    var unsigned: [Address] = []
    /// Members from the store that are to be dialled at once.
    private var stored: [NodeID] = []
    /// Dial periods since the seeds were last resolved. It begins high, so that the first dial resolves them.
    private var dialsSinceSeeds = 1_000
    /// Whether any resolution gave an address.
    private(set) var areSeedsResolved = false

    /// If this node is not alone, the seeds are resolved in every tenth dial period.
    private static let seedSpacing = 10

    /// Whether there may be a seed other than this node.
    var mayHaveSeeds: Bool { !(areSeedsResolved && seeds.isEmpty) }
    var hasStored: Bool { !stored.isEmpty }

    mutating func add(stored member: NodeID) { stored.append(member) }
    mutating func takeStored() -> NodeID? { stored.popLast() }

    /// Counts a dial period.
    /// - Returns: whether to resolve the seeds now.
    mutating func areSeedsDue(isAlone: Bool) -> Bool {
        dialsSinceSeeds += 1
        guard isAlone || dialsSinceSeeds >= Self.seedSpacing else { return false }
        dialsSinceSeeds = 0
        return true
    }

    /// Takes the addresses of the seeds, in place of the former ones.
    mutating func resolved(_ addresses: [Address], own: Address) {
        seeds.removeAll(keepingCapacity: true)
        areSeedsResolved = areSeedsResolved || !addresses.isEmpty
        for address in addresses where address != own && !seeds.contains(address) {
            if seeds.count < Limits.seedsMax { seeds.append(address) }
        }
    }
}
