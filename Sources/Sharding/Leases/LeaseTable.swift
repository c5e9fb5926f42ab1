import DequeModule
import GossipCore

/// The leases of one term, and the registers that say who holds each shard. A change is made to the leases
/// first and then written to the register: `proposals` returns the changes to decide, and `decided` takes
/// their outcomes. Each register has at most one change under way.
struct LeaseTable: Sendable {
    private struct Block: Sendable {
        /// The register's value; nil until it was read under this term, and after an unknown outcome.
        var standing: SlotBlock?
        var isAsked = false
        var isQueued = false
    }

    /// Whether a session holds a shard, as far as this is known.
    enum Place {
        /// Its register was not read in this term yet.
        case unread
        /// It holds no shard.
        case nowhere
        case held(shard: Int)
    }

    private let term: UInt64
    /// Deadline of the sessions that a former coordinator left.
    private let inheritedDeadline: Instant
    private let inheritedShortDeadline: Instant
    /// The earlier deadlines that the last of them named in its `Farewell`.
    var toldDeadlines: [SessionID: Instant] = [:]
    /// `ShardTerms.asksWitness`.
    var asksWitness = false
    /// No lapsed lease goes to a spare before this.
    private var nextReclaim = Instant.zero
    private var leases: [Lease?] = []
    private var blocks: [Block] = []
    private var unreadCount = 0
    /// Registers that may have to be written, the most urgent first.
    private var queue: Deque<Int> = []
    private var askedCount = 0
    /// The shard of each request to connect.
    private var shards: [SessionID: Int] = [:]
    /// Requests whose sessions were ended in this term.
    private var ended = EndedRequests()
    /// The shard that each instance held last.
    private var instances: [UInt64: Int] = [:]
    /// No shard below this is free.
    private var lowestFree = 0
    /// No lease ends before this.
    private var nextExpiry = Instant.zero
    /// The shards that have ended with their clusters since the last `expire`.
    private var endedAlong: [Int] = []

    /// How many registers may have a change under way.
    private static let askedMax = 64

    init(term: UInt64, reach: Int, inheritedDeadline: Instant, ofShortLeases: Instant? = nil) {
        self.term = term
        self.inheritedDeadline = inheritedDeadline
        inheritedShortDeadline = min(ofShortLeases ?? inheritedDeadline, inheritedDeadline)
        grow(to: reach)
    }

    /// Whether all registers were read.
    var isRead: Bool { unreadCount == 0 }

    /// Whether a session holds a shard.
    var isHeld: Bool { leases.contains { $0?.phase == .held } }

    /// Whether there are bots, and all of them can change to another count while they run, or leave that to standbys.
    func canAllSwitch(hasRoom: Bool) -> Bool {
        isHeld
            && leases.allSatisfy {
                $0.map { $0.phase != .held || $0.report.switching != nil || $0.report.hasGate && hasRoom }
                    ?? true
            }
    }

    /// The shards that a session holds, in order.
    var held: [Int] { leases.indices.filter { leases[$0]?.phase == .held } }

    func isFree(_ shard: Int) -> Bool { self[shard]?.phase ?? .freeing == .freeing }

    /// Shards that this table covers.
    var reach: Int { leases.count }

    subscript(shard: Int) -> Lease? { shard < leases.count ? leases[shard] : nil }

    /// Makes room for shards that nobody ever held.
    mutating func grow(to reach: Int) {
        while leases.count < reach {
            blocks.append(Block())
            unreadCount += 1
            leases += Array(repeating: nil, count: SlotBlock.shards)
            enqueue(blocks.count - 1)
        }
    }

    // MARK: Finding

    func place(of session: SessionID) -> Place {
        guard session.shard < leases.count else { return .nowhere }
        if let lease = leases[session.shard], lease.session.isSame(as: session) {
            return .held(shard: session.shard)
        }
        return blocks[session.shard / SlotBlock.shards].standing == nil ? .unread : .nowhere
    }

    /// The shard that the same request to connect got.
    func shard(of request: SessionID) -> Int? { shards[request.request] }

    /// The shards that were granted together with this session, or to this request, ascending.
    func cluster(of session: SessionID) -> [Int] {
        (0..<ClusterClaim.shardsMax).compactMap { shards[session.member($0)] }.sorted()
    }

    /// Whether a request to connect has had its session in this term, or was refused. It gets none again.
    func hasEnded(_ request: SessionID) -> Bool { ended.contains(request.request) }

    /// Grants no shard to this request from now on, even if it is repeated.
    mutating func refuse(_ request: SessionID) { ended.insert(request.request) }

    /// The shard that an instance holds or held last, unless another has it now.
    func shard(ofInstance instance: UInt64) -> Int? {
        guard instance != 0, let shard = instances[instance] else { return nil }
        if let lease = leases[shard] { return lease.instance == instance ? shard : nil }
        return slot(shard)?.instance == instance ? shard : nil
    }

    /// The lowest shard that nobody holds. Its register may still name the last holder: a single change then
    /// frees the shard and grants it.
    mutating func lowestFree(below size: Int) -> Int? {
        while lowestFree < leases.count, leases[lowestFree].map({ $0.phase != .freeing }) ?? false {
            lowestFree += 1
        }
        return lowestFree < min(size, leases.count) ? lowestFree : nil
    }

    /// The latest turn to identify among the shards of a bucket, apart from those that a new lease would not wait for.
    func lastTurn(in bucket: Int, of buckets: Int) -> Instant? {
        stride(from: bucket, to: leases.count, by: buckets).lazy.compactMap { leases[$0] }
            .filter { $0.phase == .held && !$0.health.hasFailedTurn }.compactMap(\.turnAt).max()
    }

    /// Whether the register has this lease, with its present count of shards.
    func isWritten(_ shard: Int) -> Bool { slot(shard)?.session == leases[shard]?.session }

    /// Whether the next coordinator might find this session in its slot.
    func mayHaveInSlot(_ session: SessionID) -> Bool {
        session.shard < reach && slot(session.shard).map { $0.session?.isSame(as: session) == true } ?? true
    }

    private func slot(_ shard: Int) -> ShardSlot? {
        blocks[shard / SlotBlock.shards].standing?.slots[shard % SlotBlock.shards]
    }

    // MARK: Changing

    /// Gives a shard to a session. It may replace another session of the same instance.
    mutating func grant(_ lease: Lease) {
        let shard = lease.session.shard
        var lease = lease
        if let former = leases[shard] {
            forget(former)
            lease.deadline = max(lease.deadline, former.deadline)
            lease.formerDeadline = max(former.deadline, former.formerDeadline)
        }
        leases[shard] = lease
        shards[lease.session.request] = shard
        if lease.instance != 0 { instances[lease.instance] = shard }
        nextExpiry = min(nextExpiry, lease.deadline)
        enqueue(shard / SlotBlock.shards)
    }

    /// Changes what is known of a lease, but not its session.
    mutating func update(_ shard: Int, _ change: (inout Lease) -> Void) {
        leases[shard]?.apply(change)
    }

    /// The bot on a shard has changed to the count of shards with this generation.
    mutating func move(_ shard: Int, to generation: UInt8) {
        leases[shard]?.move(to: generation)
        enqueue(shard / SlotBlock.shards)
    }

    /// A beat has told whether the process may outlast its lease.
    mutating func classify(_ shard: Int, by report: SessionReport) {
        leases[shard]?.mayRunOn = asksWitness && report.cluster != 0
        leases[shard]?.keptUntil = report.isKept ? .zero : nil
        nextExpiry = min(nextExpiry, leases[shard]?.expiry ?? nextExpiry)
    }

    /// A host names its cluster once it knows the shards.
    mutating func name(_ shard: Int, cluster: UInt64) {
        leases[shard]?.cluster = cluster
        enqueue(shard / SlotBlock.shards)
    }

    /// The standby on a shard knows when to begin.
    mutating func onBegin(of shard: Int) {
        leases[shard]?.beginsAt = 0
        enqueue(shard / SlotBlock.shards)
    }

    private mutating func forget(_ lease: Lease) {
        shards[lease.session.request] = nil
        ended.insert(lease.session.request)
    }

    /// Ends a session for good, and so the others of its cluster. Its shard is free at `deadline`, and theirs at their own.
    mutating func end(_ shard: Int, deadline: Instant) {
        endAlone(shard, deadline: deadline)
        endCluster(of: shard)
    }

    private mutating func endCluster(of shard: Int) {
        for other in leases[shard].map({ cluster(of: $0.session) }) ?? [] {
            guard let lease = leases[other], lease.phase == .held || lease.phase == .granting else {
                continue
            }
            endAlone(other, deadline: lease.deadline)
            endedAlong.append(other)
        }
    }

    /// For a switch, which the other shards of the cluster report themselves.
    mutating func endAlone(_ shard: Int, deadline: Instant) {
        update(shard) { lease in
            lease.phase = .over
            lease.deadline = deadline
        }
        nextExpiry = min(nextExpiry, deadline)
    }

    /// Takes back a shard, or a cluster, of which no bot ever heard.
    mutating func giveBack(_ shard: Int, at now: Instant) {
        guard let lease = leases[shard] else { return }
        for shard in cluster(of: lease.session) where !isFree(shard) {
            end(shard, deadline: max(now, leases[shard]?.formerDeadline ?? now))
            leases[shard]?.isTold = false
        }
    }

    /// Frees the shards whose time is over.
    /// - Returns: those that changed.
    mutating func expire(at now: Instant) -> [Int] {
        guard nextExpiry <= now else { return exchange(&endedAlong, with: []) }
        var expired: [Int] = []
        nextExpiry = Instant(nanoseconds: .max)
        for shard in leases.indices {
            guard let lease = leases[shard], lease.phase == .held || lease.phase == .over else { continue }
            if lease.expiry <= now {
                free(shard)
                expired.append(shard)
            } else {
                nextExpiry = min(nextExpiry, lease.expiry)
            }
        }
        return expired + exchange(&endedAlong, with: [])
    }

    private mutating func free(_ shard: Int) {
        leases[shard]?.phase = .freeing
        endCluster(of: shard)
        lowestFree = min(lowestFree, shard)
        enqueue(shard / SlotBlock.shards)
    }

    // MARK: Short leases

    /// Whether the next lease on a shard may be short. The bot of a long one that it replaces may still run.
    func allowsShortLease(on shard: Int) -> Bool { isFree(shard) || leases[shard]?.isShort == true }

    /// Frees one shard whose short lease has lapsed, because a spare asks.
    mutating func reclaim(at now: Instant) -> Int? {
        guard now >= nextReclaim else { return nil }
        let lapsed = leases.firstIndex { $0?.hasLapsed(at: now) == true }
        // The pause keeps many spares from searching a large pool all the time.
        if let lapsed { free(lapsed) } else { nextReclaim = now + .milliseconds(100) }
        return lapsed
    }

    /// The same for the one shard that a standby waits for.
    mutating func reclaim(_ shard: Int, at now: Instant) -> Int? {
        guard now >= nextReclaim, self[shard]?.hasLapsed(at: now) == true else { return nil }
        free(shard)
        return shard
    }

    /// Bots could not renew until now, so they go before the spares.
    mutating func excuseLapses(at now: Instant) { nextReclaim = now + ShortLease.amnesty }

    // MARK: Registers

    /// Moves the register of a shard to the front of the queue, because a bot waits for it to be read.
    mutating func hurry(_ shard: Int) {
        let block = shard / SlotBlock.shards
        guard blocks[block].standing == nil, !blocks[block].isAsked, queue.first != block else { return }
        queue.removeAll { $0 == block }
        queue.prepend(block)
        blocks[block].isQueued = true
    }

    private mutating func enqueue(_ block: Int) {
        guard !blocks[block].isQueued else { return }
        blocks[block].isQueued = true
        queue.append(block)
    }

    /// The changes to decide now, each with the index of its register.
    mutating func proposals() -> [(block: Int, change: RegisterChange)] {
        var found: [(block: Int, change: RegisterChange)] = []
        while askedCount < Self.askedMax, let block = queue.popFirst() {
            blocks[block].isQueued = false
            guard !blocks[block].isAsked, let change = change(of: block) else { continue }
            blocks[block].isAsked = true
            askedCount += 1
            found.append((block, change))
        }
        return found
    }

    /// The change that reads a register, or makes it agree with the leases; nil if it does already.
    private func change(of block: Int) -> RegisterChange? {
        guard let standing = blocks[block].standing else { return SlotBlock.stamp(term) }
        let wanted = wanted(block, standing)
        return wanted == standing ? nil : standing.replaced(by: wanted)
    }

    private func wanted(_ block: Int, _ standing: SlotBlock) -> SlotBlock {
        var wanted = standing
        for place in wanted.slots.indices {
            if let lease = leases[block * SlotBlock.shards + place] { wanted.slots[place] = lease.slot }
        }
        return wanted
    }

    /// Takes the outcome of a request.
    /// - Returns: the shards whose leases it changed.
    mutating func decided(_ block: Int, _ outcome: Outcome) -> [Int] {
        guard blocks.indices.contains(block), blocks[block].isAsked else { return [] }
        blocks[block].isAsked = false
        askedCount -= 1
        let wasRead = blocks[block].standing != nil
        blocks[block].standing = read(outcome)
        unreadCount += (wasRead ? 1 : 0) - (blocks[block].standing == nil ? 0 : 1)
        guard let standing = blocks[block].standing else {
            enqueue(block)
            return []
        }
        var changed: [Int] = []
        for (place, slot) in standing.slots.enumerated() {
            let shard = block * SlotBlock.shards + place
            if settle(shard, slot) { changed.append(shard) }
        }
        if wanted(block, standing) != standing { enqueue(block) }
        return changed
    }

    /// - Returns: nil where the outcome is unknown, or the register is another coordinator's now.
    private func read(_ outcome: Outcome) -> SlotBlock? {
        guard case .decided(let value) = outcome else { return nil }
        let block = value.map { SlotBlock(encoded: $0) } ?? SlotBlock(term: term)
        return block?.term == term ? block : nil
    }

    /// Updates a lease by what its slot says.
    /// - Returns: whether the lease changed.
    private mutating func settle(_ shard: Int, _ slot: ShardSlot) -> Bool {
        guard let lease = leases[shard] else {
            // A free slot still names its last instance, which may hold another shard by now.
            let holdsAnother = instances[slot.instance].flatMap { leases[$0] }?.instance == slot.instance
            if slot.instance != 0, slot.session != nil || !holdsAnother { instances[slot.instance] = shard }
            guard let session = slot.session, session.shard == shard else { return false }
            let latest = slot.isShort ? inheritedShortDeadline : inheritedDeadline
            let inheritedDeadline = min(latest, toldDeadlines.removeValue(forKey: session) ?? latest)
            // A session without an instance only ever gets a free shard. One with an instance may have replaced a
            // session whose bot still runs.
            let formerDeadline = slot.instance == 0 ? .zero : inheritedDeadline
            leases[shard] = Lease(
                session: session, instance: slot.instance, cluster: slot.cluster, phase: .held, isTold: true,
                formerDeadline: formerDeadline, deadline: inheritedDeadline, promisedUntil: inheritedDeadline)
            leases[shard]?.isShort = slot.isShort
            leases[shard]?.beginsAt = slot.beginsAt
            // The leases of a host always have an instance.
            leases[shard]?.mayRunOn = asksWitness && slot.instance != 0
            leases[shard]?.keptUntil = slot.instance == 0 ? nil : .zero
            shards[session.request] = shard
            nextExpiry = min(nextExpiry, inheritedDeadline)
            return true
        }
        switch lease.phase {
        case .granting where slot.session == lease.session:
            leases[shard]?.phase = .held
            nextExpiry = min(nextExpiry, lease.deadline)
            return true
        case .freeing where slot.session?.isSame(as: lease.session) != true:
            leases[shard] = nil
            forget(lease)
            lowestFree = min(lowestFree, shard)
            return true
        default: return false
        }
    }
}

extension LeaseTable {
    /// This shard, and the others whose bots name the same process.
    func shards(ofProcessOn shard: Int) -> [Int] {
        guard let process = self[shard]?.report.process, process != 0 else { return [shard] }
        return held.filter { self[$0]?.report.process == process }
    }
}
