import GossipCore
import Membership
import Sharding

/// Remembers when things began in one field of view: this node, the mesh, the bots' reports, or a pool.
///
/// A start counts as witnessed only if this node saw the same field without it just before, or a voter did. A first look
/// dates nothing.
struct OnsetLog: Sendable {
    private(set) var onsets: [UInt64: Onset] = [:]
    /// Those of the previous look. The ones that are not noted again have ended.
    private var former: [UInt64: Onset] = [:]
    private var testimonies: [Testimony] = []
    private var now = Instant.zero
    private var seenAt: Instant?
    /// Whether this look closely follows another that saw the field.
    private var isContinuous = false

    /// A change of coordinator interrupts the view of a pool for less than this.
    static let gapMax = Instant.Span.seconds(10)
    /// Nodes that watch see a change within this time of each other.
    private static let lagMax = Instant.Span.seconds(3)

    /// Whether the field was seen so recently that others may rely on the onsets.
    func isCurrent(at now: Instant) -> Bool { seenAt.map { now - $0 <= Self.gapMax } ?? false }

    /// Begins a look.
    /// - Parameter isInView: whether the picture shows the field as it is.
    mutating func begin(at now: Instant, isInView: Bool, _ testimonies: [Testimony]) {
        (former, onsets, isContinuous) = (onsets, [:], isCurrent(at: now))
        (self.now, self.testimonies) = (now, testimonies)
        guard isInView else { return }
        // Anything may have ended and begun again in the gap.
        if !isContinuous {
            former = former.mapValues { Onset(start: $0.start, isWitnessed: false, node: $0.node) }
        }
        seenAt = now
    }

    /// The onset of something that was so at the previous look, or that a voter knows.
    func known(_ key: UInt64) -> Onset? { onsets[key] ?? former[key] ?? told(key) }

    /// The same, unless this node last saw it before a gap in its view.
    func current(_ key: UInt64) -> Onset? { isContinuous ? known(key) : told(key) }

    /// Notes that something is so.
    /// - Parameter age: how long the picture says that it has been so.
    @discardableResult
    mutating func note(_ key: UInt64, age: Instant.Span = .zero, node: NodeID? = nil) -> Onset {
        var onset =
            onsets[key] ?? former[key]
            ?? Onset(start: now - .zero - age, isWitnessed: isContinuous, node: node)
        // A node may be slow to conclude what a voter has long seen.
        if former[key] == nil, let told = told(key), told.start + Self.lagMax < onset.start { onset = told }
        if !onset.isWitnessed {
            if let told = told(key) {
                if told.isWitnessed || told.start < onset.start { onset = told }
            } else if onset.age(at: now) <= age + Self.gapMax {
                onset.isWitnessed = testimonies.contains(where: \.isComplete)
            }
        }
        onset.node = node ?? onset.node
        onsets[key] = onset
        return onset
    }

    private func told(_ key: UInt64) -> Onset? {
        testimonies.compactMap { $0.onsets[key] }.min {
            $0.isWitnessed == $1.isWitnessed ? $0.start < $1.start : $0.isWitnessed
        }
    }
}

extension Problem.Key {
    /// Equal at all nodes.
    var onsetKey: UInt64 { Shards.hash("\(kind.rawValue)/\(subject)") }
}
