import GossipCore
import Membership
import Sharding
import Testing

@testable import Integrations
@testable import Operations
@testable import member_agent

@Suite("Finding what a webhook is told")
struct ProblemWatchTests {
    private static let start: UInt64 = 1_800_000_000_000

    private func problem(
        _ what: Phrase = "down", _ severity: Problem.Severity = .down, since seconds: Double? = nil
    ) -> Problem {
        Problem(
            .clusterDown, "asia", severity,
            since: seconds.map { WallTime(milliseconds: UInt64(Double(Self.start) + $0 * 1_000)) }, what,
            why: "",
            remedy: "")
    }

    private func picture(_ problems: [Problem], at second: Int, isSynchronised: Bool = true) -> Assessment {
        var picture = FleetPicture(
            version: 1, generatedAt: WallTime(milliseconds: Self.start), global: Metrics(), fleets: [],
            members: [],
            status: FleetPicture.Status(
                own: Sample.member(1), startedAt: WallTime(milliseconds: Self.start),
                isSynchronised: isSynchronised, hasMajority: true, entries: 0, fingerprint: 0,
                traffic: Traffic()))
        picture.generatedAt.milliseconds += UInt64(second) * 1_000
        picture.now = .zero + .seconds(second)
        var assessment = Assessment(picture)
        assessment.judgement.problems = problems
        assessment.judgement.bots = problems.contains { $0.severity == .down } ? .down : .up
        return assessment
    }

    /// What is told of problems that change at these seconds, with a look each second.
    private func told(
        _ changes: [Int: [Problem]], until end: Int, unknown: Range<Int> = 0..<0,
        restoring open: OpenAlarms = OpenAlarms(), step: (at: Int, milliseconds: Int64) = (0, 0)
    ) -> [String] {
        var watch = ProblemWatch(restoring: open)
        var stream = ChangeStream(picture([], at: 0))
        var problems: [Problem] = []
        var told: [String] = []
        for second in 0...end {
            problems = changes[second] ?? problems
            var current = picture(problems, at: second)
            if second >= step.at {
                current.picture.generatedAt = current.picture.generatedAt.shifted(by: step.milliseconds)
            }
            if unknown.contains(second) { current.judgement.bots = .unknown }
            for notice in watch.look(at: stream.batch(upTo: current), now: current.picture.now) {
                let end = notice.secondsLasted.map { " over after \(Int($0))" } ?? ""
                told.append("\(second): \(notice.problem.what.plain)\(end)")
            }
        }
        return told
    }

    @Test("A problem that lasts is told, and so is its end")
    func lasting() {
        #expect(
            told([40: [problem(since: 40)], 100: []], until: 200) == ["50: down", "110: down over after 60"])
    }

    @Test(
        "A step of the clock does not change how long it lasted",
        arguments: [10_800_000, -10_800_000] as [Int64])
    func clockStep(milliseconds: Int64) {
        let changes = [40: [problem(since: 40)], 80: [problem("more", since: 40)], 100: []]
        #expect(
            told(changes, until: 200, step: (70, milliseconds)) == [
                "50: down", "90: more", "110: more over after 60",
            ])
    }

    @Test("A restart of some seconds tells nothing, neither does a moment without the problem")
    func short() {
        #expect(told([40: [problem()], 49: []], until: 200) == [])
        #expect(told([40: [problem()], 60: [], 65: [problem()]], until: 200) == ["50: down"])
    }

    @Test("A node's death is told soon, also if its shards have other bots by then")
    func relieved() {
        let relieved = [40: [problem("dead")], 48: [problem("dead", .warning)], 70: []]
        #expect(told(relieved, until: 200) == ["50: dead", "80: dead over after 30"])
    }

    @Test("A problem that grows is told again")
    func growing() {
        let more = [40: [problem("one")], 60: [problem("two")], 80: [problem("one")], 100: []]
        #expect(told(more, until: 200) == ["50: one", "70: two", "90: one", "110: one over after 60"])
    }

    @Test("A problem with which all bots run is told after a minute, and not again when its text changes")
    func warnings() {
        let left = [40: [problem("40 left", .warning)], 70: [problem("39 left", .warning)]]
        #expect(told(left, until: 200) == ["100: 39 left"])
        #expect(told([40: [problem("info", .notice)]], until: 200) == [])
    }

    @Test("After a start, older problems are not told, but their end is")
    func start() {
        let old = told([2: [problem(since: -3_600)], 60: []], until: 200)
        #expect(old == ["70: down over after 3660"])
        #expect(told([2: [problem(since: 2)]], until: 200) == ["12: down"])
    }

    @Test("An outage that began with a node's death counts from that death")
    func hostCrash() {
        let pool = ShardPool(application: ApplicationID(name: "default"), name: "default")
        let dead = Problem(
            .nodeDead, "n2", .down, "dead", why: "", remedy: "",
            consequences: ["\(shards: "Shard 0", of: pool)"])
        let empty = Problem(.nodeDead, "n2", .warning, "still dead", why: "", remedy: "")
        let death = WallTime(milliseconds: Self.start + 40_000)
        let dark = Problem(
            .botDown, "default", .down, since: death, "\(shards: "no bot", of: pool)", why: "", remedy: "")
        let news = told([40: [dead], 99: [empty, dark], 110: [empty]], until: 300)
        #expect(news == ["50: dead", "109: no bot", "109: still dead", "120: no bot over after 70"])
    }

    @Test("An all-clear waits for bots that start, and is repeated if they come up later still")
    func starting() {
        let outage = [40: [problem()], 100: []]
        #expect(told(outage, until: 300, unknown: 100..<130) == ["50: down", "130: down over after 60"])
        let slow = told(outage, until: 300, unknown: 100..<200)
        #expect(slow == ["50: down", "160: down over after 60", "210: down over after 60"])
    }

    @Test("After a restart, an alarm gets its all-clear, and is repeated only if it was not delivered")
    func restart() throws {
        let old = problem(since: -100)
        var open = OpenAlarms()
        open.onQueued([Sample.notice(old)])
        let queued = try OpenAlarms(decoding: open.encoded())
        #expect(told([2: [old]], until: 200, restoring: queued) == ["12: down"])
        open.onQueuesDrained()
        let delivered = try OpenAlarms(decoding: open.encoded())
        #expect(told([25: [old]], until: 200, restoring: delivered) == [])
        #expect(told([:], until: 200, restoring: delivered) == ["30: down over after 120"])
    }

    @Test("A node owes the all-clear of its own alarms, and of no others")
    func owing() {
        var open = OpenAlarms()
        var allClear = Sample.notice(1)
        allClear.secondsLasted = 5
        #expect(!open.owes(allClear))
        open.onQueued([Sample.notice(1)])
        open.onQueuesDrained()
        #expect(open.owes(allClear) && !open.owes(Sample.notice(1)))
        open.onQueued([allClear])
        open.onQueuesDrained()
        #expect(open.alarms.isEmpty)
    }

    @Test("Nothing is told before the node is synchronised")
    func unsynchronised() {
        var watch = ProblemWatch()
        var stream = ChangeStream(picture([], at: 0, isSynchronised: false))
        for second in 0..<30 {
            let seen = picture([problem()], at: second, isSynchronised: false)
            #expect(watch.look(at: stream.batch(upTo: seen), now: seen.picture.now).isEmpty)
        }
    }

    @Test(
        "A node that reaches no peer reports all the same, and tells the length of an outage that becomes a warning"
    )
    func alone() {
        var watch = ProblemWatch()
        var stream = ChangeStream(picture([], at: 0, isSynchronised: false))
        var notices: [Notice] = []
        for second in 0...130 {
            var seen = picture(
                [problem("dead", second < 100 ? .down : .warning, since: 20)], at: second,
                isSynchronised: false)
            seen.judgement.bots = second < 100 ? .down : .up
            notices += watch.look(at: stream.batch(upTo: seen), now: seen.picture.now)
        }
        #expect(
            notices.map { $0.problem.consequences.map(\.plain) } == [[], ["The outage was over after 80 s"]])
    }
}
