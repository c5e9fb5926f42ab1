import GossipCore

/// Keeps the map from growing with history (docs/reference/limits.md). Once an hour a voter writes what is obsolete: forgotten
/// registrations and failures up to a *horizon*, and the numbers of the oldest identities beyond the limit. Every node then removes those.
struct Retention: Sendable {
    /// `key: the ticks of a stamp, 8, big-endian`, `payload: attestation`. The highest one counts.
    static let horizonSpace = Keyspace(rawValue: 198)

    private(set) var horizon: UInt64 = 0
    /// The horizon before the newest one, and when that arrived; nil if it came from this node or its disk.
    private var former: (horizon: UInt64, until: Instant)?
    private(set) var nextDeadline: Instant
    /// Whether the node's rule is out of date.
    var isStale = true
    /// Numbers that could be retired at the last review. Waiting for a second one gives gossip an hour to object.
    private var doomed: Set<NumberKey> = []

    private static let period = Instant.Span.seconds(3_600)
    private static let retry = Instant.Span.seconds(10)
    /// Only a node that was away during several rotations can still need an older one.
    private static let rotationsKept: UInt32 = 8

    init(_ restored: Restored, at now: Instant) {
        nextDeadline = now + Self.period
        horizon = restored.entries.filter { $0.key.space == Self.horizonSpace }.map(Self.ticks).max() ?? 0
    }

    mutating func take(horizon entry: Entry, _ node: Node, at now: Instant) {
        isStale = true
        guard Self.ticks(of: entry) > horizon else { return }
        former = entry.stamp.writer == node.own.id ? nil : (settledHorizon(node), now)
        horizon = Self.ticks(of: entry)
    }

    /// The horizon up to which this node has every registration that was not removed. A node that catches up may get
    /// a horizon before the registrations below it, so a new one counts only once a peer had the same map.
    func settledHorizon(_ node: Node) -> UInt64 {
        guard let former else { return horizon }
        return node.matchedAt.map { $0 > former.until } == true ? horizon : former.horizon
    }

    private static func ticks(of horizon: Entry) -> UInt64 {
        horizon.key.bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// - Parameter rotation: the one that counts, and the voter that attested it.
    func rule(
        _ retired: RetiredNumbers, _ rotation: (generation: UInt32, attester: NodeID)?, prunesFailures: Bool
    )
        -> Node.Obsolescence
    {
        { [horizon] entry in
            switch entry.key.space {
            case RegistrationEntry.space:
                return entry.stamp.ticks <= horizon
                    && RegistrationEntry(decoding: entry.payload)?.isForgotten == true
            case FailureLog.space: return prunesFailures && entry.stamp.ticks <= horizon
            case Self.horizonSpace: return Self.ticks(of: entry) < horizon
            case NumberKey.space: return NumberKey(entry.key).map(retired.contains) ?? false
            case RetiredNumbers.space: return retired.supersedes(entry)
            case KeyRotation.space:
                // One that shuts the attester out overrules it, however old it is.
                guard let rotation, let old = KeyRotation(entry), !old.excluded.contains(rotation.attester)
                else { return false }
                return rotation.generation - min(rotation.generation, old.generation) >= Self.rotationsKept
            default: return false
            }
        }
    }

    /// - Parameters:
    ///   - mayWrite: whether the mesh has `Feature.pruning`.
    ///   - ledgers: they may know of numbers above those in the map.
    mutating func review(
        _ node: Node, _ clusters: Clusters, _ ledgers: [FleetName: Ledger], failures: [Stamp], mayWrite: Bool,
        at now: Instant,
        into effects: inout Effects
    ) {
        nextDeadline = now + Self.period
        guard mayWrite, node.voting.isVoter, let attestor = node.attestor else { return doomed = [] }
        guard node.isSynchronised, node.voting.hasMajority else { return nextDeadline = now + Self.retry }
        let due = Set(surplus(node, clusters) + unaccounted(clusters.numbers, ledgers))
        var entries = clusters.numbers.retired.entries(adding: Array(due.intersection(doomed)))
        doomed = due.subtracting(doomed)
        if let ticks = nextHorizon(clusters, failures, at: node.commonTime), ticks > horizon {
            entries.append(
                (
                    EntryKey(
                        space: Self.horizonSpace, bytes: withUnsafeBytes(of: ticks.bigEndian, Array.init)), []
                ))
        }
        for (key, content) in entries {
            effects.append(.put(key, payload: attestor.attest(key, content) + content, token: nil))
        }
    }

    /// A forgotten registration or a failure is kept as long as a member's tombstone, or for an hour if there are many.
    private func nextHorizon(_ clusters: Clusters, _ failures: [Stamp], at time: WallTime) -> UInt64? {
        let isCrowded = clusters.count * 2 > Clusters.registrationsMax
        let age =
            isCrowded
            ? Clusters.dayMilliseconds / 24 : UInt64(Limits.tombstoneDays) * Clusters.dayMilliseconds
        let forgotten = clusters.all.filter { clusters[$0].entry.isForgotten }.map { clusters[$0].claim }
        return (forgotten + failures).filter { time.age(of: $0.wall) >= age }.map(\.ticks).max()
    }

    /// The oldest numbers without a registration, as far as there are too many identities.
    private func surplus(_ node: Node, _ clusters: Clusters) -> [NumberKey] {
        let numbers = clusters.numbers.all
        let excess = Set(numbers.lazy.map(\.holder)).count - clusters.settings.identitiesKept
        guard excess > 0 else { return [] }
        let unused = numbers.filter { clusters.index(of: $0.holder) == nil }
            .map { (ticks: node.entry($0.key.entryKey)?.stamp.ticks ?? 0, key: $0.key) }
        return unused.sorted {
            ($0.ticks, $0.key.fleet, $0.key.number) < ($1.ticks, $1.key.fleet, $1.key.number)
        }
        .prefix(excess).map(\.key)
    }

    /// Numbers whose holders are lost, as after a recovery. A proposer would wait for them for ever.
    private func unaccounted(_ book: NumberBook, _ ledgers: [FleetName: Ledger]) -> [NumberKey] {
        Set(book.fleets + ledgers.keys).flatMap { fleet in
            let highest = min(
                max(book.highest(of: fleet)?.value ?? 0, ledgers[fleet]?.roll.base ?? 0), Limits.numberMax - 1
            )
            return stride(from: book.completeUpTo(in: fleet) + 1, through: highest, by: 1)
                .map { NumberKey(fleet: fleet, number: ClusterNumber($0)) }.filter { !book.accounts(for: $0) }
        }
    }
}
