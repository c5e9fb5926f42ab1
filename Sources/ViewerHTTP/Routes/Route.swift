import NIOHTTP1

/// The routes of the HTTP server.
enum Route: Int, CaseIterable, Sendable {
    case register, heartbeat, view, cluster, targets, config
    case connect, beat, disconnect, handover, identify, place, calls, call, totals, shardStatus
    case status, members, fleets, overview, fleet, oneCluster, shards, scale, events
    case leave, drain, forget, forgetCluster, resize, rotateKey, admit, testWebhooks
    case history, availability, restart, rebalance, evacuate, undrain, action, cancelAction, checkAction
    case metrics, health, ready, joined
    case page, asset

    /// - Returns: nil for an unknown path.
    init?(path: Substring) {
        switch path {
        case "/beat": self = .beat
        case "/fleet/heartbeat": self = .heartbeat
        case "/fleet/register": self = .register
        case "/api/fleet/view": self = .view
        case "/api/fleet/cluster": self = .cluster
        case "/api/fleet/targets": self = .targets
        case "/api/config": self = .config
        case "/connect": self = .connect
        case "/disconnect": self = .disconnect
        case "/handover": self = .handover
        case "/identify": self = .identify
        case "/place": self = .place
        case "/calls": self = .calls
        case "/call": self = .call
        case "/totals": self = .totals
        case "/status": self = .shardStatus
        case "/v1/status": self = .status
        case "/v1/members": self = .members
        case "/v1/fleets": self = .fleets
        case "/v1/overview": self = .overview
        case "/v1/fleet": self = .fleet
        case "/v1/cluster": self = .oneCluster
        case "/v1/shards": self = .shards
        case "/v1/scale": self = .scale
        case "/v1/events": self = .events
        case "/v1/leave": self = .leave
        case "/v1/drain": self = .drain
        case "/v1/rotate-key": self = .rotateKey
        case "/v1/admit": self = .admit
        case "/v1/webhooks/test": self = .testWebhooks
        case "/v1/history": self = .history
        case "/v1/availability": self = .availability
        case "/v1/evacuate": self = .evacuate
        case "/v1/undrain": self = .undrain
        case "/v1/action": self = .action
        case "/v1/action/cancel": self = .cancelAction
        case "/v1/action/check": self = .checkAction
        case "/readyz/joined": self = .joined
        case "/metrics": self = .metrics
        case "/healthz": self = .health
        case "/readyz": self = .ready
        case "/": self = .page
        default:
            if PageAssets.files[path] != nil {
                self = .asset
                return
            }
            if Self.forgottenName(in: path) != nil {
                self = .forget
            } else if Self.forgottenCluster(in: path) != nil {
                self = .forgetCluster
            } else if Self.resizedName(in: path) != nil {
                self = .resize
            } else if Self.restartedName(in: path) != nil {
                self = .restart
            } else if Self.rebalancedName(in: path) != nil {
                self = .rebalance
            } else {
                return nil
            }
        }
    }

    /// The pattern of the path, for `/metrics`.
    var label: String {
        switch self {
        case .register: "/fleet/register"
        case .heartbeat: "/fleet/heartbeat"
        case .view: "/api/fleet/view"
        case .cluster: "/api/fleet/cluster"
        case .targets: "/api/fleet/targets"
        case .config: "/api/config"
        case .connect: "/connect"
        case .beat: "/beat"
        case .disconnect: "/disconnect"
        case .handover: "/handover"
        case .identify: "/identify"
        case .place: "/place"
        case .calls: "/calls"
        case .call: "/call"
        case .totals: "/totals"
        case .shardStatus: "/status"
        case .status: "/v1/status"
        case .members: "/v1/members"
        case .fleets: "/v1/fleets"
        case .overview: "/v1/overview"
        case .fleet: "/v1/fleet"
        case .oneCluster: "/v1/cluster"
        case .events: "/v1/events"
        case .shards: "/v1/shards"
        case .scale: "/v1/scale"
        case .leave: "/v1/leave"
        case .drain: "/v1/drain"
        case .forget: "/v1/members/{name}/forget"
        case .forgetCluster: "/v1/clusters/{identity}/forget"
        case .resize: "/v1/shards/{application}/resize"
        case .rotateKey: "/v1/rotate-key"
        case .admit: "/v1/admit"
        case .testWebhooks: "/v1/webhooks/test"
        case .history: "/v1/history"
        case .availability: "/v1/availability"
        case .evacuate: "/v1/evacuate"
        case .undrain: "/v1/undrain"
        case .action: "/v1/action"
        case .cancelAction: "/v1/action/cancel"
        case .checkAction: "/v1/action/check"
        case .joined: "/readyz/joined"
        case .restart: "/v1/shards/{application}/restart"
        case .rebalance: "/v1/shards/{application}/rebalance"
        case .metrics: "/metrics"
        case .health: "/healthz"
        case .ready: "/readyz"
        case .page: "/"
        case .asset: "/assets/{name}"
        }
    }

    /// GET or POST.
    var method: HTTPMethod {
        switch self {
        case .register, .heartbeat, .leave, .drain, .forget, .forgetCluster, .resize, .rotateKey, .admit,
            .beat, .handover, .identify, .place, .call, .restart, .rebalance, .evacuate, .undrain,
            .cancelAction,
            .testWebhooks:
            .POST
        default: .GET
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

    /// The name in `/v1/members/{name}/forget`, decoded.
    static func forgottenName(in path: Substring) -> String? {
        name(in: path.utf8, between: "/v1/members/".utf8, and: "/forget".utf8)
    }

    /// The identity in `/v1/clusters/{identity}/forget`, decoded.
    static func forgottenCluster(in path: Substring) -> String? {
        name(in: path.utf8, between: "/v1/clusters/".utf8, and: "/forget".utf8)
    }

    /// The application in `/v1/shards/{application}/resize`, decoded.
    static func resizedName(in path: Substring) -> String? {
        name(in: path.utf8, between: "/v1/shards/".utf8, and: "/resize".utf8)
    }

    static func restartedName(in path: Substring) -> String? {
        name(in: path.utf8, between: "/v1/shards/".utf8, and: "/restart".utf8)
    }

    static func rebalancedName(in path: Substring) -> String? {
        name(in: path.utf8, between: "/v1/shards/".utf8, and: "/rebalance".utf8)
    }

    private static func name(
        in path: Substring.UTF8View, between prefix: String.UTF8View, and suffix: String.UTF8View
    ) -> String? {
        guard path.count > prefix.count + suffix.count, path.starts(with: prefix),
            path.suffix(suffix.count).elementsEqual(suffix)
        else { return nil }
        let name = path.dropFirst(prefix.count).dropLast(suffix.count)
        guard !name.contains(UInt8(ascii: "/")) else { return nil }
        return PercentEncoding.decode(name)
    }
}
