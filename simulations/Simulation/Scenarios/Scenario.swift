import GossipCore
import Membership

/// A named plan, mostly of faults that harmed users of other systems.
package struct Scenario: Sendable {
    package var name: String
    /// The accident, and the rule that must hold.
    package var summary: String
    /// The number of hosts, unless `--nodes` gives another one.
    package var hosts: Int
    /// Creates the run for a seed and a number of hosts.
    package var run: @Sendable (_ seed: UInt64, _ hosts: Int) -> Run

    package static let all: [Scenario] = [
        firstPath, neverHeals, flappingLink, oneWayLoss, seedGone, resurrection, incarnationReset,
        replacedHostSameName, leftStateGrows, reportsStarveMembership, massJoin, clockIn2038, tombstonesEnd,
        slowNode, tenMinutes, keyRotation, hostileMember,
    ]

    package static func named(_ name: String) -> Scenario? { all.first { $0.name == name } }

    static func starts(_ hosts: Range<Int>, within span: Instant.Span = .milliseconds(200)) -> [Step] {
        hosts.map { Step(span / max(1, hosts.count) * ($0 - hosts.lowerBound), .start($0)) }
    }

    /// Starts bots in turn on all hosts, a tenth of a second apart.
    static func bots(_ count: Int, hosts: Int, from at: Instant.Span) -> [Step] {
        (0..<count).map { number in
            let fleet = ["asia", "europe", "america"][number % 3]
            let home = number * 7 % hosts
            return Step(
                at + .milliseconds(100) * number, .addBot(identity: "bot-\(number)", fleet: fleet, home: home)
            )
        }
    }

    /// Options with a heartbeat every five seconds.
    static func options(_ seed: UInt64, _ hosts: Int, loss: Double = 0) -> Options {
        var options = Options(seed: seed, hosts: hosts)
        options.timing.messageBytesPerSecond = Options.messageBytesPerSecond
        options.settings.heartbeatInterval = .seconds(5)
        options.conditions.loss = loss
        return options
    }
}
