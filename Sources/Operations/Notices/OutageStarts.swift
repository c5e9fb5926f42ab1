import GossipCore
import Membership

/// Remembers when the outage of each shard pool began.
///
/// One outage can be several problems in a row: after a host crash the shard belongs to "node dead" until its lease
/// expires, and to "bot down" from then on.
struct OutageStarts {
    private var outages: [String: (start: WallTime, seenAt: Instant)] = [:]

    /// A node is declared dead within this time, so an older beat says nothing about the time of the crash.
    private static let detectionMillisecondsMax: UInt64 = 60_000

    mutating func update(_ assessment: Assessment, now: Instant, wall: WallTime) {
        outages = outages.filter {
            !assessment.areBotsRunning && now - $0.value.seenAt < ProblemWatch.patience
        }
        for problem in assessment.judgement.problems where problem.severity == .down {
            for pool in Self.pools(in: [problem.what] + problem.consequences) {
                let start =
                    Self.onset(of: problem, in: assessment.picture.pools.first { $0.name == pool }) ?? wall
                outages[pool] = (min(start, outages[pool]?.start ?? start), now)
            }
        }
    }

    /// - Returns: nil unless the problem says that shards have no bot.
    func start(of problem: Problem) -> WallTime? {
        problem.kind == .botDown ? outages[problem.subject]?.start : nil
    }

    private static func onset(of problem: Problem, in pool: ShardPool?) -> WallTime? {
        guard problem.kind == .nodeDead, let since = problem.since,
            let lastBeat = pool?.holders.filter({ $0.homeName == problem.subject }).map(\.lastBeat).max(),
            lastBeat < since, since.milliseconds - lastBeat.milliseconds <= detectionMillisecondsMax
        else { return problem.since }
        return lastBeat
    }

    private static func pools(in phrases: [Phrase]) -> [String] {
        phrases.flatMap(\.parts).compactMap { part -> String? in
            if case .shards(let application, _) = part { application } else { nil }
        }
    }
}
