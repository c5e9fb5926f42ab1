import FoundationEssentials
import GossipCore
import NIOHTTP1
import ShardRunner

/// The answer to `POST /place`.
struct PlaceAnswer: Decodable, Sendable {
    var fleet: String
    var nodes: Int
    var heartbeatInterval: Double
    var shards: Int?
}

/// What `exec` tells the view of one place, and when. It does no input or output.
struct PlaceReport {
    private struct Run {
        var grants: [ShardGrant]
        var startedAt: Instant
        var figures: ProgramFigures?
        /// How many commands took at most each of `bounds`.
        var durations = [Double](repeating: 0, count: bounds.count)
        var usage: (at: Instant, now: ProcessTable.Usage, share: Double)?
    }

    private struct Body: Encodable {
        var identity: String
        var snapshot: BotSnapshot
    }

    private static let bounds = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, .infinity]
    private static let periodMax = Instant.Span.seconds(15)
    /// After a change, or a report without an answer.
    private static let periodMin = Instant.Span.seconds(2)
    /// Argus in a program without an adapter has registered by then.
    private static let argusHeadStart = Instant.Span.seconds(10)

    private let name: String
    /// That of the first node that answers, unless it is given. So another node's region does not renumber the place.
    private(set) var fleet: String?
    /// Whether Argus in the program would report under the same name.
    private let isNameShared: Bool
    private let asksWhileFree: Bool
    private var run: Run?
    private var starts = 0
    /// Whether it has reported a program.
    private(set) var isListed = false
    private var sent: (at: Instant, state: [Int])?
    private var isAsking = false
    private var period = periodMin

    init(name: String, fleet: String?, isNameShared: Bool, asksWhileFree: Bool) {
        (self.name, self.fleet) = (name, fleet)
        (self.isNameShared, self.asksWhileFree) = (isNameShared, asksWhileFree)
    }

    var hasFigures: Bool { run?.figures != nil }

    mutating func onStart(on grants: [ShardGrant], at now: Instant) {
        (run, starts) = (Run(grants: grants, startedAt: now), starts + 1)
    }

    mutating func onExit() { run = nil }

    mutating func take(_ figures: ProgramFigures) {
        for seconds in figures.durations ?? [] {
            for index in Self.bounds.indices where seconds <= Self.bounds[index] {
                run?.durations[index] += 1
            }
        }
        run?.figures = figures
    }

    mutating func measure(_ usage: ProcessTable.Usage, at now: Instant) {
        guard let former = run else { return }
        let span = (now - (former.usage?.at ?? former.startedAt)).seconds
        let used = max(usage.processorSeconds - (former.usage?.now.processorSeconds ?? 0), 0)
        run?.usage = (now, usage, used / max(span, 1))
    }

    mutating func take(_ answer: PlaceAnswer?) {
        isAsking = false
        fleet = fleet ?? answer?.fleet
        period =
            answer.map { .seconds(min(max($0.heartbeatInterval, 1), Self.periodMax.seconds)) } ?? .seconds(5)
    }

    /// Further fields for the beat of a session, each after a comma.
    func beatFields(of session: String) -> String {
        guard let run, let grant = run.grants.first(where: { $0.session == session }) else { return "" }
        let shard = run.figures?.shards?.first { $0.id == grant.shard }
        let extra = run.usage.map { usage in
            let (megabytes, seconds) = (usage.now.residentBytes >> 20, Int(usage.now.processorSeconds))
            return
                #","extra":{"memory_mib":\#(megabytes),"cpu_percent":\#(Int(usage.share * 100)),"cpu_seconds":\#(seconds),"restarts":\#(starts - 1)}"#
        }
        return [
            shard?.guilds.map { #","guild_count":\#($0)"# }, shard?.latency.map { #","latency":\#($0)"# },
            extra,
        ]
        .compactMap(\.self).joined()
    }

    /// - Parameters:
    ///   - idle: the shards whose guilds another program counts.
    ///   - looks: whether the node has to find out the size of the pool.
    /// - Returns: a report, if one is due. Its answer goes to `take`.
    mutating func request(connected: [Int], idle: [Int], looks: Bool, at now: Instant) -> HTTPRequest? {
        var shown = run.flatMap { isShown($0, at: now) ? $0 : nil }
        shown?.grants.removeAll { idle.contains($0.shard) }
        guard !isAsking, shown != nil || isListed || asksWhileFree else { return nil }
        let state = shown == nil ? [] : [-starts, hasFigures ? -1 : -2] + connected
        if let sent, now - sent.at < (sent.state == state && !looks ? period : min(period, Self.periodMin)) {
            return nil
        }
        (sent, isAsking, isListed) = ((now, state), true, isListed || shown != nil)
        let query = [fleet.map { "fleet=" + PercentEncoding.segment($0) }, looks ? "look=yes" : nil]
            .compactMap(\.self)
        let body = Body(identity: name, snapshot: Self.snapshot(of: shown, connected: connected, at: now))
        return HTTPRequest(
            method: .POST, path: "/place?" + query.joined(separator: "&"),
            body: (try? JSONEncoder().encode(body)).map { Array($0) } ?? [])
    }

    /// A program that may report itself under another name would be in the view twice.
    private func isShown(_ run: Run, at now: Instant) -> Bool {
        if let figures = run.figures, figures.hasArgus != true { return true }
        return isNameShared && now - run.startedAt >= Self.argusHeadStart
    }

    private static func snapshot(of run: Run?, connected: [Int], at now: Instant) -> BotSnapshot {
        var snapshot = BotSnapshot()
        // Only connected shards are listed. The pool reports the others, and knows whether they merely wait for a turn.
        snapshot.gauge(
            "discord_shard_up", [([:], 0)] + (run == nil ? [] : connected).map { (["shard": "\($0)"], 1) })
        guard let run else { return snapshot }
        snapshot.gauge("discord_uptime_seconds", [([:], max((now - run.startedAt).seconds.rounded(), 1))])
        guard let figures = run.figures else { return snapshot }
        let shards = run.grants.compactMap { grant in figures.shards?.first { $0.id == grant.shard } }
        snapshot.gauge(
            "discord_shard_latency_seconds",
            shards.filter { connected.contains($0.id) }.compactMap { shard in
                shard.latency.map { (["shard": "\(shard.id)"], $0) }
            })
        snapshot.gauge("discord_guilds", shards.compactMap(\.guilds).map { ([:], Double($0)) })
        if let users = figures.cachedUsers { snapshot.gauge("discord_cached_users", [([:], Double(users))]) }
        let counters = [
            ("interactions", figures.interactions), ("commands", figures.commands),
            ("command_errors", figures.commandErrors), ("ratelimits", figures.ratelimits),
        ]
        for case (let name, let count?) in counters {
            snapshot.counter("discord_\(name)", [([:], Double(count))])
        }
        snapshot.histogram(
            "discord_app_command_duration_seconds", labels: [:],
            buckets: zip(bounds, run.durations).map { ($0.isFinite ? "\($0)" : "+Inf", $1) })
        return snapshot
    }
}
