import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import NIOPosix
import Operations
import Sharding
import Synchronization
import ViewerHTTP

/// Requests to the HTTP server, with a real node behind it. An input is text as on the wire, with a zero byte between two
/// requests. Everything after NIO's own parser is under test.
enum HTTPTarget {
    static func run(_ input: [UInt8]) {
        let connection = Connection()
        for request in input.split(separator: 0, omittingEmptySubsequences: true) {
            _ = connection.answer(Array(request))
        }
    }

    /// A single node with two applications.
    private static let prepared: Mesh = {
        var settings = Settings()
        settings.applications = [
            ShardApplication(shards: 8, buckets: 2),
            ShardApplication(name: "other", growsTo: 64, hasToken: true),
        ]
        var mesh = Mesh(1, settings: settings)
        mesh.run(for: .seconds(5))
        mesh.register("bot", at: 0)
        mesh.beat("bot", at: 0)
        mesh.run(for: .seconds(1))
        return mesh
    }()

    private struct Connection {
        private let requests: DirectRequests
        private let loop = MultiThreadedEventLoopGroup.singleton.any()

        init() {
            var configuration = ViewerConfiguration(
                host: "127.0.0.1", port: 0, version: "1", ingestTokens: ["ingest"], viewerTokens: ["viewer"])
            configuration.shardSecrets = [
                ("bots", ApplicationID(name: ShardApplication.defaultName)),
                ("others", ApplicationID(name: "other")),
            ]
            configuration.hostToken = "viewer"
            configuration.corsOrigins = ["https://a.example"]
            configuration.trustedProxies = TrustedProxies(["10.0.0.0/8"]) ?? TrustedProxies()
            requests = DirectRequests(configuration: configuration, service: MeshService(prepared))
        }

        /// - Parameter request: the head up to an empty line, then the body.
        /// - Returns: nil if the server would not have seen the request.
        func answer(_ request: [UInt8]) -> DirectRequests.Answer? {
            var rest = request[...]
            func line() -> String {
                let line = rest.prefix { $0 != UInt8(ascii: "\n") }
                rest = rest.dropFirst(line.count + 1)
                return String(decoding: line, as: UTF8.self)
            }
            let words = line().split(separator: " ", maxSplits: 1)
            guard words.count == 2, let remote = try? SocketAddress(ipAddress: "10.0.0.1", port: 1) else {
                return nil
            }
            var head = HTTPRequestHead(
                version: .http1_1, method: HTTPMethod(rawValue: String(words[0])), uri: String(words[1]))
            while true {
                let field = line().split(separator: ":", maxSplits: 1)
                guard field.count == 2 else { break }
                guard field[0].utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
                head.headers.add(name: String(field[0]), value: String(field[1].drop { $0 == " " }))
            }
            return try? requests.answer(head, body: Array(rest), from: remote, on: loop)
        }
    }
}

// Valid requests to all routes.
extension HTTPTarget {
    static var seeds: [[UInt8]] {
        let viewer = "Authorization: Bearer viewer\n"
        let ingest = "Authorization: Bearer ingest\n"
        let bots = "Authorization: bots\n"
        let samples = [
            ("guilds", "", "12"), ("shard_up", #""shard":"0""#, "1"),
            ("shard_latency_seconds", #""shard":"0""#, "0.05"),
            ("cached_users", "", "1e3"), ("interactions_total", "", "NaN"), ("ratelimits_total", "", "0"),
            ("command_errors_total", "", "-1"), ("app_commands_total", "", "7"), ("commands_total", "", "7"),
            ("uptime_seconds", "", "60.5"), ("app_command_duration_seconds_bucket", #""le":"+Inf""#, "3"),
        ]
        let families = samples.map { name, labels, value in
            let sample = #"{"name":"discord_\#(name)","labels":{\#(labels)},"value":\#(value)}"#
            return #""discord_\#(name)":{"samples":[\#(sample)]}"#
        }
        let metrics = families.joined(separator: ",")
        let snapshot = #"{"identity":"bot","lease":null,"snapshot":{"metrics":{\#(metrics)}}}"#
        let register = #"{"identity":"new","fleet":"asia","version":"1","scrape_target":"host:9191"}"#
        let connect =
            "GET /connect\n\(bots)Rollcall-Instance: a\nRollcall-Cluster: bot\nRollcall-Handover: 1\n\n"
        // The same requests give the same session in each run.
        let session = session(after: connect)
        let cookie = cookie(after: "GET /?token=viewer\n\n")
        let beat =
            #"{"session_id":"\#(session)","guild_count":12,"latency":0.05,"extra":{"a":[1,null,"\u00e9"]}}"#
        let reads = [
            "/api/fleet/view", "/api/fleet/cluster?identity=bot", "/api/fleet/targets", "/api/config",
            "/v1/status",
            "/v1/members", "/v1/fleets", "/v1/overview", "/v1/fleet?name=asia&since=1",
            "/v1/cluster?identity=bot",
            "/v1/shards", "/v1/scale?application=other",
            "/v1/events?kinds=cluster_up,picture&last_event_id=a-1",
            "/metrics", "/?token=viewer&a=%20b", "/assets/main.js",
        ]
        let posts = [
            "/v1/leave", "/v1/drain", "/v1/members/node-1/forget", "/v1/clusters/bot/forget",
            "/v1/shards/default/resize?shards=16&restart_all=true", "/v1/rotate-key?without=node-1",
            "/v1/admit?name=node-1",
        ]
        let texts =
            reads.map { "GET \($0)\n\(viewer)Accept-Encoding: gzip;q=0.5, identity\n\n" }
            + posts.map { "POST \($0)\n\(viewer)\n" }
            + [
                "POST /fleet/register\n\(ingest)\n\(register)\0GET /api/fleet/view?look=no\n\(viewer)\n",
                "POST /fleet/heartbeat\n\(ingest)\n\(snapshot)\0GET /v1/overview\n\(viewer)\n",
                "GET /api/fleet/view\nCookie: a=b; \(cookie)\nHost: a.example:1\nIf-None-Match: W/\"a\"\n\n",
                "OPTIONS /v1/status\nOrigin: https://a.example\nAccess-Control-Request-Method: GET\n\n",
                "POST /v1/drain\n\(viewer)Origin: https://b.example\nSec-Fetch-Site: cross-site\n\n",
                "GET /healthz\nX-Forwarded-For: 192.0.2.1, 10.0.0.2\nContent-Length: 0\n\n",
                "\(connect)\0POST /beat\n\(bots)\n\(beat)\0GET /status\n\(bots)\n",
                "\(connect)\0POST /beat\n\(bots)Content-Type: application/x-www-form-urlencoded\n\n"
                    + "session_id=\(session)&guild_count=12&latency=%30.05",
                "\(connect)\0POST /identify?session_id=\(session)\n\(bots)\n",
                "\(connect)\0POST /handover?session_id=\(session)\n\(bots)\n{\"a\": [1, 2]}\0\(connect)",
                "\(connect)\0GET /disconnect?session_id=\(session)\n\(bots)\n",
            ]
        return texts.map { Array($0.utf8) }
    }

    private static func session(after request: String) -> String {
        let body = String(decoding: Connection().answer(Array(request.utf8))?.body ?? [], as: UTF8.self)
        let key = "\"session_id\":\""
        guard let start = body.firstRange(of: key)?.upperBound else {
            preconditionFailure("no shard: \(body)")
        }
        return String(body[start...].prefix { $0 != "\"" })
    }

    private static func cookie(after request: String) -> String {
        let headers = Connection().answer(Array(request.utf8))?.headers ?? []
        return String(headers.first { $0.name == "Set-Cookie" }?.value.prefix { $0 != ";" } ?? "")
    }
}

/// Passes the requests of the HTTP server to the first node of a mesh.
private final class MeshService: NodeService {
    private let mesh: Mutex<Mesh>

    init(_ mesh: Mesh) { self.mesh = Mutex(mesh) }

    func shards(_ requests: [ShardRequest]) async -> [ShardAnswer] {
        var answers: [ShardAnswer] = []
        for request in requests { answers.append(await shard(request) ?? .unavailable(retryAfter: 1)) }
        return answers
    }

    func answer(to request: @escaping RosterRequest) async -> Answer? {
        mesh.withLock { mesh in
            mesh.ask(0) { [wall = mesh.wall] id, secret in
                request(RequestContext(id: id, wall: wall) { Array(secret.prefix($0)) })
            }
        }
    }

    func tell(_ input: RosterInput) { mesh.withLock { $0.handle(input, at: 0) } }

    func takeHeartbeat(_ beat: HeartbeatBody) -> Bool { false }

    func look(at subject: HistorySubject?) -> Bool { false }

    func gatherMetrics(for subject: HistorySubject?) async { _ = await answer { .look($0.id, subject) } }

    func leave() async { mesh.withLock { $0.handle(.leave, at: 0) } }

    var assessment: Assessment { mesh.withLock { $0.assessment(0) } }
}
