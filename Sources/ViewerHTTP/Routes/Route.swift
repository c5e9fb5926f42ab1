import Membership
import Operations
import NIOCore
import NIOHTTP1

/// The routes of the HTTP server.
enum Route: Int, CaseIterable, Sendable {
    case register, heartbeat, view, cluster, targets, config
    case connect, beat, disconnect, handover, identify, place, calls, call, totals, shardStatus
    case status, members, fleets, overview, fleet, oneCluster, shards, guild, failure, scale, events
    case leave, drain, forget, forgetCluster, resize, rotateKey, admit, testWebhooks
    case history, availability, restart, rebalance, evacuate, undrain, action, cancelAction, checkAction
    case stop, resume, stopState, logs
    case metrics, health, ready, joined
    case page, asset

    /// The table of routes. `Responder.answer` calls their handlers.
    private var entry: (method: HTTPMethod, pattern: String, permission: Permission) {
        switch self {
        case .register: (.POST, "/fleet/register", .ingest)
        case .heartbeat: (.POST, "/fleet/heartbeat", .ingest)
        case .view: (.GET, "/api/fleet/view", .read)
        case .cluster: (.GET, "/api/fleet/cluster", .read)
        case .targets: (.GET, "/api/fleet/targets", .read)
        case .config: (.GET, "/api/config", .read)
        case .connect: (.GET, "/connect", .shards)
        case .beat: (.POST, "/beat", .shards)
        case .disconnect: (.GET, "/disconnect", .shards)
        case .handover: (.POST, "/handover", .shards)
        case .identify: (.POST, "/identify", .shards)
        case .place: (.POST, "/place", .shards)
        case .calls: (.GET, "/calls", .shards)
        case .call: (.POST, "/call", .shards)
        case .totals: (.GET, "/totals", .shards)
        case .shardStatus: (.GET, "/status", .shards)
        case .status: (.GET, "/v1/status", .read)
        case .members: (.GET, "/v1/members", .read)
        case .fleets: (.GET, "/v1/fleets", .read)
        case .overview: (.GET, "/v1/overview", .read)
        case .fleet: (.GET, "/v1/fleet", .read)
        case .oneCluster: (.GET, "/v1/cluster", .read)
        case .shards: (.GET, "/v1/shards", .read)
        case .guild: (.GET, "/v1/guild", .read)
        case .failure: (.GET, "/v1/failure", .operate)
        case .logs: (.POST, "/v1/logs", .operate)
        case .scale: (.GET, "/v1/scale", .read)
        case .events: (.GET, "/v1/events", .read)
        case .leave: (.POST, "/v1/leave", .operate)
        case .drain: (.POST, "/v1/drain", .operate)
        case .forget: (.POST, "/v1/members/{name}/forget", .operate)
        case .forgetCluster: (.POST, "/v1/clusters/{identity}/forget", .operate)
        case .resize: (.POST, "/v1/shards/{application}/resize", .operate)
        case .rotateKey: (.POST, "/v1/rotate-key", .host)
        case .admit: (.POST, "/v1/admit", .host)
        case .testWebhooks: (.POST, "/v1/webhooks/test", .operate)
        case .history: (.GET, "/v1/history", .read)
        case .availability: (.GET, "/v1/availability", .read)
        case .restart: (.POST, "/v1/shards/{application}/restart", .host)
        case .rebalance: (.POST, "/v1/shards/{application}/rebalance", .host)
        case .stop: (.POST, "/v1/shards/{application}/stop", .host)
        case .resume: (.POST, "/v1/shards/{application}/resume", .host)
        case .stopState: (.GET, "/v1/shards/{application}/stopped", .read)
        case .evacuate: (.POST, "/v1/evacuate", .host)
        case .undrain: (.POST, "/v1/undrain", .host)
        case .action: (.GET, "/v1/action", .read)
        case .cancelAction: (.POST, "/v1/action/cancel", .host)
        case .checkAction: (.GET, "/v1/action/check", .read)
        case .metrics: (.GET, "/metrics", .read)
        case .health: (.GET, "/healthz", .open)
        case .ready: (.GET, "/readyz", .open)
        case .joined: (.GET, "/readyz/joined", .open)
        case .page: (.GET, "/", .read)
        case .asset: (.GET, "/assets/{name}", .open)
        }
    }

    var method: HTTPMethod { entry.method }
    /// The pattern of the path, for `/metrics`.
    var label: String { entry.pattern }
    var permission: Permission { entry.permission }

    private static let withName = allCases.filter { $0 != .asset && $0.label.contains("{") }
    private static let byPath = Dictionary(
        uniqueKeysWithValues: allCases.filter { !$0.label.contains("{") }.map { ($0.label[...], $0) })

    /// - Returns: nil for an unknown path.
    init?(path: Substring) {
        if let route = Self.byPath[path] ?? Self.withName.first(where: { $0.name(in: path) != nil }) {
            self = route
        } else if PageAssets.files[path] != nil {
            self = .asset
        } else {
            return nil
        }
    }

    /// HEAD works where GET does, except on routes that change something: a HEAD to `/connect` would take a shard without
    /// saying which.
    private var hasHead: Bool { method == .GET && self != .connect && self != .disconnect && self != .calls }

    func allows(_ method: HTTPMethod) -> Bool {
        method == self.method || (method == .HEAD && hasHead)
    }

    /// The value of the header `Allow` in a 405.
    var allowed: String { hasHead ? "GET, HEAD" : method.rawValue }

    /// The segment of the path that stands for the braces in the pattern, decoded.
    func name(in path: Substring) -> String? {
        let path = path.utf8
        let prefix = label.utf8.prefix { $0 != UInt8(ascii: "{") }
        let suffix = label.utf8.drop { $0 != UInt8(ascii: "}") }.dropFirst()
        guard path.count > prefix.count + suffix.count, path.starts(with: prefix),
            path.suffix(suffix.count).elementsEqual(suffix)
        else { return nil }
        let name = path.dropFirst(prefix.count).dropLast(suffix.count)
        guard !name.contains(UInt8(ascii: "/")) else { return nil }
        return PercentEncoding.decode(name)
    }
}

extension Responder {
    func answer(_ call: Call, body: ByteBuffer, on loop: any EventLoop) -> Answering {
        switch call.route {
        case .beat: beat(call, body, loop)
        case .connect: connect(call, loop)
        case .disconnect: disconnect(call, loop)
        case .handover: handOver(call, body, loop)
        case .identify: identify(call, body, loop)
        case .place: place(call, body, loop)
        case .calls, .call, .totals: calls(call, body, loop)
        case .shardStatus: looking(call, loop) { shardStatus(call, loop) }
        case .heartbeat: heartbeat(call, body, loop)
        case .register: register(call, body, loop)
        case .view: looking(call, loop) { tagged(.view, call, loop) }
        case .fleets: looking(call, loop) { tagged(.fleets, call, loop) }
        case .members: members(call, loop)
        case .targets: tagged(.targets, call, loop)
        case .overview: overview(call, loop)
        case .fleet: fleet(call, loop)
        case .shards: looking(call, loop) { shards(call, loop) }
        case .guild: looking(call, loop) { .now(guild(call)) }
        case .failure: failure(call, loop)
        case .logs: logs(call, body, loop)
        case .scale: looking(call, loop) { .now(scale(call)) }
        case .oneCluster: oneCluster(call, loop)
        case .events: events(call)
        case .cluster: cluster(call, loop)
        case .config: .now(config(call))
        case .status: .now(status(call))
        case .metrics: .now(metrics())
        case .leave: leave(call, loop)
        case .drain: drain(call, loop)
        case .forget: forget(call, loop)
        case .forgetCluster: forgetCluster(call, loop)
        case .resize: resize(call, loop)
        case .rotateKey: rotateKey(call, loop)
        case .admit: admit(call, loop)
        case .testWebhooks: testWebhooks(loop)
        case .history, .availability: history(call, loop)
        case .restart: start(.restart, of: call.name, call, loop)
        case .rebalance: start(.rebalance, of: call.name, call, loop)
        case .evacuate: start(.evacuation, call, loop)
        case .checkAction: checkAction(call, loop)
        case .stop, .resume, .stopState: stop(call, loop)
        case .undrain: undrain(call, loop)
        case .action, .cancelAction: action(call, loop)
        case .joined: .now(readiness())
        case .health: .now(health("ok"))
        case .ready: .now(ready())
        case .page: .now(page.shell(call, gate, isSecure: configuration.certificate != nil))
        case .asset: .now(page.asset(call))
        }
    }
}
