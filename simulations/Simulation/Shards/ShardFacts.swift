/// Counts of what happened in a run. They show whether the faults that it is about really occurred.
package struct ShardFacts: Sendable {
    private(set) var counts: [String: Int] = [:]

    package init() {}

    mutating func count(_ name: String, _ number: Int = 1) { counts[name, default: 0] += number }

    package mutating func add(_ other: ShardFacts) { counts.merge(other.counts) { $0 + $1 } }

    mutating func add(_ mesh: Facts, terms: UInt64) {
        let numbers = [
            "events": mesh.events, "coordinators": terms, "false suspicions": mesh.falseSuspicions,
            "messages blocked": mesh.blocked, "messages lost": mesh.lost, "messages replayed": mesh.replayed,
            "voter changes": max(mesh.voterSets, 1) - 1,
        ]
        for (name, number) in numbers where number > 0 { count(name, Int(number)) }
    }

    package var summary: String {
        counts.sorted { $0.key < $1.key }.map { "\($0.key) \($0.value)" }.joined(separator: ", ")
    }

    /// The events that a whole swarm must include.
    private static let wanted =
        ShardRun.Fault.allCases.map(\.rawValue) + [
            "204", "401", "503", "bots killed", "coordinators", "disconnects", "false suspicions", "grants",
            "grants too late", "identifies after a sleep", "lies", "messages blocked", "messages lost",
            "messages replayed", "permits", "promises ended", "ran on after a late 204",
            "requests unanswered",
            "told to stop", "voter changes",
        ]

    /// The events of `wanted` that did not happen.
    package var missing: [String] { Self.wanted.filter { counts[$0] == nil } }
}
