import GossipCore

/// Makes, renews and ends the grants of one term, and keeps their slots in step. A change is made to the grants first and
/// then written: `proposals` returns the changes to decide, and `decided` takes their outcomes.
struct LeaseTable: Sendable {
    /// Deadline of the grants that a former coordinator left.
    private let inheritedDeadline: Instant
    private let inheritedShortDeadline: Instant
    /// The earlier deadlines that the last of them named in its `Farewell`.
    var toldDeadlines: [SessionID: Instant] = [:]
    /// `ShardTerms.asksWitness`.
    var asksWitness = false
    /// No lapsed grant goes to a spare before this.
    private var nextReclaim = Instant.zero
    private var grants = Grants()
    private var serial: UInt64 = 0
    private var slots: SlotRegisters
    /// Requests whose grants were ended in this term.
    private var ended = EndedRequests()
    /// The shard that each instance held last.
    private var instances: [UInt64: Int] = [:]
    /// No shard below this is free.
    private var lowestFree = 0
    /// No grant ends before this.
    private var nextExpiry = Instant.zero
    /// The shards whose grants have changed their phase since the last `takeChanges`.
    private var changed: [Int] = []

    init(term: UInt64, reach: Int, inheritedDeadline: Instant, ofShortLeases: Instant? = nil) {
        (slots, self.inheritedDeadline) = (SlotRegisters(term: term), inheritedDeadline)
        inheritedShortDeadline = min(ofShortLeases ?? inheritedDeadline, inheritedDeadline)
        grow(to: reach)
    }

    /// Makes room for shards that nobody ever held.
    mutating func grow(to reach: Int) {
        while grants.reach < reach {
            slots.addBlock()
            grants.grow(by: SlotBlock.shards)
        }
    }

    // MARK: Finding

    /// Shards that this table covers.
    var reach: Int { grants.reach }
    /// Whether all registers were read.
    var isRead: Bool { slots.isRead }
    /// Whether a session holds a shard.
    var isHeld: Bool { (0..<reach).contains { grants.phase(of: $0) == .held } }
    /// The shards that a session holds, in order.
    var held: [Int] { (0..<reach).filter { grants.phase(of: $0) == .held } }

    subscript(shard: Int) -> Lease? { grants[shard] }
    subscript(shards: [Int]) -> [Lease] { shards.compactMap { grants[$0] } }

    func isFree(_ shard: Int) -> Bool { grants.phase(of: shard) ?? .freeing == .freeing }
    func isUnread(_ shard: Int) -> Bool { shard < reach && slots[shard] == nil }

    /// Whether a shard waits for a process.
    func hasVacancy(below size: Int, at now: Instant) -> Bool {
        (0..<size).contains { isFree($0) || self[$0]?.grant.hasLapsed(at: now) == true }
    }

    /// The grant of a session, or of a request to connect.
    func grant(of session: SessionID) -> Grant? { grants[of: session] }

    /// The shards of this shard's grant, or of all grants whose bots name the same process.
    func shards(ofProcessOn shard: Int) -> [Int] {
        guard let grant = self[shard]?.grant else { return [shard] }
        guard grant.shards.count == 1, case .name = grant.process else { return grant.shards }
        return held.filter { self[$0]?.grant.process == grant.process }
    }

    /// Whether there are bots, and all of them can change to another count while they run, or leave that to standbys.
    func canAllSwitch(hasRoom: Bool) -> Bool {
        isHeld && self[held].allSatisfy { $0.report.switching != nil || $0.report.hasGate && hasRoom }
    }

    /// Whether a request to connect has had its grant in this term, or was refused. It gets none again.
    func hasEnded(_ request: SessionID) -> Bool { ended.contains(request.grant) }

    /// Grants no shard to this request from now on, even if it is repeated.
    mutating func refuse(_ request: SessionID) { ended.insert(request.grant) }

    /// The shard that an instance holds or held last, unless another has it now.
    func shard(ofInstance instance: UInt64) -> Int? {
        guard instance != 0, let shard = instances[instance] else { return nil }
        return self[shard]?.holder.instance ?? slots[shard]?.instance == instance ? shard : nil
    }

    /// The lowest shard that nobody holds. Its register may still name the last holder: a single change then
    /// frees the shard and grants it.
    mutating func lowestFree(below size: Int) -> Int? {
        while !isFree(lowestFree) { lowestFree += 1 }
        return lowestFree < min(size, reach) ? lowestFree : nil
    }

    /// The latest turn to identify among the shards of a bucket, apart from those that a new lease would not wait for.
    func lastTurn(in bucket: Int, of buckets: Int) -> Instant? {
        stride(from: bucket, to: reach, by: buckets).lazy.compactMap { grants[$0] }
            .filter { $0.phase == .held && !$0.health.hasFailedTurn }.compactMap(\.seat.turnAt).max()
    }

    /// Whether the register has this lease, with its present count of shards.
    func isWritten(_ shard: Int) -> Bool { slots[shard]?.session == self[shard]?.session }

    /// Whether the next coordinator might find this session in its slot.
    func mayHaveInSlot(_ session: SessionID) -> Bool {
        session.shard < reach && slots[session.shard].map { $0.session?.isSame(as: session) == true } ?? true
    }

    // MARK: Changing

    /// Puts a shard into a grant. It may replace a holder that has switched, or one of the same instance.
    mutating func add(_ seat: Seat, to grant: Grant) {
        precondition(grants[of: seat.session]?.phase ?? .held == .held, "a grant that has ended gets a shard")
        var (seat, grant) = (seat, grant)
        let shard = seat.session.shard
        if let former = self[shard] {
            remove(former)
            grant.outlast(former.deadline)
            seat.formerDeadline = max(former.deadline, former.seat.formerDeadline)
        }
        grants.add(seat, to: grant)
        serial += 1
        updateGrant(on: shard) { [serial] in $0.serial = serial }
        if grant.holder.instance != 0 { instances[grant.holder.instance] = shard }
        slots.enqueue(shard)
    }

    /// These two change nothing that a slot has.
    mutating func update(_ shard: Int, _ change: (inout Seat) -> Void) { grants.updateSeat(shard, change) }
    mutating func updateGrant(on shard: Int, _ change: (inout Grant) -> Void) {
        grants.updateGrant(on: shard, change)
    }

    /// A beat for this shard renews its whole grant.
    mutating func renew(
        _ shard: Int, by report: SessionReport, _ terms: ShardTerms, at node: NodeID, _ now: Instant
    ) {
        grants.updateGrant(on: shard) { grant in
            grant.promise(terms, at: now)
            grant.holder.node = node
            (grant.mayRunOn, grant.keptUntil) = (
                asksWitness && report.cluster != 0, report.isKept ? .zero : nil
            )
            if report.process != 0 { grant.learn(.name(report.process)) }
            nextExpiry = min(nextExpiry, grant.expiry)
            // A host names its cluster once it knows the shards.
            let cluster =
                report.cluster != 0 ? report.cluster : report.standby?.cluster ?? grant.holder.cluster
            guard exchange(&grant.holder.cluster, with: cluster) != cluster else { return }
            for shard in grant.shards { slots.enqueue(shard) }
        }
    }

    /// The bot on a shard has changed to the count of shards with this generation.
    mutating func move(_ shard: Int, to generation: UInt8) {
        update(shard) { $0.session = $0.session.moved(to: generation) }
        slots.enqueue(shard)
    }

    /// The successor on a shard knows when to begin.
    mutating func onBegin(of shard: Int) {
        update(shard) { $0.beginsAt = 0 }
        slots.enqueue(shard)
    }

    /// Ends the grant on a shard for good.
    /// - Parameter time: as in `Grant.end`.
    mutating func end(_ shard: Int, by time: Instant? = nil) {
        grants.updateGrant(on: shard) { grant in
            grant.end(by: time)
            changed += grant.shards
            nextExpiry = min(nextExpiry, grant.deadline)
        }
    }

    /// Each shard has a time of its own. The grant ends when all have told theirs.
    mutating func onSwitch(of shard: Int, from time: UInt64, until end: Instant) {
        precondition(self[shard]?.switchedAt == nil, "INV-19: the time of a switch changes")
        update(shard) { $0.stage = .switched(from: time, until: end) }
        if self[self[shard]?.grant.shards ?? []].allSatisfy({ $0.switchedAt != nil }) {
            self.end(shard, by: end)
        }
    }

    /// Until when the bots that a grant has replaced may run.
    func formerDeadline(of grant: Grant, at now: Instant) -> Instant {
        self[grant.shards].reduce(now) { max($0, $1.seat.formerDeadline) }
    }

    /// Takes back a grant of which no bot ever heard.
    mutating func giveBack(_ grant: Grant, at now: Instant) {
        end(grant.shards[0], by: formerDeadline(of: grant, at: now))
        updateGrant(on: grant.shards[0]) { $0.isTold = false }
    }

    mutating func takeChanges() -> [Int] { exchange(&changed, with: []) }

    /// Frees the grants whose time is over.
    mutating func expire(at now: Instant) {
        guard nextExpiry <= now else { return }
        nextExpiry = Instant(nanoseconds: .max)
        for shard in 0..<reach {
            guard let lease = self[shard], lease.phase == .held || lease.phase == .over else { continue }
            if lease.grant.expiry <= now {
                free(lease.grant, at: now)
            } else {
                nextExpiry = min(nextExpiry, lease.grant.expiry)
            }
        }
    }

    private mutating func free(_ grant: Grant, at now: Instant) {
        updateGrant(on: grant.shards[0]) { $0.free(at: now) }
        lowestFree = min(lowestFree, grant.shards[0])
        changed += grant.shards
        for shard in grant.shards { slots.enqueue(shard) }
    }

    private mutating func remove(_ lease: Lease) {
        grants.remove(lease.session.shard)
        refuse(lease.session)
    }

    // MARK: Short leases

    /// Whether the next lease on a shard may be short. The bot of a long one that it replaces may still run.
    func allowsShortLease(on shard: Int) -> Bool { isFree(shard) || self[shard]?.grant.isShort == true }

    /// Frees one grant that has lapsed, because a spare asks.
    /// - Returns: whether there was one.
    mutating func reclaim(at now: Instant) -> Bool {
        guard now >= nextReclaim else { return false }
        for shard in 0..<reach where reclaim(shard, at: now) { return true }
        // The pause keeps many spares from searching a large pool all the time.
        nextReclaim = now + .milliseconds(100)
        return false
    }

    /// The same for the shard that a successor waits for.
    @discardableResult
    mutating func reclaim(_ shard: Int, at now: Instant) -> Bool {
        guard now >= nextReclaim, let lease = self[shard], lease.phase == .held,
            lease.grant.hasLapsed(at: now)
        else { return false }
        free(lease.grant, at: now)
        return true
    }

    /// Bots could not renew until now, so they go before the spares.
    mutating func excuseLapses(at now: Instant) { nextReclaim = now + ShortLease.amnesty }

    // MARK: Registers

    mutating func hurry(_ shard: Int) { slots.hurry(shard) }

    /// The changes to decide now, each with the index of its register.
    mutating func proposals() -> [(block: Int, change: RegisterChange)] {
        slots.proposals { [grants] in grants[$0]?.slot }
    }

    /// Takes the outcome of a request.
    /// - Returns: the shards whose leases it changed.
    mutating func decided(_ block: Int, _ outcome: Outcome) -> [Int] {
        zip((block * SlotBlock.shards)..., slots.decided(block, outcome)).filter { settle($0, $1) }.map(\.0)
    }

    /// Updates a lease by what its slot says.
    /// - Returns: whether the lease changed.
    private mutating func settle(_ shard: Int, _ slot: ShardSlot) -> Bool {
        guard let lease = self[shard] else { return inherit(shard, slot) }
        switch lease.phase {
        case .granting where slot.session == lease.session:
            update(shard) { $0.stage = .written }
            nextExpiry = min(nextExpiry, lease.deadline)
        case .freeing where slot.session?.isSame(as: lease.session) != true:
            remove(lease)
            lowestFree = min(lowestFree, shard)
        default: return false
        }
        return true
    }

    private mutating func inherit(_ shard: Int, _ slot: ShardSlot) -> Bool {
        // A free slot still names its last instance, which may hold another shard by now.
        let holdsAnother = instances[slot.instance].flatMap { self[$0] }?.holder.instance == slot.instance
        if slot.instance != 0, slot.session != nil || !holdsAnother { instances[slot.instance] = shard }
        guard let session = slot.session, session.shard == shard else { return false }
        let latest = slot.isShort ? inheritedShortDeadline : inheritedDeadline
        let deadline = min(latest, toldDeadlines.removeValue(forKey: session) ?? latest)
        var grant = Grant(
            of: session, to: Grant.Holder(instance: slot.instance, cluster: slot.cluster),
            isShort: slot.isShort,
            isTold: true, until: deadline)
        var seat = Seat(session: session, stage: .written, beginsAt: slot.beginsAt)
        // Only a holder with an instance can be a host, or can have replaced a session whose bot still runs.
        if slot.instance != 0 {
            (grant.mayRunOn, grant.keptUntil, seat.formerDeadline) = (asksWitness, .zero, deadline)
        }
        grants.add(seat, to: grant)
        nextExpiry = min(nextExpiry, deadline)
        return true
    }
}
