import GossipCore
import Sharding

/// Turns the counters of an adapter into the recent outcomes of its commands.
struct CommandGauge: Sendable {
    private static let samplePeriod = Instant.Span.seconds(5)
    private static let memory = Instant.Span.seconds(3_600)
    /// The failures have needed about 15 s more to become the majority.
    private static let failingSpan = Instant.Span.seconds(45)

    private var total: CommandTally?
    /// Earlier totals, oldest first.
    private var samples: [(total: CommandTally, at: Instant)] = []
    private var failingSince: Instant?

    mutating func onOutcomes(_ tally: CommandTally, at now: Instant) {
        // Another process of the program has claimed the channel.
        if tally.commands < total?.commands ?? 0 { self = CommandGauge() }
        if samples.last.map({ now - $0.at >= Self.samplePeriod }) ?? true {
            samples.removeAll { now - $0.at > Self.memory }
            samples.append((total ?? CommandTally(), now))
        }
        if !mostlyFails(at: now) { failingSince = nil }
        total = tally
        failingSince = mostlyFails(at: now) ? failingSince ?? now : nil
    }

    func fill(_ report: inout DeployReport, at now: Instant) {
        guard let total else { return }
        (report.countsCommands, report.total) = (true, total)
        report.recent = last(Runner.minute, orCommands: 100, within: Self.memory, at: now)
        // One user's burst of failures, with nothing after it, has not lasted.
        guard let failingSince, let latest = samples.last else { return }
        report.isFailing = latest.at - failingSince >= Self.failingSpan && mostlyFails(at: now)
    }

    private func mostlyFails(at now: Instant) -> Bool {
        let tally = last(.seconds(20), orCommands: 10, within: .seconds(600), at: now)
        return tally.failed >= 5 && tally.failureRate > 0.5
    }

    private func last(
        _ span: Instant.Span, orCommands count: Int, within limit: Instant.Span, at now: Instant
    ) -> CommandTally {
        var tally = CommandTally()
        for sample in samples.reversed() {
            guard let total, now - sample.at <= (tally.commands < count ? limit : span) else { break }
            tally = total.since(sample.total)
        }
        return tally
    }
}
