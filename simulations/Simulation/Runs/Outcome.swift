/// The result of one run.
package struct Outcome: Sendable {
    /// `seed 42`, or the name of a scenario.
    package var title: String
    package var seed: UInt64
    package var hosts: Int
    package var violations: [Violation]
    package var facts: Facts
    package var digest: UInt64
    /// Seconds from the last fault until all maps were equal, or nil if that took too long.
    package var convergedAfter: Double?
    /// The true seconds that the run covers.
    package var simulated: Double
    /// Further results to print.
    package var findings: [String] = []
    /// Items that two hosts hold differently, if the maps did not become equal.
    package var differences: [String] = []
    /// The last relevant lines of the trace, if the run failed.
    package var lastEvents: [String] = []

    package var passed: Bool { violations.isEmpty }
}

extension Outcome {
    /// The report for people: hosts, duration and counts, and for a failure the violations, the last relevant events,
    /// and the command that replays it.
    /// - Parameter replay: the arguments of `simulate` for this run.
    package func report(replay: String) -> [String] {
        let converged = convergedAfter.map { "equal after \($0) s" } ?? "never equal"
        var lines = [
            "\(title): \(passed ? "passed" : "FAILED"), \(hosts) hosts, \(simulated) s simulated, \(converged), "
                + "trace \(String(digest, radix: 16))"
        ]
        lines += findings.map { "  \($0)" }
        lines.append("  " + facts.summary)
        lines += violations.map { "  \($0)" }
        guard !passed else { return lines }
        lines += differences.map { "  \($0)" }
        lines.append("  the last relevant events:")
        lines += lastEvents.map { "    \($0)" }
        lines.append("  replay: scripts/simulate \(replay) --trace FILE")
        return lines
    }
}
