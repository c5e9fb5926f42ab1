import GossipRuntime
import TestTraits
import Testing
import ViewerHTTP

@testable import AgentSettings
@testable import member_agent

@Suite("The worker token and the read token", .realTime)
struct LimitedTokenTests {
    private static let all = [
        "ROLLCALL_TOKEN": "t", "ROLLCALL_WORKER_TOKEN": "w", "ROLLCALL_READ_TOKEN": "r",
    ]

    @Test("They come beside the token, which keeps its powers")
    func additive() async throws {
        let directory = try TemporaryDirectory()
        let settings = try TestAgent.settings(directory, more: Self.all)
        try await TestAgent.run(settings) { agent, _, _ in
            let (http, host) = (agent.viewerConfiguration(settings), agent.localAccess.token)
            #expect(http.viewerTokens == ["t", host] && http.readTokens == ["r"])
            #expect(
                http.ingestTokens == ["t", "w", host] && http.shardSecrets.map(\.secret) == ["t", "w", host])
        }
    }

    @Test("A reload takes new ones")
    func reload() throws {
        let directory = try TemporaryDirectory()
        let former = try TestAgent.settings(directory, more: ["ROLLCALL_TOKEN": "t"])
        let new = try TestAgent.settings(directory, more: Self.all)
        let settings = former.takingSecrets(of: new)
        #expect(settings.access == new.access && former.needingRestart(toBecome: new).isEmpty)
        #expect(settings.shards.applications[0].secrets.map(\.text) == ["t", "w"])
    }

    @Test(
        "A node does not start if one of them could do more than it promises",
        arguments: [
            (["ROLLCALL_READ_TOKEN": "r"], "needs a token"),
            (["ROLLCALL_WORKER_TOKEN": "w"], "needs a token"),
            (["ROLLCALL_TOKEN": "t,old", "ROLLCALL_WORKER_TOKEN": "old"], "can do more"),
            (["ROLLCALL_TOKEN": "t", "ROLLCALL_READ_TOKEN": "t"], "can do more"),
            (
                ["ROLLCALL_TOKEN": "t", "ROLLCALL_WORKER_TOKEN": "w", "ROLLCALL_READ_TOKEN": "w"],
                "can do more"
            ),
        ])
    func refused(variables: [String: String], reason: String) throws {
        let settings = try TestAgent.settings(try TemporaryDirectory(), more: variables)
        let failure = #expect(throws: Failure.self) { try Exposure(settings) }
        #expect(failure?.description.contains(reason) == true)
    }
}
