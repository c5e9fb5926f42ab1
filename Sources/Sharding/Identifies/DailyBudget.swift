import GossipCore

/// A coordinator's account of the day's identifies (docs/internals/identifies.md). Each renewal of the pool's register refills it by
/// time, and takes a batch for the pacer.
struct DailyBudget: Sendable {
    private(set) var discord: GatewayInfo?
    /// Kept here too, because the register cannot have it while a voter is too old to read it.
    private var assumed: AssumedBudget?
    /// What the renewal under way leaves, and takes.
    private var asked: (assumed: AssumedBudget?, taken: UInt64) = (nil, 0)
    /// When the last renewal that was decided had been asked for.
    private var refilledAt: Instant?

    var total: UInt64? { discord?.identifiesTotal ?? assumed?.total }

    /// The assumed budget, including the identifies that the pacer holds.
    func shown(_ pacer: IdentifyPacer) -> IdentifyBudget? {
        assumed.map {
            IdentifyBudget(total: $0.total, left: min(pacer.left ?? $0.left, $0.total), resetAt: $0.refillAt)
        }
    }

    /// - Parameter limit: the identifies of a day, unless Discord has told them.
    func refill(
        _ record: inout PoolRecord, limit: @autoclosure () -> UInt64, _ pacer: IdentifyPacer,
        at time: WallTime, now: Instant
    ) {
        record.discord?.refill(at: time)
        guard record.discord == nil, record.size != nil else { return record.assumed = nil }
        var budget = assumed ?? AssumedBudget()
        budget.advance(to: time, total: limit(), elapsed: refilledAt.map { now - $0 })
        if assumed == nil { budget.spend(UInt64(pacer.uncounted(at: .zero))) }
        record.assumed = budget
    }

    /// - Parameter wanted: how many identifies bots wait for.
    mutating func draw(
        from record: inout PoolRecord, for pacer: inout IdentifyPacer, wanted: Int,
        _ conditions: PoolConditions, at now: Instant
    ) {
        let left = record.identifiesLeft ?? 0
        pacer.update(&record, wanted: wanted, mayRest: conditions.onlyVoter != nil, at: now)
        asked = (record.assumed, left - (record.identifiesLeft ?? 0))
        if !conditions.mayExtendRegisters { record.assumed = nil }
    }

    mutating func adopt(_ record: PoolRecord, for pacer: inout IdentifyPacer, askedAt: Instant) {
        var record = record
        record.assumed = record.assumed ?? asked.assumed
        (discord, assumed) = (record.discord, record.assumed)
        pacer.adopt(record, askedAt: askedAt, taken: asked.taken)
        if asked.assumed != nil { refilledAt = askedAt }
        asked = (nil, 0)
    }
}
