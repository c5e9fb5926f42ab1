import GossipCore
import Operations
import Sharding
import TestTraits
import Testing

@testable import Membership
@testable import ShardRunner
@testable import Simulation

extension ProductWorld {
    fileprivate init(nodes: Int, shards: Int, each size: Int = 1, isNamed: Bool = false) {
        self.init(seed: 1, hosts: nodes, shards: shards, buckets: 16)
        hosted.execs = (0..<nodes).map { SimulatedExec(name: "host-\($0)", shards: size, isNamed: isNamed) }
        run(seconds: 20)
    }

    fileprivate mutating func start(_ hosts: Range<Int>, apart seconds: Double = 3) {
        for host in hosts {
            startExec(host)
            run(seconds: seconds)
        }
        rest()
    }

    fileprivate mutating func rest() {
        run(seconds: 3)
        run(seconds: 300) { $0.hosted.isCalm && $0.record?.formerShards == nil }
        run(seconds: 15)
        #expect(checker.violation == nil)
    }

    fileprivate var loads: [Int] { hosted.execs.map(\.programs.count) }

    fileprivate var rows: [FleetPicture.Cluster] { mesh.picture(0)?.fleets.flatMap(\.clusters) ?? [] }

    fileprivate mutating func crash(_ identity: String) {
        for (address, program) in hosted.programs where program.identity == identity {
            endProgram(address, code: 1)
        }
    }
}

@Suite("Hosts run clusters", .slow)
struct HostTests {
    @Test("Hosts that start within seconds share the pool evenly, in whole blocks", arguments: [1, 4])
    func spread(size: Int) {
        var world = ProductWorld(nodes: 3, shards: 9 * size, each: size)
        world.start(0..<3)
        #expect(world.loads == [3, 3, 3] && ViewChecker.checkRest(world, size: size) == nil)
    }

    @Test("The others share the clusters of a stopped host, and it gets its share when the pool doubles")
    func lossAndGrowth() {
        var world = ProductWorld(nodes: 3, shards: 12)
        world.start(0..<3)
        world.killExec(0)
        world.run(seconds: 3)
        #expect(world.loads == [0, 6, 6])
        world.start(0..<1)
        world.resize(to: 24, .stepwise)
        world.rest()
        #expect(world.loads == [8, 8, 8])
    }

    @Test(
        "A restart without standbys spreads the clusters of the first host, and a second one leaves them there"
    )
    func rollingRestart() throws {
        var world = ProductWorld(nodes: 3, shards: 6)
        world.start(0..<3, apart: 30)
        #expect(world.loads == [6, 0, 0])
        var options = Rollout.Options()
        options.allowsStandbys = false
        for _ in 0..<2 {
            let goal = Rollout.Goal.restart(application: ProductWorld.applicationName, shard: nil)
            let assessment = try #require(world.mesh.assessment(0))
            world.operations[0].begin(try Rollout(goal, options, assessment, at: world.mesh.monotonic(at: 0)))
            world.run(seconds: 300) { $0.operations[0].rollout?.state != .running }
            #expect(world.operations[0].rollout?.state == .done && world.loads == [2, 2, 2])
        }
    }

    @Test("Nodes without bots leave no shard free, and one host has room for the other")
    func nodesWithoutBots() {
        var world = ProductWorld(nodes: 7, shards: 12)
        world.start(0..<2)
        #expect(world.hosted.isCalm)
        world.killExec(1)
        world.run(seconds: 5)
        #expect(world.loads[0] == 12)
    }

    @Test("No host runs more than its limit", arguments: [HostShare.Limit.fixed(5), .automatic(cap: 5)])
    func limit(limit: HostShare.Limit) {
        var world = ProductWorld(nodes: 1, shards: 12)
        world.hosted.execs[0].settings.limit = limit
        world.startExec(0)
        world.run(seconds: 30)
        #expect(world.loads == [5])
    }

    @Test(
        "A crashed cluster comes back at once, and then after growing pauses that do not delay its neighbour")
    func crashes() {
        var world = ProductWorld(nodes: 1, shards: 2)
        world.start(0..<1)
        for pause in [0.0, 4, 8] {
            world.crash("simulated-shard-1")
            if pause == 8 { world.crash("simulated-shard-0") }
            world.run(seconds: max(pause - 1, 0))
            #expect(world.hosted.programs.map(\.program.numbers) == [[0]])
            world.run(seconds: pause == 0 ? 1 : 2)
            #expect(world.loads == [2])
            world.rest()
        }
    }

    @Test("A host gives up on a failing program only if no other cluster runs it", arguments: [1, 2])
    func givingUp(shards: Int) {
        var world = ProductWorld(nodes: 1, shards: shards)
        world.hosted.flaw = (0, GatedProgram.Code(life: 1_000), .max)
        world.startExec(0)
        world.run(seconds: 900)
        #expect((world.hosted.execs[0].host == nil) == (shards == 1))
        #expect(world.facts.counts["starts"] ?? 0 >= (shards == 1 ? 3 : 14))
    }

    @Test("A cluster regains its number when it returns from another region")
    func regions() {
        var world = ProductWorld(nodes: 3, shards: 2)
        var names: [[String]] = []
        for host in [0, 1, 0] {
            world.killExec(1 - host)
            world.start(host..<host + 1)
            names.append(world.rows.filter(\.isUp).map { "\($0.identity) \($0.name)" })
        }
        #expect(
            names[0].count == 2 && names[0] == names[2] && names[1].count { $0.contains("region-1 #") } == 2)
    }

    @Test("A resize adds and retires clusters, and the others keep their numbers")
    func resizing() {
        var world = ProductWorld(nodes: 1, shards: 6, each: 4)
        world.start(0..<1)
        for (shards, retired) in [(12, []), (6, [3]), (12, [])] as [(Int, [UInt32])] {
            world.resize(to: shards, .stepwise)
            world.rest()
            #expect(world.rows.map(\.identity) == ["0-3", "4-7", "8-11"].map { "simulated-shards-" + $0 })
            #expect(world.rows.filter(\.isRetired).compactMap(\.number?.value) == retired)
            #expect(world.rows.count(where: \.isUp) == 3 - retired.count)
        }
    }

    @Test("After a power cut, a host with a name does not wait for its former leases")
    func powerCut() {
        var world = ProductWorld(nodes: 1, shards: 4, each: 2, isNamed: true)
        world.start(0..<1)
        world.cutPower(of: 0)
        world.powerOn(0)
        world.run(seconds: 25)
        #expect(world.hosted.isCalm && world.checker.violation == nil)
    }

    @Test("A program that crashes while its node is away does not wait for its lease")
    func crashWithoutNode() {
        var world = ProductWorld(nodes: 1, shards: 1)
        world.start(0..<1)
        world.killNode(0)
        world.crash("simulated-shard-0")
        world.run(seconds: 5)
        world.startNode(0)
        world.run(seconds: 25)
        #expect(world.hosted.isCalm)
    }

    @Test("Hosts get through rare moments without harm", arguments: GapScene.allCases.indices)
    func gaps(seed: Int) { #expect(ProductStory.gaps.perform(seed: UInt64(seed)).violation == nil) }

    @Test(
        "Hosts restart, stop and deploy their programs as the manual says",
        arguments: CareScene.allCases.indices)
    func care(seed: Int) { #expect(ProductStory.care.perform(seed: UInt64(seed)).violation == nil) }

    @Test(
        "Several clusters move at once, within their bound and until the first failure",
        arguments: DeployScene.allCases.indices)
    func deploys(seed: Int) { #expect(ProductStory.deploys.perform(seed: UInt64(seed)).violation == nil) }

    @Test(
        "A rollout passes a working image, and stops at a broken one",
        arguments: RolloutScene.allCases.indices)
    func rollouts(seed: Int) { #expect(ProductStory.rollouts.perform(seed: UInt64(seed)).violation == nil) }

    @Test(
        "A host without a majority runs on, and gives way on proof",
        arguments: [0, 2, 3, 4, 5, 6, 7, 8, 9, 11, 12, 13, 15, 29])
    func alone(seed: UInt64) { #expect(ProductStory.alone.perform(seed: seed).violation == nil) }

    @Test("A successor whose adapter was removed is stopped")
    func removedAdapter() { #expect(ProductStory.alone.perform(seed: 10).violation == nil) }

    @Test("Hosts that boot apart share one identify bucket", arguments: [1522, 2375])
    func sharedBucket(seed: UInt64) { #expect(ProductStory.outages.perform(seed: seed).violation == nil) }

    @Test("A bot with both messages and commands gives way at its first lost race")
    func mixedAnswers() { #expect(ProductStory.outages.perform(seed: 718).violation == nil) }

    @Test("One incident is one story, twice in a row", arguments: IncidentScene.allCases.indices)
    func incidents(seed: Int) { #expect(ProductStory.incidents.perform(seed: UInt64(seed)).violation == nil) }

    @Test("Placement and scaling follow the load", arguments: LoadScene.allCases.indices)
    func load(seed: Int) { #expect(ProductStory.load.perform(seed: UInt64(seed)).violation == nil) }

    @Test("A repair costs no more than its fault", arguments: TwinPlan.repairs.indices)
    func repairs(seed: Int) { #expect(ProductStory.repairs.perform(seed: UInt64(seed)).violation == nil) }

    @Test("A lasting fault is repaired", arguments: RepairScene.allCases.indices)
    func lastingFaults(seed: Int) {
        #expect(ProductStory.lastingFaults.perform(seed: UInt64(seed)).violation == nil)
    }

    @Test("A start goes on when the only voter's disk fills up")
    func ownTurns() { #expect(ProductStory.twin.perform(seed: 760_368).violation == nil) }

    @Test("A host repeats the end of a program if its coordinator was cut off just then")
    func unwrittenEnd() { #expect(ProductStory.twin.perform(seed: 761_727).violation == nil) }

    @Test("A resumed deploy waits for the room of its former standby")
    func formerStandby() { #expect(ProductStory.clusters.perform(seed: 880_123).violation == nil) }

    @Test("An action outlasts a restart of its node", arguments: ResumeScene.allCases.indices)
    func resumes(seed: Int) { #expect(ProductStory.resumes.perform(seed: UInt64(seed)).violation == nil) }

    @Test("A pool grows by any step without a gap", arguments: GrowthScene.allCases.indices)
    func growth(seed: Int) { #expect(ProductStory.growth.perform(seed: UInt64(seed)).violation == nil) }

    @Test(
        "Holders do not wait long for a hung standby, and a busy one takes over", arguments: HangScene.seeds)
    func hangs(seed: Int) { #expect(ProductStory.hangs.perform(seed: UInt64(seed)).violation == nil) }

    @Test(
        "The old process takes over from a bad canary, also after a second fault",
        arguments: CanaryScene.seeds)
    func canaries(seed: Int) { #expect(ProductStory.canaries.perform(seed: UInt64(seed)).violation == nil) }

    @Test("A version that fails as many commands as the old one is deployed", arguments: [2])
    func goodDeploys(seed: UInt64) { #expect(ProductStory.goodDeploys.perform(seed: seed).violation == nil) }

    @Test(
        "A deploy ends with the last push, and only the new code stops it",
        arguments: GenerationScene.allCases.indices)
    func generations(seed: Int) {
        #expect(ProductStory.generations.perform(seed: UInt64(seed)).violation == nil)
    }

    @Test("No program runs from a confirmed stop until the resume", arguments: StopScene.allCases.indices)
    func stops(seed: Int) { #expect(ProductStory.stops.perform(seed: UInt64(seed)).violation == nil) }

    @Test("A switch loses and doubles nothing that Discord delivers late", arguments: DisorderScene.seeds)
    func disorder(seed: Int) { #expect(ProductStory.disorder.perform(seed: UInt64(seed)).violation == nil) }

    @Test("Each event has one handler, however late and mixed up the gates get it")
    func gates() {
        for seed in UInt64(1)...100 {
            #expect(ProductStory.gates.perform(seed: seed).violation == nil, "seed \(seed)")
        }
    }

    @Test("The largest beat of a switch fits a relayed message", arguments: [1, 2, 3, 16])
    func largestBeat(standbys: Int) {
        var report = SessionReport()
        (report.guilds, report.latency, report.extra, report.cluster) = (
            1 << 32, 1 << 50, Array(repeating: 32, count: 128), .max
        )
        (report.gateway, report.rest) = (.connected, RestDemand(limit: 1_000, demand: 1_000))
        let events = HandledEvents(
            shard: PoolSize.shardsMax, from: HandledEvents.timeMax,
            keys: Array(
                repeating: .max, count: HandledEvents.limit(ShardCounts(current: standbys, former: 1))),
            isPartial: true)
        report.progress = .saved(attempt: .max, Array(repeating: events, count: standbys))
        let message = ShardMessage.question(
            1 << 45, ProductWorld.application, .beat(SessionID(high: 1 << 50, low: 3), report))
        #expect(ShardMessage(encoded: message.encoded) == message)
        #expect(
            ShardMessage.relayed(NodeID(high: 1, low: 1), message.encoded).encoded.count
                <= Limits.messageBytesMax)
    }

    @Test("A crash loop beside a stopped node spends at most half of the day's identifies")
    func ownBudget() {
        var world = ProductWorld(nodes: 1, shards: 16, each: 16)
        world.start(0..<1)
        world.killNode(0)
        world.hosted.code = GatedProgram.Code(life: 3_000, exitCode: 0)
        world.crash("simulated-shards-0-15")
        world.run(seconds: 2_400)
        #expect((400...516).contains(world.checker.identifies.count) && world.checker.violation == nil)
    }

    @Test("A program that never reports is pointed out, and raises no alarm")
    func silentProgram() {
        var world = ProductWorld(nodes: 1, shards: 1)
        var lines: [String] = []
        (world.hosted.code.startSpan, world.sink) = (nil, { lines.append($0) })
        world.startExec(0)
        world.run(seconds: 40)
        #expect(lines.count { $0.contains("adapter") } == 1)
        let judgement = world.mesh.assessment(0)?.judgement
        #expect(
            judgement?.problems.contains { $0.kind == .unreported } == true && judgement?.isHealthy == true)
    }

    @Test("A program that has lost its adapter is stopped once, and is down until its cluster is forgotten")
    func lostAdapter() {
        var world = ProductWorld(nodes: 1, shards: 1)
        world.start(0..<1)
        world.hosted.code.startSpan = nil
        world.crash("simulated-shard-0")
        world.run(seconds: 420)
        // The third start is its standby.
        #expect(world.hosted.starts[0] == 4 && world.hosted.programs.count == 1)
        #expect(world.rows.map(\.down) == [.disconnected])
        #expect(world.mesh.assessment(0)?.judgement.isHealthy == false)
        world.mesh.request(at: 0) { .forgetCluster($0, identity: "simulated-shard-0") }
        world.run(seconds: 6)
        #expect(world.rows.filter(\.isUp).map(\.name) == ["region-0 #1"])
    }

    @Test("An idle host renews and reports all its clusters in one exchange")
    func oneExchange() {
        var world = ProductWorld(nodes: 1, shards: 32, each: 4)
        world.start(0..<1)
        var sizes: [[Int]] = []
        for _ in 0..<200 {
            world.stepExecs()
            for case .exchange(let exchange) in world.hosted.execs[0].requests.map(\.body)
            where exchange.calls.first?.request.isClaim != true {
                sizes.append([exchange.calls.count, exchange.message.clusters.count])
            }
        }
        #expect(sizes == Array(repeating: [32, 8], count: 4))
    }

    @Test(
        "A cluster is named after its shards",
        arguments: [
            ([3], 1, "shard-3"), ([4, 5, 6, 7], 4, "shards-4-7"), ([8, 9], 4, "shards-8-11"),
            ([1, 4, 5], 4, "shards-1_4-5"),
        ])
    func names(shards: [Int], size: Int, identity: String) {
        #expect(ShardBlock.identity(of: shards, size: size, count: 10, application: "default") == identity)
    }

    @Test("A large bot starts near Discord's limit, and its traffic stays small")
    func large() { #expect(ProductStory.large.perform(seed: 3).violation == nil) }

    @Test("A large bot starts near Discord's limit even if its programs outnumber the processors")
    func fewProcessors() { #expect(ProductStory.large.perform(seed: 5).violation == nil) }

    @Test("Programs that wait minutes for the processor are not taken for hung")
    func longLoading() {
        var world = ProductWorld(seed: 1, hosts: 1, shards: 48, buckets: 1)
        world.hosted.execs = [SimulatedExec(name: "host-0", shards: 1)]
        (world.hosted.execs[0].hasOneProcessor, world.hosted.code.startSpan) = (true, 4_900)
        world.run(seconds: 20)
        world.startExec(0)
        world.run(seconds: 48 * 6 + 15)
        #expect(world.hosted.programs.count { !$1.served.isEmpty } == 48)
        #expect(world.facts.counts["starts"] == 48 && world.checker.violation == nil)
    }

    @Test("A short cut causes no storm of datagrams, and leaves the coordinator in place")
    func cuts() { #expect(ProductStory.cuts.perform(seed: 2).violation == nil) }

    @Test("A large bot with long leases starts near Discord's limit, and its traffic stays small")
    func largeWithLongLeases() { #expect(ProductStory.large.perform(seed: 2).violation == nil) }

    @Test("Of 20 hosts, only the voters keep a pool's table, and a look at any shows the room of all")
    func manyHosts() {
        var world = ProductWorld(nodes: 20, shards: 2)
        world.start(0..<20, apart: 0)
        #expect(world.hosts.indices.count { world.mesh.picture($0)?.pools.first?.source != .stale } == 5)
        for host in world.hosts.indices { world.mesh.request(at: host) { .look($0, nil) } }
        world.run(seconds: 3)
        for host in world.hosts.indices {
            #expect(world.mesh.picture(host)?.pools.first?.health.sparePlaces.count == 20)
        }
    }

    @Test("A message of a host does not undo the one that has overtaken it")
    func overtakenMessage() {
        var world = ProductWorld(nodes: 1, shards: 1)
        func isUp(after state: HostedCluster.State, run: UInt64, serial: UInt64) -> Bool? {
            var message = HostMessage()
            message.clusters = [HostedCluster(identity: "shard-0", fleet: "asia", shards: [0], state: state)]
            (message.run, message.serial) = (run, serial)
            world.mesh.input(.host(ProductWorld.application, message), to: 0)
            world.run(seconds: 1)
            return world.mesh.picture(0)?.fleets.first?.clusters.first?.isUp
        }
        #expect(isUp(after: .up, run: 1, serial: 8) == true)
        #expect(isUp(after: .down, run: 1, serial: 7) == true)
        #expect(isUp(after: .down, run: 2, serial: 1) == false)
    }

    @Test("A damaged message of a host is refused or harmless")
    func damagedMessages() {
        var world = ProductWorld(nodes: 1, shards: 8, each: 4)
        var message = HostMessage()
        let session = SessionID(high: 1 << 50, low: 3)
        message.requests = [
            .claim(ClusterClaim(host: 1 << 40, size: 4, room: 2)), .beat(session, SessionReport()),
            .switchOver(session, from: 9),
        ]
        message.clusters = [
            HostedCluster(identity: "a", fleet: "b", shards: [3], state: .up, figures: Array("{}".utf8))
        ]
        var accepted = 0
        for _ in 0..<3_000 {
            var bytes = message.encoded
            for _ in 0..<2 { bytes[world.random.below(bytes.count)] = UInt8(world.random.below(256)) }
            guard let damaged = HostMessage(encoded: bytes),
                let picture = world.operations[0].assessment?.picture
            else { continue }
            accepted += 1
            let application = ProductWorld.application
            world.mesh.input(.host(application, damaged), to: 0)
            for case let request? in damaged.shardRequests(
                of: application, HostFacts(picture, application), offersShortLeases: true)
            {
                world.mesh.send(request, to: 0)
            }
        }
        world.start(0..<1)
        #expect((1..<3_000).contains(accepted) && world.hosted.isCalm)
    }
}
