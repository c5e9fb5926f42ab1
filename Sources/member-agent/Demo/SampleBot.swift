import AgentClient
import AgentExec
import AgentSettings
import FoundationEssentials
import GossipCore
import GossipRuntime
import NIOCore
import NIOHTTP1
import ShardRunner

/// A simulated bot process. It registers, asks for shards and sends heartbeats with its metrics, all over the HTTP API.
/// If the node does not know it, it registers again.
struct SampleBot: Sendable {
    let identity: String
    let fleet: String
    let home: Endpoint
    /// Seconds between pauses, in which it sends nothing; nil for a bot that never pauses.
    let pausesAfter: Double?

    static let pauseSeconds = 30.0
    static let shardCount = 4

    /// Runs until the task is cancelled.
    func run() async {
        var life = BotLife(identity: identity, seed: identity.utf8.reduce(7) { $0 &* 31 &+ UInt64($1) })
        let node = NodeClient(endpoint: home, token: nil)
        var client = ShardClient(nodes: [node], secret: Secret(Demo.shardSecret))
        (client.sender.instance, client.sender.cluster) = (identity, identity)
        var grants = [ShardGrant?](repeating: nil, count: Self.shardCount)
        var isRegistered = false
        repeat {
            if let pausesAfter, life.isPaused(every: pausesAfter, for: Self.pauseSeconds) { continue }
            if !isRegistered { isRegistered = (try? await node.send(registration))?.status == 200 }
            life.advance()
            for place in grants.indices {
                if grants[place] == nil { grants[place] = try? await client.connect(place).0 }
                guard let grant = grants[place] else { break }
                do {
                    _ = try await client.beat(
                        grant.session, health: .connected, figures: life.figures(), within: .seconds(4))
                } catch { if !error.isOfNode { grants[place] = nil } }
            }
            let snapshot = life.snapshot(of: grants.compactMap { $0?.shard }.sorted())
            if (try? await node.send(heartbeat(snapshot)))?.status == 404 { isRegistered = false }
        } while (try? await Task.sleep(for: .seconds(Demo.heartbeatInterval))) != nil
    }

    private var registration: HTTPRequest {
        let body = RegistrationBody(
            identity: identity, fleet: fleet, version: "demo", scrapeTarget: "127.0.0.1:9191")
        return HTTPRequest(method: .POST, path: "/fleet/register", body: Self.encode(body))
    }

    private func heartbeat(_ snapshot: BotSnapshot) -> HTTPRequest {
        HTTPRequest(
            method: .POST, path: "/fleet/heartbeat",
            body: Self.encode(HeartbeatBody(identity: identity, snapshot: snapshot)))
    }

    private struct RegistrationBody: Encodable {
        var identity: String
        var fleet: String
        var version: String
        var scrapeTarget: String
    }

    private struct HeartbeatBody: Encodable {
        var identity: String
        var snapshot: BotSnapshot
    }

    private static func encode(_ value: some Encodable) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        return (try? encoder.encode(value)).map { Array($0) } ?? []
    }
}
