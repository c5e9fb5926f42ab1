package import GossipCore
import Membership

/// A plan and the conditions that it has to meet: a phase with faults, then a quiet one in which the maps must become
/// equal.
package struct Run: Sendable {
    package var title: String
    package var options: Options
    package var steps: [Step]
    /// The time of the last fault.
    package var faultsEnd: Instant.Span
    /// How soon after the last fault all maps must be equal (INV-12).
    package var bound: Instant.Span
    /// Whether all hosts must agree on metrics. For that, bots send a heartbeat after the last fault.
    var checksMetrics = false
    /// Returns an error if the faults that the run is about did not happen.
    package var proof: @Sendable (Facts) -> String? = { _ in nil }
    /// Returns an error if a further condition does not hold at the end.
    package var expectation: @Sendable (borrowing World) -> String? = { _ in nil }
    /// Further results to print.
    package var findings: @Sendable (borrowing World) -> [String] = { _ in [] }

    package init(
        title: String, options: Options, steps: [Step], faultsEnd: Instant.Span, bound: Instant.Span
    ) {
        self.title = title
        self.options = options
        self.steps = steps
        self.faultsEnd = faultsEnd
        self.bound = bound
    }

    /// - Parameter sink: receives the trace as lines of text.
    package func perform(sink: ((String) -> Void)? = nil) -> Outcome {
        var outcome = perform(sink: sink, isBrief: false)
        guard !outcome.passed else { return outcome }
        // The same seed gives the same run, so a second one can print the events that led to the failure.
        var excerpt = TraceExcerpt(of: outcome.violations)
        _ = perform(sink: { excerpt.add($0) }, isBrief: true)
        outcome.lastEvents = excerpt.lines
        return outcome
    }

    private func perform(sink: ((String) -> Void)?, isBrief: Bool) -> Outcome {
        SignatureScheme.$current.withValue(options.signsForReal ? .ed25519 : .double) {
            var world = World(options: options)
            world.trace.sink = sink
            world.trace.isBrief = isBrief
            world.schedule(steps)
            world.run(until: faultsEnd)
            let convergedAfter = settle(&world)
            let differences = convergedAfter == nil ? ItemsThatDiffer.text(in: world) : []
            // Equal maps give equal fleets. The state of clusters also depends on which homes are alive, so it needs
            // a few more probes.
            let isShown = world.run(until: faultsEnd + bound + .seconds(5), every: .milliseconds(200)) {
                world in
                MapsConverge.differentFleets(in: world) != nil
            }
            if !isShown {
                world.checkers.report(MapsConverge.differentFleets(in: world), "INV-12", world.time)
            }
            if checksMetrics { compareMetrics(&world) }
            finish(&world)
            var outcome = Outcome(
                title: title, seed: options.seed, hosts: options.hosts, violations: world.checkers.violations,
                facts: world.facts, digest: world.trace.digest, convergedAfter: convergedAfter,
                simulated: Double(world.time) / 1e9)
            outcome.findings = findings(world)
            outcome.differences = differences
            return outcome
        }
    }

    /// Waits until the maps are equal, and reports a violation if that takes too long (INV-12).
    /// - Returns: the seconds that it took.
    private func settle(_ world: inout World) -> Double? {
        let isEqual = world.run(until: faultsEnd + bound, every: .milliseconds(100)) { world in
            MapsConverge.difference(in: world) != nil
        }
        if isEqual { return (Instant.Span(nanoseconds: Int64(world.time)) - faultsEnd).seconds }
        let difference = MapsConverge.difference(in: world)
        world.checkers.report(difference ?? "equal too late", "INV-12", world.time)
        return nil
    }

    private func compareMetrics(_ world: inout World) {
        // The last heartbeats are 7 s after the last fault, and a report may wait one interval before it is sent.
        world.run(until: faultsEnd + .seconds(13))
        world.readMetricsEverywhere()
        let end = Instant.Span(nanoseconds: Int64(world.time)) + .seconds(5)
        _ = world.run(until: end, every: .milliseconds(200)) { MetricsAgree.difference(in: $0) != nil }
        world.checkers.report(MetricsAgree.difference(in: world), "reports", world.time)
    }

    /// Runs the checks for the end of a run.
    private func finish(_ world: inout World) {
        world.checkMaps()
        world.checkers.report(proof(world.facts), "proof", world.time)
        world.checkers.report(expectation(world), "expectation", world.time)
    }
}
