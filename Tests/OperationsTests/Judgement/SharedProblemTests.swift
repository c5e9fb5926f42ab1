import GossipCore
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import Operations
@testable import Simulation

@Suite("Every node gives the same answer")
struct SharedProblemTests {
    private func world(_ hosts: Int = 4, _ change: (inout Settings) -> Void = { _ in }) -> World {
        var settings = Settings()
        settings.applications = [ShardApplication(shards: 1, buckets: 1)]
        change(&settings)
        var world = World(hosts, settings: settings)
        watch(&world, seconds: 15)
        return world
    }

    /// Judges at every node once a second, as the agent does.
    private func watch(_ world: inout World, seconds: Int, each: (inout World) -> Void = { _ in }) {
        for _ in 0..<seconds {
            each(&world)
            world.run(for: .seconds(1))
            for host in world.hosts.indices { _ = world.assessment(host) }
        }
    }

    private func judgements(_ world: inout World) -> [Judgement] {
        world.hosts.indices.filter { world.hosts[$0].isUp }.compactMap { host in
            world.look(host)
            return world.assessment(host)?.judgement
        }
    }

    private func told(_ world: inout World) -> Set<[String]> {
        Set(judgements(&world).map { $0.problems.filter { $0.severity > .notice }.map(\.what.plain) })
    }

    @Test("A certificate is a problem at every node when it expires soon, and no longer when it is renewed")
    func certificate() throws {
        var world = world()
        let now = try #require(world.picture(0)).generatedAt.milliseconds
        for (hoursLeft, state) in [
            (1_000, nil), (100, "expires within 5 days"), (0, "has expired"), (2_000, nil),
        ] {
            let end = WallTime(milliseconds: now + UInt64(hoursLeft) * 3_600_000)
            world.input(.certificate(end.earlier(by: 90 * 86_400_000)..<end), to: 1)
            watch(&world, seconds: 3)
            #expect(told(&world) == [state.map { ["The certificate for HTTPS of node host-1 \($0)"] } ?? []])
        }
    }

    @Test("A failing webhook is a problem at every node, and its node does not count as one that alerts")
    func webhook() {
        var world = world(3) { $0.notifies = true }
        let failure = HostReport.WebhookFailure(setting: "--webhook", reason: "It answered with status 404")
        for host in 0..<2 { world.input(.webhookFailures([failure]), to: host) }
        watch(&world, seconds: 3)
        #expect(told(&world) == [["Nodes host-0 and host-1 cannot deliver alarms to --webhook"]])
        #expect(Set(judgements(&world).map(\.margin.alertingNodes)) == [["host-2"]])
        world.input(.webhookFailures([failure], hasOther: true), to: 0)
        watch(&world, seconds: 3)
        #expect(Set(judgements(&world).map(\.margin.alertingNodes)) == [["host-0", "host-2"]])
    }

    @Test("Soon after their start, only voters follow a pool that nobody looks at")
    func onlyVotersFollow() throws {
        let world = world(4)
        for host in world.hosts.indices {
            let picture = try #require(world.picture(host))
            let isVoter = picture.status.voting.voters.contains(picture.status.own.id)
            #expect(picture.findings.pools.values.allSatisfy { ($0 == .absent) != isVoter })
        }
    }

    @Test("A voter that runs and cannot write is no majority")
    func onlyVoterWithoutDisk() throws {
        var world = world(1)
        world.input(.diskError("disk full"), to: 0)
        watch(&world, seconds: 3)
        let judgement = try #require(judgements(&world).first)
        #expect(!judgement.isHealthy && judgement.margin.votingCount == 0)
        #expect(judgement.problems.contains { $0.what.plain.hasSuffix(": 0 of 1 voter can vote") })
    }

    @Test("Losing the last node with a webhook is a problem")
    func lastAlertingNode() {
        var world = world(3)
        let former = world.options.settings
        world.crash(2)
        world.options.settings.notifies = true
        world.start(2)
        world.options.settings = former
        watch(&world, seconds: 15)
        #expect(told(&world) == [[]])
        world.perform(.leave(2))
        watch(&world, seconds: 17)
        #expect(told(&world) == [["Voter host-2 does not vote", "No node sends alerts any more"]])
    }

    @Test("Losing the last spare is a problem for an hour; never having had one is none", .slow)
    func spares() throws {
        var world = world(1)
        let id = world.options.settings.applications[0].id
        guard case .connected(let session, _, _, _, _, _, _)? = world.answer(0, .connect(id, instance: nil))
        else {
            throw CancellationError()
        }
        func run(seconds: Int, hasSpare: Bool) {
            watch(&world, seconds: seconds) { world in
                world.ask(0, .beat(id, session, SessionReport(.connected)))
                if hasSpare { world.ask(0, .connect(id, instance: "spare")) }
            }
        }
        run(seconds: 70, hasSpare: false)
        #expect(told(&world) == [[]])
        run(seconds: 70, hasSpare: true)
        #expect(judgements(&world)[0].margin.summary[1].plain.hasPrefix("1 spare waits at host-0, and 99"))
        run(seconds: 15, hasSpare: false)
        #expect(told(&world) == [["The last spare is gone"]])
        run(seconds: 3_600, hasSpare: false)
        #expect(told(&world) == [[]])
    }

    @Test("A node that restarts learns from the voters since when another one is dead", .slow)
    func restartedReader() throws {
        var world = world(5)
        let crashedAt = try #require(world.picture(0)).generatedAt
        world.crash(4)
        watch(&world, seconds: 120)
        world.crash(3)
        world.start(3)
        watch(&world, seconds: 12)
        for judgement in judgements(&world) {
            let since = try #require(judgement.problems.first { $0.kind == .nodeDead }?.since)
            #expect((1..<15_000).contains(since.age(of: crashedAt)))
        }
    }

    @Test("A host whose only seed is itself is not alone by mistake")
    func onlySeed() {
        var world = World(options: Options(seed: 1, hosts: 1))
        world.hosts[0].seeds = [0]
        world.start(0)
        world.command(.seeds([world.hosts[0].address], isFirstSeed: true), at: 0)
        watch(&world, seconds: 30)
        #expect(told(&world) == [[]])
    }

    @Test("Ages survive the trip to a node whose clock began later, and the longest answer fits a message")
    func testimony() throws {
        var testimony = Testimony()
        for key in 0..<UInt64(100) {
            testimony.onsets[key] = Onset(
                start: .seconds(Int(key)), isWitnessed: true, node: NodeID(high: 1, low: key))
        }
        testimony.isComplete = true
        let bytes = testimony.encoded(at: .zero + .seconds(400 * 86_400))
        let heard = try #require(Testimony(decoding: bytes, at: .zero + .seconds(5)))
        #expect(bytes.count <= Limits.messageBytesMax && !heard.isComplete)
        #expect(heard.onsets[0]?.age(at: .zero + .seconds(5)) == .seconds(400 * 86_400))
    }

    @Test("The longest notice with a report on its host fits an entry")
    func longestNotice() throws {
        var notice = NodeNotice(bootTag: 1, version: nil, keys: [KeyHint(rawValue: 1)])
        let text = String(repeating: "x", count: 500)
        notice.level = .current
        notice.applications = (1...16).map {
            NodeNotice.Application(
                id: ApplicationID(number: $0), shards: 2_000, buckets: 16, growsTo: 2_000, identifies: 2_000)
        }
        notice.prometheus = PrometheusStatus()
        notice.prometheus?.failure = text
        notice.host.diskError = text
        notice.host.webhookFailures = Array(
            repeating: HostReport.WebhookFailure(setting: text, reason: text), count: 2)
        #expect(notice.encoded().count <= Limits.entryPayloadBytesMax)
        let host = try #require(NodeNotice(decoding: notice.encoded())).host
        #expect(host.diskError != nil && host.webhookFailures.count == 2)
    }
}
