import GossipCore
import GossipRuntime
import NIOHTTP1

/// The shard sessions of a sample bot, as described in docs/bots.md. The bot sends beats for each session. It gives
/// the session up when the node says so, or when the time that the last answer granted is over.
struct BotShards {
    private struct Session {
        var id: String
        var shard: Int
        /// The position among the bot's shards, for `Rollcall-Instance`.
        var place: Int
        /// When the shard may identify.
        var identifyAt: Instant
        /// When the session ends unless a beat renews it.
        var end: Instant
    }

    /// The values that a beat reports for a shard.
    struct Report {
        var guilds: Double
        var latency: Double
    }

    static let count = 4

    private let identity: String
    private var sessions: [Session] = []

    init(identity: String) { self.identity = identity }

    /// The bot's shards, each with whether it has identified.
    func status(at now: Instant = Clocks.monotonic()) -> [(shard: Int, isUp: Bool)] {
        sessions.map { ($0.shard, $0.identifyAt <= now) }.sorted { $0.shard < $1.shard }
    }

    /// Sends a beat for each session, then asks for the missing ones.
    /// - Throws: if the connection fails. If the node refuses, the next call tries again.
    mutating func renew(
        on connection: HTTPConnection, now clock: () -> Instant = Clocks.monotonic, report: (Int) -> Report
    ) async throws {
        sessions.removeAll { $0.end <= clock() }
        for position in sessions.indices.reversed() {
            let asked = clock()
            let answer = try await connection.send(beat(sessions[position], report(sessions[position].shard)))
            switch answer.status {
            case 204: sessions[position].end = asked + ConnectAnswer.span(in: answer)
            case 401, 404: sessions.remove(at: position)
            default: break
            }
        }
        for place in 0..<Self.count where !sessions.contains(where: { $0.place == place }) {
            let asked = clock()
            let answer = try await connection.send(connect(place))
            guard answer.status == 200, let connected = ConnectAnswer(answer.body) else { return }
            sessions.append(
                Session(
                    id: connected.sessionId, shard: connected.shardId, place: place,
                    identifyAt: clock() + .milliseconds(Int(connected.sleepDuration * 1_000)),
                    end: asked + ConnectAnswer.span(in: answer)))
        }
    }

    private func connect(_ place: Int) -> HTTPRequest {
        HTTPRequest(
            path: "/connect",
            headers: [
                "Authorization": Demo.shardSecret, "Rollcall-Instance": "\(identity)-\(place)",
                "Rollcall-Cluster": identity,
            ])
    }

    private func beat(_ session: Session, _ report: Report) -> HTTPRequest {
        let body = Beat(
            sessionId: session.id, guildCount: Int(report.guilds), latency: report.latency,
            gatewayState: session.identifyAt <= Clocks.monotonic() ? "connected" : "starting")
        return HTTPRequest(
            method: .POST, path: "/beat", headers: ["Authorization": Demo.shardSecret],
            body: SampleBot.encode(body))
    }

    private struct Beat: Encodable {
        var sessionId: String
        var guildCount: Int
        var latency: Double
        var gatewayState: String
    }
}
