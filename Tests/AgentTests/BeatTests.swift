import GossipRuntime
import Membership
import NIOCore
import TestTraits
import Testing
import ViewerHTTP

@testable import AgentSettings
@testable import member_agent

@Suite("Heartbeats that are answered at once", .realTime, .serialized)
struct BeatTests {
    private func beat(_ identity: String, guilds: Double? = nil, lease: String? = nil) -> HeartbeatBody {
        var digest: SnapshotDigest?
        if let guilds {
            digest = SnapshotDigest()
            digest?.guilds = guilds
        }
        return HeartbeatBody(identity: identity, lease: lease, digest: digest)
    }

    private func withAgent(
        _ more: [String: String] = [:],
        _ body: (Agent, AgentNodeService, any EventLoop) async throws -> Void
    ) async throws {
        let directory = try TemporaryDirectory()
        try await TestAgent.run(TestAgent.settings(directory, more: more), body)
    }

    private func registration(_ identity: String, lease: String? = nil) -> Registration {
        Registration(identity: identity, fleet: "asia", version: "1", scrapeTarget: "", lease: lease)
    }

    @Test(
        "Only heartbeats of known clusters are answered at once, and they count",
        .timeLimit(.minutes(3)))
    func known() async throws {
        try await withAgent { _, service, _ in
            #expect(!service.takeHeartbeat(beat("bot")))
            #expect(await service.heartbeat(beat("bot")) == .unknownIdentity)
            #expect(!service.takeHeartbeat(beat("bot")), "a refused beat makes nobody known")
            _ = await service.register(registration("bot"))
            #expect(await service.heartbeat(beat("bot")) == .accepted)
            #expect(service.takeHeartbeat(beat("bot", guilds: 7)))
            while service.picture.fleets.first?.clusters.first?.metrics?.guilds != 7 {
                try await Task.sleep(for: .milliseconds(5))
            }
            #expect(!service.takeHeartbeat(beat("other")))
        }
    }

    @Test("Identities are compared by their bytes: NFC and NFD are two clusters", .timeLimit(.minutes(3)))
    func spelling() async throws {
        try await withAgent { _, service, _ in
            _ = await service.register(registration("caf\u{E9}"))
            #expect(await service.heartbeat(beat("caf\u{E9}")) == .accepted)
            #expect(service.takeHeartbeat(beat("caf\u{E9}")))
            #expect(!service.takeHeartbeat(beat("cafe\u{301}")))
        }
    }

    @Test("If leases are required, every heartbeat waits for the check of its lease", .timeLimit(.minutes(3)))
    func leases() async throws {
        try await withAgent(["ROLLCALL_REQUIRE_LEASE": "true"]) { _, service, _ in
            guard case .numbered(_, let lease) = await service.register(registration("bot")) else {
                Issue.record("a node alone gives numbers at once")
                return
            }
            #expect(await service.heartbeat(beat("bot", lease: lease)) == .accepted)
            #expect(!service.takeHeartbeat(beat("bot", lease: lease)))
            #expect(await service.heartbeat(beat("bot", lease: "stolen")) == .leasedToAnother)
        }
    }

    @Test("If the roster refuses a heartbeat, the cluster is no longer known", .timeLimit(.minutes(3)))
    func refused() async throws {
        try await withAgent { agent, service, _ in
            // As if the roster had dropped the cluster.
            let identity = try #require(ClusterIdentity("gone"))
            agent.gossip.known.insert(identity)
            #expect(service.takeHeartbeat(beat("gone")))
            while agent.gossip.known.contains(identity) { try await Task.sleep(for: .milliseconds(1)) }
            #expect(!service.takeHeartbeat(beat("gone")))
            #expect(await service.heartbeat(beat("gone")) == .unknownIdentity)
        }
    }

    @Test(
        "If the loop is behind, no more heartbeats are answered at once, and none is lost",
        .timeLimit(.minutes(3)))
    func behind() async throws {
        // A short interval, so that the newest report does not wait long for its turn.
        try await withAgent(["ROLLCALL_HEARTBEAT_INTERVAL": "0.2"]) { _, service, loop in
            _ = await service.register(registration("bot"))
            #expect(await service.heartbeat(beat("bot")) == .accepted)
            // This blocks the loop of the roster.
            let taken = try await loop.submit {
                var taken = 0
                while service.takeHeartbeat(beat("bot", guilds: Double(taken + 1))) { taken += 1 }
                return taken
            }.get()
            #expect(taken > 1_000)
            #expect(taken <= AgentNodeService.heartbeatsWaitingMax + 1)
            while service.picture.fleets.first?.clusters.first?.metrics?.guilds != Double(taken) {
                try await Task.sleep(for: .milliseconds(5))
            }
            #expect(service.takeHeartbeat(beat("bot")))
        }
    }

    @Test("Requests that are open when the node leaves end without an answer", .timeLimit(.minutes(3)))
    func stopping() async throws {
        // Its seed does not exist, so it has no voters and gives no number.
        let key = String(decoding: GroupKeyText.make(), as: UTF8.self)
        try await withAgent(["ROLLCALL_JOIN": "127.0.0.1:1", "ROLLCALL_GROUP_KEY": key]) {
            agent, service, _ in
            async let answer = service.register(registration("bot"))
            while service.picture.fleets.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
            agent.gossip.node.leave()
            try await agent.gossip.node.waitForEnd()
            let told = await answer
            #expect(told == nil)
            #expect(await service.register(registration("late")) == nil)
            #expect(!service.takeHeartbeat(beat("bot")))
            #expect(await service.heartbeat(beat("bot")) == nil)
            #expect(await service.ask(Answer.Forget.self) { .forget($0.id, name: "x") } == nil)
        }
    }
}
