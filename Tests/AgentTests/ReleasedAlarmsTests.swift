import FoundationEssentials
import GossipCore
import Membership
import Testing

@testable import Integrations
@testable import Operations
@testable import member_agent

/// `Tests/Releases/record state` took these from the `alarms.json` of running nodes.
@Suite("The open alarms of a release are read whole")
struct ReleasedAlarmsTests {
    @Test(arguments: ["0.4.0", "0.5.0", "0.6.0", "0.7.0"])
    func deadNode(release: String) throws {
        let tests = #filePath.split(separator: "/").dropLast(2).joined(separator: "/")
        let file = URL(filePath: "/\(tests)/Releases/alarms/\(release).json")
        let open = try OpenAlarms(decoding: Array(Data(contentsOf: file)))
        let alarm = try #require(open.alarms.values.first { $0.problem.kind.rawValue == "node dead" })
        let problem = alarm.problem
        #expect(alarm.isDelivered && !alarm.isOver)
        #expect(problem.subject == "node-2" && problem.severity == .down && problem.since != nil)
        #expect(problem.what.plain == "Node node-2 is dead" && problem.consequences.count == 3)
    }
}
