package import GossipCore
import Membership

/// Finds what is worth a message. A restart of some seconds is not, and each problem that was told has an end that
/// is told.
package struct ProblemWatch {
    private struct Known {
        var problem: Problem
        /// Whether bots were down because of it. Then it is told soon, also if others have their shards by now.
        var wasDown = false
        /// Whether the judgement has it. If not, it may only be hidden.
        var isPresent = false
        var isOver = false
        /// When it was seen first, was over, came back, or changed after it was told.
        var changedAt: Instant
        var begun: WallTime
        /// Whether the clock has stepped since it began. The judgement may then have its start by the former clock.
        var hasStepped = false
        /// What the last message said of it; nil if there was none.
        var told: Statement?
        /// Whether it is from before a restart, and has not been seen since.
        var isRestored = false
    }

    /// A message repeats a problem only if this changes. The texts of warnings may count something, and a repair has steps.
    private enum Statement: Hashable {
        case down(String, [String])
        case beingRepaired(String)
        case warning
        /// The node stopped before it knew whether the message had arrived.
        case unconfirmed

        var isOfOutage: Bool { self != .warning && self != .unconfirmed }

        init(_ problem: Problem) {
            self =
                problem.isBeingRepaired
                ? .beingRepaired(problem.what.plain)
                : problem.severity == .down
                    ? .down(problem.what.plain, problem.consequences.map(\.plain)) : .warning
        }
    }

    private var known: [Problem.Key: Known] = [:]
    /// nil until the first look at the mesh.
    private var steadyAt: Instant?
    /// The last notice, unless its headline said that the bots are up.
    private var lastBadNews: Notice?
    /// Whether that headline said that all shards are held. Only "up" is better news.
    private var hasToldHeld = false
    private var upSince: Instant?

    /// The time between two looks.
    package static let period = Instant.Span.milliseconds(500)
    /// How long bots must be down, or a problem over, before it is told.
    static let patience = Instant.Span.seconds(10)
    /// The same for a problem with which all bots run.
    static let warningPatience = Instant.Span.seconds(60)
    /// How long after the start older problems are still found. They are known already.
    static let warmUp = Instant.Span.seconds(30)
    /// How long the all-clear of an outage waits for bots that are still starting.
    static let startingPatience = Instant.Span.seconds(60)

    package init(restoring open: OpenAlarms = OpenAlarms()) {
        known = open.alarms.mapValues { alarm in
            Known(
                problem: alarm.problem, wasDown: alarm.problem.severity == .down, changedAt: .zero,
                begun: alarm.problem.since ?? WallTime(milliseconds: .max),
                told: alarm.isDelivered ? Statement(alarm.problem) : .unconfirmed, isRestored: true)
        }
    }

    package mutating func look(at batch: ChangeStream.Batch, now: Instant) -> [Notice] {
        let (assessment, wall) = (batch.assessment, batch.assessment.picture.wall(at: now))
        for event in batch.events { note(event, start: assessment.picture.status.startedAt) }
        guard let steadyAt else { return [] }
        for (key, entry) in known where !entry.isOver && !entry.isPresent {
            if entry.isRestored && now + Self.patience < steadyAt || isHidden(entry, in: assessment) {
                continue
            }
            known[key]?.isOver = !Self.awaitsResume(entry, in: assessment.picture)
            known[key]?.changedAt = now
        }
        let isUp = assessment.areBotsRunning
        upSince = isUp ? upSince ?? now : nil
        var notices = notices(assessment.judgement, now, wall)
        if notices.isEmpty, !hasToldHeld || assessment.judgement.bots == .up,
            let notice = correction(assessment.judgement.headline, now, wall)
        {
            notices = [notice]
        }
        if let last = notices.last {
            lastBadNews = [.up, .none].contains(assessment.judgement.bots) ? nil : last
            hasToldHeld = isUp
        }
        return notices
    }

    private mutating func note(_ event: FleetEvent, start: WallTime) {
        switch event.news {
        case .meshSeen(let assessment):
            steadyAt = event.at.now + Self.warmUp
            for problem in assessment.judgement.problems { take(problem, start: start, at: event.at) }
        case .problem(let problem): take(problem, start: start, at: event.at)
        case .problemEnded(let key): known[key]?.isPresent = false
        case .clockStep(let step):
            for (key, entry) in known where !entry.isRestored {
                known[key]?.begun = entry.begun.shifted(by: step)
                known[key]?.problem.since = entry.begun.shifted(by: step)
                known[key]?.hasStepped = true
            }
        case .poolSeen, .member, .drain, .restart, .voters, .majority, .cluster, .number, .shard,
            .shardDetails, .resize:
            break
        }
    }

    /// Whether a problem may be missing only because it is part of another, or this node has no majority to judge it.
    private func isHidden(_ entry: Known, in assessment: Assessment) -> Bool {
        if entry.told != nil, assessment.judgement.implied.contains(where: { $0.key == entry.problem.key }) {
            return true
        }
        let picture = assessment.picture
        let isStillDead =
            entry.problem.kind == .nodeDead
            && picture.members.contains {
                [$0.record.name, ""].contains(entry.problem.subject) && $0.record.state == .dead
            }
        if isStillDead, entry.told != nil,
            assessment.judgement.problems.contains(where: { $0.kind == .nodeDead && $0.subject.isEmpty })
        {
            return true
        }
        guard !picture.status.hasMajority, !entry.problem.kind.isLocal, entry.told != nil else {
            return false
        }
        return entry.isRestored || isStillDead
    }

    /// A stop repairs nothing. Only the start after it shows whether an alarm is over.
    private static func awaitsResume(_ entry: Known, in picture: FleetPicture) -> Bool {
        entry.told != nil && entry.problem.kind.isOfPool && entry.problem.kind != .stop
            && picture.pools.contains { $0.name == entry.problem.subject && picture.isResting($0) }
    }

    /// Repeats the last notice once the bots are up, so that the last message describes the present.
    private func correction(_ headline: Phrase, _ now: Instant, _ wall: WallTime) -> Notice? {
        guard var notice = lastBadNews, let upSince, now - upSince >= Self.patience else { return nil }
        if let entry = known[notice.problem.key] {
            // Otherwise another notice about this problem is due soon.
            guard !entry.isOver, entry.told == Statement(entry.problem) else { return nil }
            notice.problem = entry.problem
        }
        (notice.at, notice.headline, notice.isRepeat) = (wall, headline, true)
        return notice
    }

    /// - Parameter start: of this node.
    private mutating func take(_ problem: Problem, start: WallTime, at moment: Moment) {
        guard problem.severity > .notice else {
            known[problem.key]?.isPresent = false
            return
        }
        let (now, wall) = (moment.now, moment.wall)
        let isOld =
            steadyAt.map { now < $0 } == true && !problem.kind.isLocal
            && problem.since.map { $0 < start } == true
        var entry =
            known[problem.key]
            ?? Known(
                problem: problem, changedAt: now, begun: problem.since ?? wall,
                told: isOld ? Statement(problem) : nil)
        let hasChanged = entry.told != nil && Statement(entry.problem) != Statement(problem)
        if entry.isOver || entry.isRestored || hasChanged { entry.changedAt = now }
        (entry.isPresent, entry.isOver) = (true, false)
        entry.wasDown = entry.wasDown || problem.severity == .down
        entry.isRestored = false
        if !entry.hasStepped { entry.begun = min(entry.begun, problem.since ?? wall, wall) }
        entry.problem = problem
        entry.problem.since = entry.begun
        known[problem.key] = entry
    }

    private mutating func notices(_ judgement: Judgement, _ now: Instant, _ wall: WallTime) -> [Notice] {
        var notices: [Notice] = []
        let headline = judgement.headline
        let isStarting =
            upSince == nil && judgement.bots == .unknown
            && judgement.problems.allSatisfy { $0.severity < .down }
        for (key, entry) in known.sorted(by: { $0.key < $1.key }) where entry.isOver || !entry.isRestored {
            let patience =
                if entry.isOver {
                    isStarting && entry.wasDown && entry.told != nil ? Self.startingPatience : Self.patience
                } else {
                    entry.wasDown ? Self.patience : Self.warningPatience
                }
            guard entry.changedAt + patience <= now else { continue }
            let age = Double(wall.milliseconds) - Double(entry.begun.milliseconds)
            let lasted = max(0, age / 1_000 - (now - entry.changedAt).seconds)
            if entry.isOver {
                known[key] = nil
                guard entry.told != nil else { continue }
                notices.append(
                    Notice(
                        at: wall, headline: headline, problem: entry.problem, secondsLasted: lasted,
                        isEndKnown: !entry.isRestored))
            } else if entry.told != Statement(entry.problem) {
                known[key]?.told = Statement(entry.problem)
                var problem = entry.problem
                // A dead node stays a problem after spares have taken its shards.
                if entry.told?.isOfOutage == true, problem.severity < .down, upSince != nil,
                    judgement.stops.isEmpty
                {
                    problem.consequences.append("The outage was over after \(Int(lasted)) s")
                }
                notices.append(Notice(at: wall, headline: headline, problem: problem))
            }
        }
        return notices
    }
}
