package import GossipCore
package import Sharding

/// Decides whether a new process fails clearly more commands than the old one did (docs/internals/deploys.md, The verdict).
package struct CommandComparison: Sendable {
    package enum Verdict: Sendable {
        case fine
        /// A few more commands will tell, so the soak should not end yet.
        case doubtful
        case worse
    }

    /// With much traffic, any difference is significant, so the share of failures must also rise by this much.
    private static let margin = 0.2
    private static let failuresMin = 5
    /// The test is repeated every second and for each cluster, so one look must be very unlikely to mislead.
    private static let proofLevel = 0.0001
    private static let doubtLevel = 0.01
    /// Failures must go on for so long. A process that was blocked once fails many commands at the same time.
    private static let confirmationSpan = Instant.Span.seconds(2)
    /// Without further commands, the figures so far decide after this time.
    private static let patience = Instant.Span.seconds(10)

    package let baseline: CommandTally
    private var suspicion: (since: Instant, total: CommandTally)?
    /// The commands up to the end of a burst of failures, which no longer count.
    private var excused = CommandTally()

    package init(baseline: CommandTally) { self.baseline = baseline.since(CommandTally()) }

    /// Whether a version that fails all of so many commands would have been noticed, if the old one fails none.
    package func canTell(from commands: Int) -> Bool {
        commands >= Self.failuresMin
            && Self.chance(
                of: CommandTally(commands: commands, failed: commands),
                after: CommandTally(commands: baseline.commands))
                < Self.proofLevel
    }

    /// - Parameter others: the recent commands of the old processes that still run. They share any failure of a database.
    package mutating func judge(_ report: DeployReport, others: CommandTally, at now: Instant) -> Verdict {
        let counted = report.total.since(excused)
        let tally = counted.commands <= report.recent.commands ? counted : report.recent.since(CommandTally())
        let limit = max(baseline.failureRate, others.failureRate) + Self.margin
        let chance = tally.failureRate < limit ? 1 : Self.chance(of: tally, after: baseline)
        guard chance < Self.proofLevel, tally.failed >= Self.failuresMin else {
            suspicion = nil
            return chance < Self.doubtLevel ? .doubtful : .fine
        }
        let (since, before) = suspicion ?? (now, report.total)
        suspicion = (since, before)
        let later = report.total.since(before)
        guard now - since >= (later.commands >= 3 ? Self.confirmationSpan : Self.patience) else {
            return .doubtful
        }
        if later.commands == 0 || later.failureRate >= max(limit, tally.failureRate * 0.75) { return .worse }
        suspicion = nil
        if later.commands >= Self.failuresMin, later.failureRate < limit { excused = before }
        return .doubtful
    }

    /// Fisher's exact test, one-sided: how likely at least so many of all failures fall to the new process by chance.
    private static func chance(of new: CommandTally, after old: CommandTally) -> Double {
        let (new, old) = (sample(of: new), sample(of: old))
        let failed = new.failed + old.failed
        var (weight, all, tail) = (1.0, 0.0, 0.0)
        for count in max(failed - old.commands, 0)...min(failed, new.commands) {
            all += weight
            if count >= new.failed { tail += weight }
            weight *=
                Double((failed - count) * (new.commands - count))
                / Double((count + 1) * (old.commands - failed + count + 1))
        }
        return tail / all
    }

    /// So many commands show any difference of `margin`, and keep the weights within a `Double`.
    private static func sample(of tally: CommandTally) -> CommandTally {
        tally.commands <= 400
            ? tally : CommandTally(commands: 400, failed: Int((tally.failureRate * 400).rounded()))
    }
}
