/// The result of one run.
public struct Outcome: Sendable {
    /// `seed 42`, or the name of a scenario.
    public var title: String
    public var seed: UInt64
    public var hosts: Int
    public var violations: [Violation]
    public var facts: Facts
    public var digest: UInt64
    /// Seconds from the last fault until all maps were equal, or nil if that took too long.
    public var convergedAfter: Double?
    /// The true seconds that the run covers.
    public var simulated: Double
    /// Further results to print.
    public var findings: [String] = []
    /// Items that two hosts hold differently, if the maps did not become equal.
    public var differences: [String] = []
    /// The last relevant lines of the trace, if the run failed.
    public var lastEvents: [String] = []

    public var passed: Bool { violations.isEmpty }
}

extension Outcome {
    /// The report for people: hosts, duration and counts, and for a failure the violations, the last relevant events,
    /// and the command that replays it.
    /// - Parameter replay: the arguments of `simulate` for this run.
    public func report(replay: String) -> [String] {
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
