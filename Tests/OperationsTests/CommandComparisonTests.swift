import GossipCore
import Operations
import Sharding
import Testing

struct CommandComparisonTests {
    /// The second in which the version counts as worse, if it has these commands in each.
    private func alarm(after old: (Int, Int), others: (Int, Int) = (0, 0), _ each: (Int) -> (Int, Int))
        -> Int?
    {
        var (comparison, report) = (
            CommandComparison(baseline: CommandTally(commands: old.0, failed: old.1)), DeployReport()
        )
        return (1...60).first { second in
            let (commands, failed) = each(second)
            report.total = report.total + CommandTally(commands: commands, failed: failed)
            report.recent = report.total
            return comparison.judge(
                report, others: CommandTally(commands: others.0, failed: others.1),
                at: .zero + .seconds(second)) == .worse
        }
    }

    @Test("A version that fails everything is found within seconds, also after one that failed half")
    func totalFailure() {
        #expect(alarm(after: (120, 0)) { _ in (2, 2) } == 5)
        #expect(alarm(after: (120, 60)) { _ in (2, 2) } == 10)
        #expect(alarm(after: (200_000_000, 0)) { _ in (1_000_000, 1_000_000) } == 3)
    }

    @Test("A small rise is no alarm, however significant")
    func smallRise() { #expect(alarm(after: (6_000, 60)) { _ in (100, 15) } == nil) }

    @Test("One burst of failures is excused, and lasting ones after it are not")
    func burst() {
        #expect(alarm(after: (600, 0)) { $0 == 1 ? (40, 40) : (10, 0) } == nil)
        #expect(alarm(after: (600, 0)) { $0 == 1 ? (40, 40) : (10, $0 > 10 ? 10 : 0) } != nil)
    }

    @Test("Failures that the old processes share are not the version's")
    func sharedFailure() { #expect(alarm(after: (120, 0), others: (200, 190)) { _ in (2, 2) } == nil) }

    @Test("Without commands of the old version, there is no verdict")
    func noBaseline() {
        #expect(alarm(after: (0, 0)) { _ in (2, 2) } == nil)
        #expect(!CommandComparison(baseline: CommandTally()).canTell(from: 100))
        #expect(CommandComparison(baseline: CommandTally(commands: 60)).canTell(from: 5))
    }

    @Test("Counters that make no sense do not trap")
    func nonsense() { #expect(alarm(after: (3, 900)) { _ in (1, 50) } == nil) }
}
