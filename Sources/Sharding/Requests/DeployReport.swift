/// How many commands a process has had, and how many of them have failed (docs/reference/channel.md, Outcomes).
package struct CommandTally: Hashable, Sendable {
    package var commands = 0
    package var failed = 0

    package init(commands: Int = 0, failed: Int = 0) { (self.commands, self.failed) = (commands, failed) }

    package var failureRate: Double { Double(min(failed, commands)) / Double(max(commands, 1)) }

    package static func + (one: Self, other: Self) -> Self {
        Self(commands: one.commands + other.commands, failed: one.failed + other.failed)
    }

    /// A late error can belong to a command from before the earlier count.
    package func since(_ earlier: Self) -> Self {
        let count = max(commands - earlier.commands, 0)
        return Self(commands: count, failed: min(max(failed - earlier.failed, 0), count))
    }
}

/// What deploys need to know of a cluster's process (docs/internals/deploys.md). It ends a beat and a shard's row.
package struct DeployReport: Hashable, Sendable {
    /// The last deploy that its host knew of when it started; nil if its node does not tell.
    package var generation: Int?
    /// Whether its host was away when the last deploy began, and so may lack that code.
    package var hasMissedDeploy = false
    /// Whether its adapter can take the shards back after a switch.
    package var canReturn = false
    /// Whether it stands by for the canary that has replaced it.
    package var isReserve = false
    /// Whether a sign of life is late, although the watchdog has not expired yet.
    package var isQuiet = false
    /// Whether its adapter counts the outcomes of commands.
    package var countsCommands = false
    package var total = CommandTally()
    /// The last minute, or the last 100 commands within an hour if that is more.
    package var recent = CommandTally()
    /// Whether most of its commands have failed for a minute.
    package var isFailing = false

    package init() {}
}

extension DeployReport: LoadFigures {
    static var fields: [WritableKeyPath<Self, Int>] {
        [
            \.generation.figure, \.hasMissedDeploy.figure, \.canReturn.figure, \.isReserve.figure,
            \.isQuiet.figure,
            \.countsCommands.figure, \.total.commands, \.total.failed, \.recent.commands, \.recent.failed,
            \.isFailing.figure,
        ]
    }
}
