import AgentClient
import FoundationEssentials
import GossipCore
import GossipRuntime
import NIOHTTP1
import ShardRunner

/// A program of the demo that registers and sends heartbeats as Argus does. It reports no shards or guilds, so that the
/// view's totals are those of the sample bot.
enum ArgusClient {
    private struct Heartbeat: Encodable {
        var identity: String
        var snapshot: BotSnapshot
    }

    static let heartbeatSeconds = 5
    private static let identity = "dashboard"

    /// Runs until the task is cancelled.
    static func run(at node: NodeClient) async throws {
        func post(_ path: String, _ body: some Encodable) async -> Bool {
            let response = try? await node.send(
                HTTPRequest(method: .POST, path: path, body: Array(JSONEncoder().encode(body))))
            return response.map { $0.status < 300 } ?? false
        }
        let startedAt = Clocks.monotonic()
        var (isRegistered, interactions) = (false, 0.0)
        while true {
            if !isRegistered {
                _ = await post(
                    "/fleet/register", ["identity": identity, "fleet": "tools", "version": "2.3.0"])
            }
            interactions += Double(Int.random(in: 2...6))
            var snapshot = BotSnapshot()
            snapshot.gauge("discord_uptime_seconds", [([:], (Clocks.monotonic() - startedAt).seconds)])
            snapshot.counter("discord_interactions", [([:], interactions)])
            isRegistered = await post("/fleet/heartbeat", Heartbeat(identity: identity, snapshot: snapshot))
            try await Task.sleep(for: .seconds(heartbeatSeconds))
        }
    }
}
