/// Counts of what happened in a run. They show whether the faults that it is about really occurred.
package struct ShardFacts: Sendable {
    private(set) var counts: [String: Int] = [:]

    package init() {}

    mutating func count(_ name: String, _ number: Int = 1) { counts[name, default: 0] += number }

    package mutating func add(_ other: ShardFacts) { counts.merge(other.counts) { $0 + $1 } }

    package var summary: String {
        counts.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
    }

    /// The events that a whole swarm must include.
    private static let wanted = [
        "204", "401", "404", "503", "bots killed", "coordinators", "coordinators crashed",
        "coordinators cut off", "coordinators paused", "coordinators resigned",
        "coordinators resigned and stayed", "crashes", "disconnects", "disks lost", "false suspicions",
        "grants", "grants too late", "slow hosts", "late decisions", "lies", "messages blocked",
        "messages lost",
        "messages replayed", "partitions", "pauses", "pauses before an answer", "permits",
        "promises ended", "ran on after a late 204", "requests unanswered", "resizes",
        "identifies after a sleep",
        "unknown outcomes", "voter changes",
    ]

    /// The events of `wanted` that did not happen.
    package var missing: [String] { Self.wanted.filter { counts[$0] == nil } }
}
