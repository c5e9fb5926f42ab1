import FoundationEssentials
import Membership
import NIOHTTP1
import Testing

@testable import AgentClient
@testable import AgentSettings
@testable import Console
@testable import member_agent

@Suite("The doctor")
struct CheckupTests {
    private func checkup(
        problems: String = "", actions: String = "", at time: String = "2026-01-01T00:00:00.000Z"
    ) throws
        -> Checkup
    {
        let body =
            #"{"generated_at": "\#(time)", "bots": "up", "headline": ["The bot is up: all ", "8 shards run"], "problems": [\#(problems)], "actions": [\#(actions)]}"#
        let response = HTTPResponse(status: 200, headers: [:], body: Array(body.utf8))
        let now = try Date("2026-01-01T00:00:00Z", strategy: .iso8601)
        return Checkup(try NodeClient.decode(JudgementAnswer.self, from: response), own: now)
    }

    private let dead = """
        {"kind": "node dead", "severity": "down", "since": "2025-12-31T23:56:00.000Z",
        "what": ["Node ", {"text": "b", "is": "node"}, " is dead"], "why": ["No node reaches it."],
        "remedy": ["Start it again, or drop it: ", {"text": "member-agent forget b", "is": "command"}],
        "consequences": [[{"text": "asia #3", "is": "cluster", "identity": "x"}, " is down"]]}
        """

    @Test("Without problems, the first line says that the bot is up")
    func healthy() throws {
        let checkup = try checkup()
        #expect(checkup.isHealthy)
        #expect(
            checkup.screen(columns: nil).lines.map(\.plain)
                == ["The bot is up: all 8 shards run.", "No problems found."])
    }

    @Test("A problem has its time, its reason, its consequences and what to do, wrapped to the window")
    func problem() throws {
        let checkup = try checkup(problems: dead)
        #expect(!checkup.isHealthy)
        #expect(
            checkup.screen(columns: 40).lines.map(\.plain).dropFirst() == [
                "1 problem found.", "", "1. Node b is dead, since 23:56:00 UTC (4", "   min).",
                "   No node reaches it.",
                "   - asia #3 is down.", "   Start it again, or drop it:", "   member-agent forget b",
            ])
    }

    @Test("A failed restart of clusters is called a deploy")
    func failedDeploy() throws {
        let checkup = try checkup(
            actions: #"{"kind": "restart", "state": "failed", "node": "a", "deploy": {"version": "v2"}}"#)
        #expect(
            checkup.notes == ["The last deploy of version v2 at a failed. The log of that node says why."])
    }

    @Test("A failed action is a note")
    func failedAction() throws {
        let checkup = try checkup(
            actions: """
                {"kind": "restart", "state": "failed", "node": "a"}, {"kind": "drain", "state": "running", "node": "b"}
                """)
        #expect(checkup.isHealthy)
        #expect(checkup.notes == ["The last restart at a failed. The log of that node says why."])
    }

    @Test("A notice is no problem")
    func notice() throws {
        let checkup = try checkup(problems: dead.replacing(#""down""#, with: #""notice""#))
        #expect(checkup.isHealthy)
        #expect(checkup.notes.first?.hasPrefix("Node b is dead. No node reaches it.") == true)
    }

    @Test("A clock that differs by more than half a minute is a problem, in either direction")
    func clock() throws {
        for (generated, isFine) in [
            ("2026-01-01T00:00:20.500Z", true), ("2026-01-01T00:00:31Z", false),
            ("2025-12-31T23:59:00.1Z", false),
        ] {
            #expect(try checkup(at: generated).isHealthy == isFine)
        }
    }

    @Test("Different versions are listed with their nodes")
    func versions() {
        func member(_ name: String, _ state: String, version: String?) -> MemberAnswer {
            MemberAnswer(
                name: name, nodeId: "00", address: "10.0.0.1:9189", region: "r", version: version,
                state: state,
                incarnation: 1, since: nil, rttSeconds: nil)
        }
        let members = [
            member("a", "alive", version: "0.2.0"), member("b", "suspect", version: "0.3.0"),
            member("c", "alive", version: "0.3.0"), member("d", "dead", version: "0.1.0"),
            member("e", "alive", version: nil),
        ]
        let versions = RunningVersions(members)
        #expect(
            versions.sentence
                == "Different versions are running: 0.3.0 on 2 nodes, 0.2.0 on 1 node, unknown on 1 node.")
        #expect(
            versions.advice.hasPrefix(
                "different versions are running: 0.3.0 on b, c; 0.2.0 on a; unknown on e."))
        #expect(versions.areSeveral)
        #expect(!RunningVersions([members[1], members[3], members[4]]).areSeveral)
    }

    @Test("The version of this program has the form that nodes can send")
    func ownVersion() {
        #expect(AgentVersion(Release.version)?.text == Release.version)
    }
}
