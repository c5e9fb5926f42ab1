import FoundationEssentials
import Membership
import Testing

@testable import ShardRunner

@Suite("The output that exec keeps")
struct KeptOutputTests {
    private struct Page: Decodable {
        struct Line: Decodable { var text: String }

        var run, end: UInt64
        var lines: [Line]
        var texts: [String] { lines.map(\.text) }
    }

    private let output = KeptOutput()

    private func awaitNextMicrosecond() {
        let now = OutputTail.now
        while OutputTail.now == now {}
    }

    @discardableResult
    private func process(_ shard: Int, of count: Int = 2, says lines: [String]) -> OutputTail {
        let tail = output.add(
            .init(cluster: "shard-\(shard)", shards: [shard], shardCount: count, secrets: ["hunter2"]))
        for line in lines {
            tail.add(Array(line.utf8))
            awaitNextMicrosecond()
        }
        return tail
    }

    private func read(_ subject: LogQuery.Subject = .all, lines: Int = 100, after page: Page? = nil) throws
        -> Page
    {
        var query = LogQuery(subject)
        (query.lines, query.cursor) = (lines, page.map { [$0.run: $0.end] })
        #expect(JSONObject(query.json).flatMap { LogQuery($0) } == query)
        awaitNextMicrosecond()
        let bytes = output.page(for: query)
        #expect(bytes.count < 600_000)
        return try JSONDecoder().decode(Page.self, from: Data(bytes))
    }

    @Test("A reader gets the newest lines, masked, and then each further line once")
    func cursor() throws {
        let tail = process(0, says: ["a", "b", "c hunter2"])
        let first = try read(lines: 2)
        #expect(first.texts == ["b", "c ***"])
        tail.note("d")
        let second = try read(lines: 0, after: first)
        #expect(second.texts == ["rollcall: d"] && !tail.text(masking: []).contains("rollcall"))
        #expect(try read(after: second).texts.isEmpty)
        #expect(try read(lines: 0).texts.isEmpty)
    }

    @Test("A guild is found under each number of shards")
    func subjects() throws {
        process(0, says: ["0/2"])
        process(1, says: ["1/2"])
        process(3, of: 4, says: ["3/4"])
        #expect(try read(.guild(3 << 22)).texts == ["1/2", "3/4"])
        #expect(try read(.shard(1)).texts == ["1/2"])
        #expect(try read(.cluster("shard-0")).texts == ["0/2"])
    }

    @Test("A flood evicts only its own lines, and the reader is told", arguments: ["x", "\u{1}"])
    func flood(character: String) throws {
        let start = try read()
        process(0, says: ["quiet"])
        process(1, says: Array(repeating: String(repeating: character, count: 1_000), count: 200) + ["last"])
        let texts = try read(after: start).texts
        #expect(
            texts[0] == "quiet" && texts[1].contains("skipped") && texts.last == "last" && texts.count < 200)
    }

    @Test("A crash loop evicts neither a running process nor another cluster")
    func crashLoop() throws {
        process(0, says: ["other"])
        process(1, says: ["running"]).onOpen()
        for run in 1...100 { process(1, says: ["\(run)"]) }
        #expect(try read().texts == ["other", "running", "97", "98", "99", "100"])
        for shard in 2..<200 { process(shard, says: ["moved on"]) }
        #expect(try read().texts.count == 65)
    }
}
