import NIOHTTP1
import Testing

@testable import AgentClient
@testable import Console
@testable import member_agent

@Suite("The shards in a terminal")
struct ShardsScreenTests {
    /// Eight shards: two held, one in grace, one lost, four free.
    private static let troubled = #"""
        {"generated_at": "2026-11-21T08:58:12.238Z", "applications": [{
          "name": "default", "total_shards": 8, "has_majority": true, "source": "setting", "wished_shards": 16,
          "should_grow": true, "recommended_shards": 10, "largest_guild_count": 2105,
          "identify": {"total": 1000, "left": 812, "reset_at": "2026-11-21T14:10:12.238Z"},
          "columns": ["shard_id", "state", "holder", "identity", "fleet", "number", "lease_seconds_left", "guilds",
            "latency_seconds"],
          "rows": [[0, "held", "node-a", "bot-1", "asia", 1, 48.5, 2105, 0.087],
            [1, "held", "node-b", null, null, null, 31, null, null],
            [2, "grace", "node-b", "bot-2", "asia", null, 9.0, 700, 0.1],
            [5, "lost", null, "bot-3", "asia", 3, 50.0, 900, 0.1]]}]}
        """#

    private func lines(
        _ document: String = troubled, _ selection: ShardsScreen.Selection = .init(), worstFirst: Bool = false
    ) throws -> [String] {
        let response = HTTPResponse(status: 200, headers: [:], body: Array(document.utf8))
        let answer = try NodeClient.decode(ShardsAnswer.self, from: response)
        return ShardsScreen(answer, selection).screen(worstFirst: worstFirst).lines.map(\.plain)
    }

    @Test("An old copy is not shown as the state of the shards")
    func stale() throws {
        let document = Self.troubled.replacing(#""source""#, with: #""is_stale": true, "source""#)
        #expect(
            try lines(document) == [
                "Not known: this node does not hear which shards run. Try again, or ask another node."
            ])
    }

    @Test("A budget that Discord has not told is marked")
    func assumed() throws {
        let document = Self.troubled.replacing(#""left""#, with: #""assumed": true, "left""#)
        #expect(try lines(document)[1] == "812 of 1000 identifies left (assumed), reset in 5 h 12 min.")
    }

    @Test("A summary of the pool comes first, then a row for each shard that is not free")
    func whole() throws {
        #expect(
            try lines() == [
                "1 of 8 shards is lost, 4 are free, 1 is in grace.",
                "812 of 1000 identifies left, reset in 5 h 12 min.",
                "The pool should grow from 8 to 16 shards: Discord recommends 10, the fullest shard has 2105 of 2500 guilds.",
                "Free: 3 to 4, 6 to 7.",
                "",
                "SHARD  STATE     HELD BY     NODE    LEFT  GUILDS  LATENCY",
                "    0  held      asia #1     node-a  48 s    2105    87 ms",
                "    1  held      -           node-b  31 s       -        -",
                "    2  in grace  asia bot-2  node-b   9 s     700   100 ms",
                "    5  lost      asia #3     -       50 s     900   100 ms",
            ])
    }

    @Test("A bot's extra has a column, and its control characters do not reach the terminal")
    func extra() throws {
        let document = #"""
            {"generated_at": "2026-11-21T08:58:12.238Z", "applications": [{
              "name": "default", "total_shards": 2, "columns": ["shard_id", "state"], "rows": [[0, "held"], [1, "held"]],
              "shard_states": [{"shard_id": 0, "state": "held", "extra_json": "{\"id\":1234567890123456789}\u009b"},
                {"shard_id": 1, "state": "held"}]}]}
            """#
        let table = Array(try lines(document).suffix(3))
        #expect(table[0].hasSuffix("LATENCY  EXTRA") && table[2].hasSuffix("-  -"))
        #expect(
            table[1].contains("id=1234567890123456789") && !table[1].unicodeScalars.contains("\u{9B}"))
    }

    @Test("A crash loop is not called held, and the figures of exec have columns")
    func crashLoop() throws {
        let shown = try lines(
            #"""
            {"generated_at": "2026-11-21T08:58:12Z", "applications": [{
              "name": "default", "total_shards": 1, "columns": ["shard_id", "state", "identity"], "rows": [[0, "held", "s"]],
              "shard_states": [{"shard_id": 0, "state": "held",
                "extra_json": "{\"memory_mib\":40,\"cpu_percent\":2,\"cpu_seconds\":1,\"restarts\":7}"}],
              "clusters": [{"name": "asia #1", "identity": "s", "status": "down", "node": "a", "shards": [0],
                "failures": [{"at": "2026-11-21T08:58:10Z", "node": "a", "reason": "exit code 1", "standby": false}]}]}]}
            """#)
        #expect(shown.first == "1 of 1 shard is restarting." && !shown.joined().contains("held"))
        #expect(shown[2].hasSuffix("MEMORY  CPU  RESTARTS") && shown[3].hasSuffix("40 MiB  2 %         7"))
        #expect(shown.last == "Last lines: member-agent shards --why 'asia #1'")
    }

    @Test(
        "A cluster is shown as starting only while none of its shards has a fault",
        arguments: [("starting", "starting"), ("disconnected", "down"), ("silent", "down")])
    func starting(second: String, expected: String) throws {
        let shown = try lines(
            #"""
            {"generated_at": "2026-11-21T08:58:12Z", "applications": [{
              "name": "default", "total_shards": 2, "columns": ["shard_id", "state", "identity"],
              "rows": [[0, "held", "s"], [1, "held", "s"]],
              "shard_states": [{"shard_id": 0, "state": "starting"}, {"shard_id": 1, "state": "\#(second)"}],
              "clusters": [
                {"name": "asia #1", "identity": "s", "status": "down", "node": "a", "shards": [0, 1], "failures": []}]}]}
            """#)
        #expect(shown.last?.hasPrefix("asia #1  \(expected) ") == true)
    }

    @Test("With --watch the worst states come first")
    func watched() throws {
        let shards = try lines(worstFirst: true).dropFirst(6).map { $0.prefix(8).filter(\.isNumber) }
        #expect(shards == ["5", "2", "0", "1"])
    }

    @Test("Filters show only free or only lost shards")
    func selected() throws {
        let free = try lines(Self.troubled, .init(states: [.free]))
        #expect(!free.contains { $0.hasPrefix("Free:") })
        #expect(
            free.suffix(4).map { $0.prefix(11) } == [
                "    3  free", "    4  free", "    6  free", "    7  free",
            ])
        let lost = try lines(Self.troubled, .init(states: [.lost]))
        #expect(lost.last?.hasPrefix("    5  lost") == true)
        #expect(try lines(Self.troubled, .init(states: [.lost, .free])).count == free.count + 1)
    }

    @Test("An unknown pool size and a missing majority are shown")
    func unknown() throws {
        let document = { (rest: String) in
            #"{"generated_at": "2026-11-21T08:58:12Z", "applications": [{"name": "default", "columns": [], "#
                + "\"rows\": [], \(rest)}]}"
        }
        #expect(
            try lines(document(#""total_shards": null"#)) == [
                "Pool size unknown: set --max-shards or BOT_TOKEN."
            ])
        #expect(
            try lines(document(#""total_shards": 2, "has_majority": false"#)).first
                == "2 of 2 shards are free. No majority of the voters: bots get no shards.")
    }

    @Test("An unknown application, and none at all, have a message")
    func nobody() throws {
        #expect(
            try lines(Self.troubled, .init(application: "music")) == [
                "This node has no application called music."
            ])
        let none = try lines(#"{"generated_at": "2026-11-21T08:58:12Z", "applications": []}"#)
        #expect(none.count == 1)
    }

    @Test("Several applications have their names as headings")
    func several() throws {
        let one = #""total_shards": 1, "columns": [], "rows": []}"#
        let both = try lines(
            #"{"generated_at": "2026-11-21T08:58:12Z", "applications": [{"name": "a", "# + one
                + #", {"name": "b", "# + one + "]}")
        #expect(
            both == ["a", "1 of 1 shard is free.", "Free: 0.", "", "b", "1 of 1 shard is free.", "Free: 0."])
    }
}
