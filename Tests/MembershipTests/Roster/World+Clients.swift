import GossipCore
import Sharding
import Testing

@testable import Membership
@testable import Simulation

/// The tests play the clients of the hosts.
extension World {
    /// Running hosts that have their voters. A violated invariant fails the test.
    init(_ hosts: Int, seed: UInt64 = 1, settings: Settings = Settings()) {
        var options = Options(seed: seed, hosts: hosts)
        options.settings = settings
        options.expects = hosts
        options.keepsChanges = true
        options.report = { Issue.record("\($0)") }
        self.init(options: options)
        startAll()
        let voters = min(5, (hosts - 1) / 2 * 2 + 1)
        let isSettled = run(atMost: .seconds(30)) { world in
            world.isConverged
                && world.hosts.allSatisfy { $0.voting.voters.count == voters && $0.voting.hasMajority }
        }
        #expect(isSettled)
    }

    @discardableResult
    mutating func register(
        _ host: Int, _ identity: String, fleet: String = "asia", version: String = "0.4.2",
        lease: String? = nil
    ) -> RequestID {
        let registration = Registration(
            identity: identity, fleet: fleet, version: version, scrapeTarget: "host:1", lease: lease)
        let secret = leaseSecret()
        return request(at: host) { .register($0, registration, secret: secret) }
    }

    @discardableResult
    mutating func beat(
        _ host: Int, _ identity: String, lease: String? = nil, guilds: Double? = nil, shards: Int = 1,
        shardsUp: Int = 0
    ) -> Answer? {
        let digest = guilds.map { guilds in
            var digest = SnapshotDigest()
            (digest.guilds, digest.shardsUp) = (guilds, Double(shardsUp))
            digest.shards = (0..<shards).map {
                DiscordShard(id: String($0), isUp: true, latencySeconds: 0.05)
            }
            return digest
        }
        let heartbeat = HeartbeatBody(identity: identity, lease: lease, digest: digest)
        return answers[request(at: host) { .heartbeat($0, heartbeat) }]
    }

    /// Somebody looks at metrics there, and waits for them.
    @discardableResult
    mutating func look(_ host: Int, at subject: HistorySubject? = nil) -> Answer? {
        answer(request(at: host) { .look($0, subject) }, atMost: .seconds(2))
    }

    mutating func forget(_ host: Int, _ name: String) -> Answer? {
        answers[request(at: host) { .forget($0, name: name) }]
    }

    @discardableResult
    mutating func ask(_ host: Int, _ request: ShardRequest) -> RequestID {
        let bytes = (0..<SessionID.randomByteCount).map { _ in UInt8(truncatingIfNeeded: random.next()) }
        let fresh = SessionID(hosts[host].clock.wall(at: time), random: bytes)
        return self.request(at: host) { .shard($0, request, fresh: fresh) }
    }

    mutating func answer(
        _ host: Int, _ request: ShardRequest, atMost limit: Instant.Span = .seconds(4)
    ) -> ShardAnswer? {
        if case .shard(let answer)? = answer(ask(host, request), atMost: limit) { answer } else { nil }
    }

    private mutating func answer(_ id: RequestID, atMost limit: Instant.Span) -> Answer? {
        _ = run(atMost: limit) { $0.answers[id] != nil }
        return answers[id]
    }

    func number(_ id: RequestID) -> UInt32? {
        if case .register(.numbered(let number, _))? = answers[id] { number.value } else { nil }
    }

    func lease(_ id: RequestID) -> String? {
        switch answers[id] {
        case .register(.numbered(_, let lease)), .register(.pending(let lease)): lease
        default: nil
        }
    }

    func cluster(_ host: Int, _ identity: String) -> FleetPicture.Cluster? {
        picture(host)?.fleets.flatMap(\.clusters).first { $0.identity.utf8.elementsEqual(identity.utf8) }
    }

    /// The host that coordinates a pool now.
    func coordinator(of application: ApplicationID) -> Int? {
        hosts.firstIndex { host in
            host.process?.roster.shards.isCoordinator(of: application, at: host.clock.monotonic(at: time))
                == true
        }
    }
}

extension SessionReport {
    init(_ gateway: GatewayState?, guilds: UInt64? = nil) {
        self.init()
        (self.gateway, self.guilds) = (gateway, guilds)
    }
}
