import GossipCore
import NIOHTTP1
import Testing

@testable import AgentClient
@testable import Console
@testable import member_agent

@Suite("1,024 shards in a terminal")
struct LargeScreensTests {
    /// 64 clusters on 8 hosts, in a restart. The last cluster is disconnected.
    private func lines(hasClusters: Bool = true, _ selection: ShardsScreen.Selection = .init()) throws
        -> [String]
    {
        func list(_ count: Int, _ item: (Int) -> String) -> String {
            (0..<count).map(item).joined(separator: ",")
        }
        let rows = list(1_024) { #"[\#($0), "held", "h\#($0 / 16 % 8)"]"# }
        let states = list(1_024) { #"{"shard_id": \#($0), "state": "\#($0 < 1_008 ? "" : "dis")connected"}"# }
        let clusters = list(hasClusters ? 64 : 0) {
            """
            {"name": "eu #\($0 + 1)", "identity": "c\($0)", "status": "\($0 < 63 ? "up" : "down")", "node": "h\($0 % 8)",
             "shards": \(Array($0 * 16..<$0 * 16 + 16)), "failures": []}
            """
        }
        let document = """
            {"generated_at": "2026-11-21T08:58:12.238Z", "applications": [{"name": "default", "total_shards": 1024,
             "progress": {"kind": "restart", "done": 256, "total": 1024, "seconds_left": 280},
             "columns": ["shard_id", "state", "holder"], "rows": [\(rows)], "shard_states": [\(states)], "clusters": [\(clusters)]}]}
            """
        let response = HTTPResponse(status: 200, headers: [:], body: Array(document.utf8))
        return ShardsScreen(try NodeClient.decode(ShardsAnswer.self, from: response), selection)
            .screen(worstFirst: false).lines.map(\.plain)
    }

    @Test("Faults come first, on one screen", arguments: [true, false])
    func overview(hasClusters: Bool) throws {
        let lines = try lines(hasClusters: hasClusters)
        #expect(
            lines.prefix(5) == [
                "16 of 1024 shards are disconnected.",
                "\(hasClusters ? "Deploy" : "Restart") [#####---------------] 256/1024, about 5 min left", "",
                "FAULT         NODE  SHARDS", "disconnected  h7    1008 to 1023",
            ])
        #expect(lines[7].hasPrefix("h7    112 of 128") && lines.count <= 40)
        if hasClusters { #expect(lines[17].hasPrefix("eu #64   down") && lines.contains("and 48 more")) }
    }

    @Test("--all has every row")
    func all() throws { #expect(try lines(.init(isComplete: true)).count == 2 + 2 + 1_024 + 2 + 64) }

    @Test("A file gets few plain lines, and a terminal a bar that is removed in the end")
    func progress() {
        func output(on terminal: Terminal?, seconds: Int) -> String {
            var text = ""
            var display = ProgressDisplay(terminal: { terminal }, write: { text += $0 })
            for second in 0..<seconds {
                display.show(
                    ProgressBar(done: second, total: 1_024, secondsLeft: 90), "Waiting",
                    at: .zero + .seconds(second))
            }
            display.say("Done")
            return text
        }
        #expect(
            output(on: .plain, seconds: 15)
                == "[0/1024] Waiting (about 90 s left).\n[10/1024] Waiting (about 90 s left).\nDone.\n")
        #expect(
            output(on: Terminal(columns: 80, rows: 24, hasColour: false), seconds: 1)
                == "Waiting\n[--------------------] 0/1024, about 90 s left\n\u{1B}[2A\r\u{1B}[JDone.\n")
        #expect(output(on: nil, seconds: 1).isEmpty)
    }

    @Test("The same event of many shards takes one line, each time that it happens")
    func events() {
        func outages(_ shards: Range<Int>, minute: Int) -> [EventAnswer] {
            shards.reversed().map {
                EventAnswer(
                    id: "", kind: "outage", at: "2026-11-21T08:\(minute):00Z",
                    text: "Shard \($0) was offline: eu #1 hung",
                    state: "ongoing", seconds: Double($0 + 1), shardId: $0)
            }
        }
        let events = outages(0..<16, minute: 10) + outages(0..<16, minute: 11) + outages(0..<2, minute: 12)
        let lines = EventsScreen.screen(events).lines.map(\.plain)
        #expect(lines.count == 4)
        #expect(
            lines[0]
                == "2026-11-21 08:10:00Z  Each of shards 0 to 15 was offline: eu #1 hung. Still offline after 16 s"
        )
    }
}
