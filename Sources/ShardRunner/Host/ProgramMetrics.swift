import FoundationEssentials
import GossipCore
import Membership
import Sharding

/// The figures of one run of a program, for its beats and for the view.
struct ProgramMetrics: Sendable {
    private struct Body: Encodable {
        var identity: String
        var snapshot: BotSnapshot
    }

    private static let bounds = [0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, .infinity]

    let startedAt: Instant
    private(set) var figures: ProgramFigures?
    private(set) var gauge = ClusterGauge()
    var commands = CommandGauge()
    private let grants: [ShardGrant]
    private let restarts: Int
    /// How many commands took at most each of `bounds`.
    private var durations = [Double](repeating: 0, count: bounds.count)
    private var measured: (at: Instant, processorSeconds: Double)
    private var extra: [UInt8] = []

    init(on grants: [ShardGrant], restarts: Int, at now: Instant) {
        (self.grants, self.restarts, startedAt, measured) = (grants, restarts, now, (now, 0))
    }

    mutating func take(_ figures: ProgramFigures, at now: Instant) {
        gauge.take(figures, at: now)
        for seconds in figures.durations ?? [] {
            for index in Self.bounds.indices where seconds <= Self.bounds[index] { durations[index] += 1 }
        }
        self.figures = figures
    }

    mutating func measure(_ usage: ProcessTable.Usage, _ stage: ClusterGauge.Stage, at now: Instant) {
        let share =
            max(usage.processorSeconds - measured.processorSeconds, 0) / max((now - measured.at).seconds, 1)
        measured = (now, usage.processorSeconds)
        gauge.measure(bytes: usage.residentBytes, share: share, stage, at: now)
        // A program that is still loading would look small.
        guard now - startedAt > .seconds(3) else { return }
        extra = JSONWriter.document { [restarts] json in
            json.field("memory_mib", usage.residentBytes >> 20)
            json.field("cpu_percent", Int(share * 100))
            json.field("cpu_seconds", Int(usage.processorSeconds))
            json.field("restarts", restarts)
        }
    }

    func fill(_ report: inout SessionReport, of session: String) {
        guard let number = SessionID(session)?.shard, grants.contains(where: { $0.shard == number }) else {
            return
        }
        let shard = figures?.shards?.first { $0.id == number }
        (report.guilds, report.latency) = (
            shard?.guilds.map { UInt64($0) }, shard?.latency.map { UInt64(($0 * 1e6).rounded()) }
        )
        (report.extra, report.loopDelay) = (extra, gauge.delay.value.map { UInt64($0 * 1e6) })
    }

    /// The body of an Argus heartbeat.
    /// - Parameter run: nil while no program runs.
    static func heartbeat(as identity: String, _ run: ProgramMetrics?, _ runner: Runner, at now: Instant)
        -> [UInt8]
    {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let body = Body(
            identity: identity,
            snapshot: snapshot(of: run, connected: runner.connected, idle: runner.idle, at: now))
        return (try? encoder.encode(body)).map { Array($0) } ?? []
    }

    /// - Parameter idle: the shards whose guilds another program counts.
    private static func snapshot(of run: ProgramMetrics?, connected: [Int], idle: [Int], at now: Instant)
        -> BotSnapshot
    {
        var snapshot = BotSnapshot()
        // Only connected shards are listed. The pool reports the others, and knows whether they merely wait for a turn.
        snapshot.gauge(
            "discord_shard_up", [([:], 0)] + (run == nil ? [] : connected).map { (["shard": "\($0)"], 1) })
        guard let run else { return snapshot }
        snapshot.gauge("discord_uptime_seconds", [([:], max((now - run.startedAt).seconds.rounded(), 1))])
        guard let figures = run.figures else { return snapshot }
        let shards = run.grants.compactMap { grant in
            figures.shards?.first { $0.id == grant.shard && !idle.contains($0.id) }
        }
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
