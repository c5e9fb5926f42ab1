import FoundationEssentials
import GossipRuntime
import NIOCore
import NIOHTTP1

/// A simulated bot process. It registers, asks for shards and sends heartbeats with its metrics, all over the HTTP API.
/// If the node does not know it, it registers again.
struct SampleBot: Sendable {
    let identity: String
    let fleet: String
    let home: Endpoint
    /// Seconds between pauses, in which it sends nothing; nil for a bot that never pauses.
    let pausesAfter: Double?

    static let pauseSeconds = 30.0

    /// Runs until the task is cancelled.
    func run(on group: any EventLoopGroup) async {
        var life = BotLife(identity: identity, seed: identity.utf8.reduce(7) { $0 &* 31 &+ UInt64($1) })
        var shards = BotShards(identity: identity)
        var connection: HTTPConnection?
        var isRegistered = false
        while !Task.isCancelled {
            do {
                if let pausesAfter, life.isPaused(every: pausesAfter, for: Self.pauseSeconds) {
                    try await waitForInterval()
                    continue
                }
                let open: HTTPConnection
                if let connection, connection.isOpen {
                    open = connection
                } else {
                    open = try await HTTPConnection.connect(to: home, on: group)
                    connection = open
                }
                if !isRegistered {
                    isRegistered = try await open.send(registration).status == 200
                }
                life.advance()
                try await shards.renew(on: open) { _ in life.report(sharing: BotShards.count) }
                let answer = try await open.send(heartbeat(life.snapshot(of: shards.status())))
                if answer.status == 404 { isRegistered = false }
            } catch is CancellationError {
                break
            } catch {
                // The node is down or restarting: try again at the next heartbeat, as real bots do.
                connection = nil
            }
            try? await waitForInterval()
        }
        await connection?.close()
    }

    private func waitForInterval() async throws {
        try await Task.sleep(for: .seconds(Demo.heartbeatInterval))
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

    static func encode(_ value: some Encodable) -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        return (try? encoder.encode(value)).map { Array($0) } ?? []
    }
}
