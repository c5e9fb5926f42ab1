import GossipCore
import Sharding
import Testing

@testable import ShardRunner

struct CommandGaugeTests {
    private var (gauge, total, now) = (CommandGauge(), CommandTally(), Instant.zero)

    private mutating func run(seconds: Int, commands: Int, failed: Int) -> DeployReport {
        for _ in 0..<seconds {
            (now, total) = (now + .seconds(1), total + CommandTally(commands: commands, failed: failed))
            if commands > 0 { gauge.onOutcomes(total, at: now) }
        }
        var report = DeployReport()
        gauge.fill(&report, at: now)
        return report
    }

    @Test("A process is failing after a minute of mostly failed commands, until they succeed again")
    mutating func failing() {
        let phases = [(300, 1), (40, 3), (25, 3), (20, 0)].map {
            run(seconds: $0, commands: 3, failed: $1).isFailing
        }
        #expect(phases == [false, false, true, false])
    }

    @Test("A short burst of failures on a quiet bot is no problem, and stays its baseline for an hour")
    mutating func burst() {
        _ = run(seconds: 8, commands: 1, failed: 1)
        let (soon, late) = (
            run(seconds: 120, commands: 0, failed: 0), run(seconds: 3_600, commands: 0, failed: 0)
        )
        #expect(!soon.isFailing && soon.recent == CommandTally(commands: 8, failed: 8))
        #expect(late.recent == CommandTally() && late.total == soon.total)
    }
}
