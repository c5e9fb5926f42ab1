import Sharding
import Testing

@testable import GossipCore
@testable import Membership
@testable import Operations

/// One node that judges, alerts and records a bot of two clusters.
private struct StopStage {
    var picture = DeployStage(.done, generations: [2, 2]).picture
    private(set) var judgement = Judgement()
    private(set) var historian = Historian()
    private(set) var notices: [Notice] = []
    private(set) var changes: [String] = []
    /// Of all problems so far.
    private(set) var kinds: Set<Problem.Kind> = []
    private var (judge, watch, deprecated) = (Judge(), ProblemWatch(), DeprecatedChanges())
    private var stream: ChangeStream?

    init() {
        (picture.pools[0].source, picture.pools[0].idleSince) = (.own, DeployStage.start)
        run(seconds: 40)
    }

    var headline: String { judgement.headline.plain }
    var phases: Set<ClusterPhase> { Set(judgement.phases.values) }
    var shown: FleetPicture? { stream?.observation.picture }
    var events: [String] {
        historian.book.entries().map(\.record).filter {
            [.pool, .cluster].contains($0.kind) && $0.what != "up"
        }.map(\.what)
    }
    var outages: [PoolHistory.Outage] {
        PoolHistory("default", in: historian.book, at: picture.generatedAt).outages(
            withGapsOf: historian.book)
    }

    mutating func run(seconds: Int) {
        for _ in 0..<seconds / 2 {
            pass(seconds: 2)
            let assessment = judge.assess(picture)
            var stream = stream ?? ChangeStream(assessment)
            let batch = stream.batch(upTo: assessment)
            (self.stream, judgement) = (stream, assessment.judgement)
            kinds.formUnion(
                (judgement.problems + judgement.implied).filter { $0.severity > .notice }.map(\.kind))
            notices += watch.look(at: batch, now: picture.now)
            changes += deprecated.look(at: batch, now: picture.now).map(\.change).filter { $0 != "held" }
            _ = historian.look(at: batch, now: picture.now)
        }
    }

    private mutating func pass(seconds: Int) {
        picture.now = picture.now + .seconds(seconds)
        picture.generatedAt.shift(by: Int64(seconds) * 1_000)
        picture.version += 1
    }

    mutating func order(stop: Bool) {
        picture.pools[0].stop.count = picture.pools[0].stop.count.changed(toStopped: stop)
        picture.pools[0].stop.changedAt = picture.generatedAt
        picture.pools[0].stop.receipts = [DeployStage.home: StopReceipt(isComplete: true)]
        if stop { set(.free) }
    }

    mutating func set(_ state: ShardState, home: NodeID = DeployStage.home) {
        let (now, isUp) = (picture.generatedAt, state == .connected)
        picture.pools[0].holders = DeployStage(.done, generations: state == .free ? [] : [2, 2]).pool.holders
            .map {
                var holder = $0
                (holder.shardState, holder.since, holder.turnAt, holder.lastBeat) = (state, now, now, now)
                return holder
            }
        picture.fleets[0].clusters = picture.fleets[0].clusters.map {
            var block = $0.block
            block?.wasProven = true
            return FleetPicture.Cluster(
                identity: $0.identity, fleet: $0.fleet, number: $0.number, down: isUp ? nil : .disconnected,
                since: $0.isUp == isUp ? $0.since : now, lastSeen: now, home: home, version: "",
                scrapeTarget: "",
                metrics: nil, shards: [], history: [], block: block)
        }
    }

    mutating func reboot() {
        pass(seconds: 86_400)
        (judge, watch, deprecated, stream) = (Judge(), ProblemWatch(), DeprecatedChanges(), nil)
        historian = Historian(historian.book)
        (picture.status.startedAt, picture.pools[0].stop.changedAt) = (picture.generatedAt, nil)
        picture.status.own.bootTag += 1
    }

    /// The clusters ran there last.
    mutating func addDeadHost() {
        var node = picture.status.own
        (node.id, node.name, node.state) = (NodeID(high: 0, low: 2), "osaka", .dead)
        picture.members.append(
            Member(record: node, since: picture.now, sinceWall: picture.generatedAt, roundTrip: nil))
        set(.free, home: node.id)
    }
}

@Suite("A stopped bot")
struct StoppedBotTests {
    private static let stopped = "The bot is stopped. Start it again with member-agent resume"

    @Test(
        "A stop and a slow start after it raise no alarm, and are no outage", arguments: [false, true],
        [ShardState.free, .held])
    func quiet(reboots: Bool, first: ShardState) {
        var stage = StopStage()
        stage.order(stop: true)
        stage.run(seconds: 200)
        if reboots { stage.reboot() }
        stage.run(seconds: 2)
        #expect(
            stage.headline == Self.stopped && stage.judgement.bots == .unknown && stage.phases == [.stopped])
        stage.order(stop: false)
        stage.set(first)
        stage.run(seconds: 18)
        #expect(stage.phases == [.starting])
        stage.set(.starting)
        stage.run(seconds: 50)
        #expect(stage.headline == "The bot is starting: 0 of 2 shards run")
        stage.set(.connected)
        stage.run(seconds: 80)
        #expect(stage.judgement.bots == .up)
        #expect(stage.kinds == [])
        #expect(stage.changes == [])
        #expect(stage.notices.isEmpty && stage.outages.isEmpty)
        #expect(stage.events == ["bot stopped", "bot resumed"])
    }

    @Test("A resume that starts nothing is an outage, which leaves out the stop")
    func failedResume() throws {
        var stage = StopStage()
        stage.order(stop: true)
        stage.run(seconds: 100)
        stage.order(stop: false)
        let resumedAt = stage.picture.generatedAt
        stage.run(seconds: 50)
        #expect(stage.notices.map(\.problem.kind) == [.botDown] && stage.changes.contains("down"))
        #expect(try #require(stage.notices.first?.problem.since) >= resumedAt)
        #expect(stage.outages.map { $0.record.start >= resumedAt } == [true, true])
    }

    @Test("An open alarm gets its all-clear only when the bot runs again", arguments: [false, true])
    func openAlarm(isRepaired: Bool) {
        var stage = StopStage()
        stage.set(.free)
        stage.run(seconds: 40)
        stage.order(stop: true)
        stage.run(seconds: 200)
        #expect(stage.notices.map(\.secondsLasted) == [nil])
        stage.order(stop: false)
        if isRepaired { stage.set(.connected) }
        stage.run(seconds: 120)
        #expect(stage.notices.contains { $0.secondsLasted != nil } == isRepaired)
    }

    @Test("A dead host is named at once, is a warning after two minutes, and makes no outage of the resume")
    func deadHost() {
        var stage = StopStage()
        stage.order(stop: true)
        stage.addDeadHost()
        stage.run(seconds: 110)
        #expect(stage.headline.hasPrefix("The bot is stopped, but osaka has not confirmed that."))
        #expect(stage.kinds == [.nodeDead] && stage.phases == [.unknown])
        stage.run(seconds: 20)
        #expect(stage.judgement.problems.last?.what.plain == "osaka has not confirmed the stop")
        stage.order(stop: false)
        stage.run(seconds: 16)
        stage.set(.starting)
        stage.run(seconds: 40)
        #expect(stage.notices.allSatisfy { $0.problem.severity == .warning } && stage.phases == [.starting])
    }

    @Test("A stop shows without a majority")
    func noMajority() {
        var stage = StopStage()
        (stage.picture.status.hasMajority, stage.picture.status.pendingReason) = (false, .noMajority)
        stage.picture.findings.isAskedForShards = true
        stage.order(stop: true)
        stage.run(seconds: 20)
        #expect(stage.headline == Self.stopped && stage.shown?.pools[0].stop.isStopped == true)
        #expect(stage.judgement.problems.map(\.severity) == [.warning])
    }

    @Test("Another bot is judged as usual")
    func otherBot() {
        var stage = StopStage()
        var music = stage.picture.pools[0]
        (music.name, music.application) = ("music", ApplicationID(number: 7))
        stage.picture.pools.append(music)
        stage.order(stop: true)
        stage.run(seconds: 20)
        #expect(stage.headline == "The bot of music is up: all 2 shards run. " + Self.stopped)
        stage.picture.pools[1].holders = []
        stage.run(seconds: 30)
        #expect(stage.judgement.bots == .down && stage.notices.map(\.problem.subject) == ["music"])
    }
}
