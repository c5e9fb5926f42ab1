import GossipCore

/// What a coordinator knows of one shard of a grant.
struct Seat: Sendable {
    enum Stage: Equatable, Sendable {
        case writing
        case written
        /// Its holder has left the events from this time on, in Discord's milliseconds, to a successor that is due by `until`.
        case switched(from: UInt64, until: Instant)
    }

    var session: SessionID
    var stage = Stage.writing
    /// The deadline of the grant that this one replaced. If this one is given back, the shard is free only then. The claim
    /// that the former bot is gone was true when it was sent, but may not be true now.
    var formerDeadline = Instant.zero
    /// The time at which the former holder has switched, until this one has begun; zero without one.
    var beginsAt: UInt64 = 0
    /// nil for a session of an earlier term until its bot beats.
    var heardAt: Instant?
    var hasBeaten = false
    var report = SessionReport()
    var health = LeaseHealth()
    /// When it is the shard's turn to identify; nil where a former coordinator told it.
    var turnAt: Instant?
    /// The request that got the last permit. If its node repeats it, the permit was lost.
    var permitted: UInt64?

    /// Keeps the lasting part of a beat.
    mutating func take(_ beat: SessionReport, at now: Instant) {
        let known = report.switching
        (report, heardAt) = (beat, now)
        (report.rest, report.standby, report.isKept) = (nil, nil, false)
        report.progress = beat.progress.map { _ in .idle }
        // An old beat that comes late does not undo what the bot said since.
        if let known, beat.switching.map({ $0.since < known.since }) ?? false { report.switching = known }
    }
}

/// A grant, seen from one of its shards. Slots, rows and the answers to bots are made from this.
struct Lease: Sendable {
    enum Phase: Sendable {
        /// Its slot is being written.
        case granting
        case held, over, freeing

        init(_ phase: Grant.Phase, _ stage: Seat.Stage) {
            switch (phase, stage) {
            case (.freeing, _): self = .freeing
            case (.over, _), (.held, .switched): self = .over
            case (.held, .writing): self = .granting
            case (.held, .written): self = .held
            }
        }
    }

    let grant: Grant
    let seat: Seat

    var phase: Phase { Phase(grant.phase, seat.stage) }
    var session: SessionID { seat.session }
    var report: SessionReport { seat.report }
    var health: LeaseHealth { seat.health }
    var holder: Grant.Holder { grant.holder }
    /// Whether its program switches in steps.
    var hasSteps: Bool { report.progress != nil }
    /// Whether a host has got it as a whole cluster, so that its process has no other grant.
    var isOfClaim: Bool { report.cluster != 0 && holder.instance != 0 }
    var switchedAt: UInt64? { if case .switched(let time, _) = seat.stage { time } else { nil } }
    var deadline: Instant { if case .switched(_, let end) = seat.stage { end } else { grant.deadline } }

    /// Whether the session that this one replaced may still run, or be found in the slot by the next coordinator.
    /// The bot shows by its first beat that it runs no other session.
    func mayHaveFormer(at now: Instant) -> Bool {
        phase == .granting || seat.formerDeadline > now && !seat.hasBeaten
    }

    /// The contents that its slot should have.
    var slot: ShardSlot {
        phase == .freeing
            ? ShardSlot(session: nil, instance: holder.instance)
            : ShardSlot(
                session: session, instance: holder.instance, cluster: seat.beginsAt == 0 ? holder.cluster : 0,
                isShort: grant.isShort, beginsAt: seat.beginsAt)
    }
}
