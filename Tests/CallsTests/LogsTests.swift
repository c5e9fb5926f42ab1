import Testing

@testable import Calls

@Suite("Queries for output")
struct LogsTests {
    /// Each node has an `exec` with its number, and the first has the only program.
    private func mesh(nodes: Int) -> Exchange {
        var mesh = Exchange(nodes: nodes, shards: 1)
        mesh.hasGates = true
        for node in 0..<nodes {
            mesh.start(.init(node: node, answer: #""value":"lines\#(node)""#), on: [])
            mesh.say(#"{"type":"serve_logs","process":"exec"}"#, as: node)
        }
        mesh.start(.init(node: 0), on: [0])
        mesh.run()
        return mesh
    }

    @Test("Each exec answers, with or without shards, and no program is asked")
    func all() {
        var mesh = mesh(nodes: 3)
        let answer = mesh.logs(at: 1)
        #expect((0..<3).allSatisfy { answer.contains("lines\($0)") } && mesh.bots[3].runs.isEmpty)
    }

    @Test(
        "No line of a bot reaches an exec", arguments: ["call", "logs"],
        ["", #","shard":0"#, #","target":"logs""#])
    func secrecy(type: String, fields: String) {
        var mesh = mesh(nodes: 2)
        mesh.say(#"{"type":"\#(type)","id":1,"name":"logs","args":{}\#(fields)}"#, as: 2)
        mesh.run(seconds: 1)
        #expect(mesh.bots[0].runs.isEmpty && mesh.bots[1].runs.isEmpty)
    }

    @Test("Silent nodes are named without raising a problem, and older ones are not asked")
    func silent() {
        var mesh = mesh(nodes: 4)
        (mesh.closed, mesh.frozen, mesh.old) = ([1], [2], [3])
        let answer = mesh.logs(at: 0, seconds: 30)
        #expect(["lines0", "n1", "unreachable", "n2", "timeout"].allSatisfy { answer.contains($0) })
        #expect(mesh.bots[3].runs.isEmpty && mesh.reports.isEmpty)
    }

    @Test("An exec is no standby, so a call to its crashed program fails at once")
    func notIdle() {
        var mesh = mesh(nodes: 2)
        let caller = mesh.start(.init(node: 1), on: [])
        mesh.kill(2)
        #expect(mesh.call(from: caller, #""shard":0"#).contains(#""missing":[0]"#))
    }
}
