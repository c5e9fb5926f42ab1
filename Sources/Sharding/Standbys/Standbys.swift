import GossipCore

/// The bots that load a shard beside its holder, and the shards that need one (docs/standbys.md). A standby has a session,
/// but no slot and no right to an event, so INV-3 does not depend on this table. It is in memory only: standbys and
/// operators repeat to the next coordinator what it has to know.
struct Standbys: Sendable {
    struct Standby: Sendable {
        var session: SessionID
        var terms: StandbyReport
        var node: NodeID
        /// When it was last wanted, or else taken on.
        var wantedAt: Instant
        var heardAt: Instant
        /// nil before its first beat.
        var report: SessionReport?
        var progressAt: Instant
        /// The last beat that did not call it hung; nil until it has loaded.
        var answeredAt: Instant?
        /// How often it has fallen silent before it was told to restore.
        var silences = 0
        var identifies = 0
        /// The request that got its last permit.
        var permitted: UInt64?
        /// What its holder has left for it.
        var step: SwitchStep?
        /// Whether its guilds had no holder when it began, so that its identify warns one that is only cut off.
        var followsVacancy = false
        /// `SessionReport.isTrial`. It never takes over, and its end is no failure of the pool.
        var isTrial = false

        var isLoaded: Bool {
            report.map { !isTrial && $0.hasGate && $0.gateway == .connected && $0.loadingGuilds == 0 }
                ?? false
        }

        var isHung: Bool { if case .hung = report?.gateway { true } else { false } }

        /// Its part in the name of an attempt to switch. A silence changes it, which calls off the attempt but keeps the standby.
        var attemptName: String { session.description + (silences > 0 ? "/\(silences)" : "") }

        /// Whether it or its host has been silent for so long that a holder must not wait for it any more.
        func hasStalled(at now: Instant) -> Bool { now - (answeredAt ?? now) > Standbys.hookSpan }

        /// Whether its holder may have stopped handling events for good.
        func mayBeSwitching(at now: Instant) -> Bool {
            report?.progress.map { $0 != .idle } ?? isReady(at: now)
        }

        func isReady(at now: Instant) -> Bool { now - heardAt < .seconds(2) && isLoaded }
    }

    private struct Wish: Sendable {
        /// nil if the holder itself wants to leave, for any other host.
        var order: StandbyOrder?
        var holder: SessionID
        var askedAt: Instant
        var hasFailed = false
    }

    /// By shard, under the current count.
    private(set) var table: [Int: Standby] = [:]
    /// The shard of each standby's request.
    private var shards: [SessionID: Int] = [:]
    /// Since when a former shard has had neither a process nor room for one.
    private var crowdedSince: Instant?
    private(set) var failure: StandbySummary.Failure?
    private var wishes: [Int: Wish] = [:]
    /// The serial of the last action that has stopped halfway.
    private var withdrawn: UInt32?
    /// The shards that need a standby, those of one process together.
    private(set) var open: [Int] = []
    /// The place that got the last one. It gets the next ones too, so that a process is not split.
    private var taker: (cluster: UInt64, at: Instant)?
    /// In a resize, the shards of the new count that run or stand by at each node.
    private var loads: [NodeID: Int] = [:]
    /// In a resize, no standby begins for a while after one has failed.
    private var pause = (until: Instant.zero, span: Instant.Span.zero)
    private var waitedAt = Instant.zero
    /// Until then, standbys that this coordinator has not heard yet may report.
    private(set) var opensAt = Instant.zero

    /// A standby holds an event for a minute, and may read it 15 s late. For so long, it can have events that a dead process has
    /// handled, and that the next holder cannot name.
    static let holdSpan = Instant.Span.seconds(75)
    /// The time that the bot's hooks have. A hook that blocks the event loop cannot be told from a hang.
    private static let hookSpan = Instant.Span.seconds(5)
    /// An action repeats its order every 2 s.
    private static let orderLife = Instant.Span.seconds(5)
    /// An action pauses while the coordinator changes.
    private static let keepSpan = Instant.Span.seconds(30)
    private static let silence = Instant.Span.seconds(20)
    private static let takerSpan = Instant.Span.seconds(1)
    private static let identifiesMax = 3
    /// In a resize. An action has a timeout of its own.
    private static let patience = Instant.Span.seconds(600)

    subscript(session: SessionID) -> Standby? {
        table[session.shard].flatMap { $0.session == session ? $0 : nil }
    }

    /// The standby that this request to connect became.
    func standby(of request: SessionID) -> Standby? {
        shards[request.request].flatMap { table[$0] }.flatMap {
            $0.session.request == request.request ? $0 : nil
        }
    }

    /// The standbys that began together with this session, or from this request, by ascending shard.
    func cluster(of session: SessionID) -> [Standby] {
        (0..<ClusterClaim.shardsMax).compactMap { standby(of: session.member($0)) }.sorted {
            $0.session.shard < $1.session.shard
        }
    }

    mutating func want(_ holder: SessionID, _ order: StandbyOrder, at now: Instant) {
        if failure?.serial != order.serial { failure = nil }
        guard !isLeaving(holder.shard) else { return }
        wishes[holder.shard] = Wish(order: order, holder: holder, askedAt: now)
        table[holder.shard]?.wantedAt = now
    }

    /// - Returns: false if a standby for this holder has failed already.
    mutating func want(forLeaving holder: SessionID, at now: Instant) -> Bool {
        guard wishes[holder.shard]?.hasFailed != true else { return false }
        wishes[holder.shard] = Wish(holder: holder, askedAt: now)
        table[holder.shard]?.wantedAt = now
        return true
    }

    mutating func withdraw(_ serial: UInt32) { withdrawn = serial }

    private func isWithdrawn(_ shard: Int) -> Bool {
        wishes[shard]?.order.map { $0.serial == withdrawn || $0.serial == failure?.serial } ?? false
    }

    func isLeaving(_ shard: Int) -> Bool { wishes[shard].map { $0.order == nil } ?? false }

    mutating func pass(_ step: SwitchStep, to shard: Int) { table[shard]?.step = step }

    mutating func onVacancy(of shard: Int) { table[shard]?.followsVacancy = true }

    /// - Parameter room: the free places of each node.
    /// - Returns: the shard for which this place is to stand by.
    mutating func take(
        for cluster: UInt64, at node: NodeID, room: @autoclosure () -> [NodeID: Int], _ now: Instant
    ) -> Int? {
        guard now >= opensAt else { return nil }
        if let taker, taker.cluster != cluster, now - taker.at < Self.takerSpan { return nil }
        guard let place = open.firstIndex(where: { wishes[$0].map { $0.order?.node == node } ?? true }) else {
            return nil
        }
        if taker?.cluster != cluster, isAhead(node, room: room()) { return nil }
        if wishes[open[place]] == nil { loads[node, default: 0] += 1 }
        taker = (cluster, now)
        return open.remove(at: place)
    }

    /// - Returns: the shards for which one process of this host is to stand by: those of their holder, or a block of the new count.
    mutating func take(
        for claim: ClusterClaim, at node: NodeID, room: [NodeID: Int], _ leases: LeaseTable, _ resize: Resize,
        _ now: Instant
    ) -> [Int] {
        guard now >= opensAt, !isAhead(node, room: room) else { return [] }
        guard resize.isLive else {
            let wanted = open.filter {
                isLeaving($0) ? leases[$0]?.instance != claim.host : wishes[$0]?.order?.node == node
            }
            return Array(
                wanted.filter { leases[$0]?.process == leases[wanted[0]]?.process }.prefix(claim.size))
        }
        let (counts, needed) = (resize.counts, Set(open))
        func isSettled(_ shard: Int) -> Bool {
            needed.contains(shard) || table[shard] != nil
                || leases[shard % counts.groups]?.report.switching != nil
                || leases[shard].map { $0.phase == .held && !counts.isFormer($0.session) } == true
        }
        let block = open.lazy.map { claim.block(of: $0, count: counts.current) }.first {
            $0.allSatisfy(isSettled)
        }
        let shards = block?.filter(needed.contains) ?? []
        loads[node, default: 0] += shards.count
        return shards
    }

    /// A host with more processes offers more room, and would get ever more of them.
    private func isAhead(_ node: NodeID, room: @autoclosure () -> [NodeID: Int]) -> Bool {
        guard let load = loads[node] else { return false }
        return room().keys.contains { loads[$0] ?? 0 < load && $0 != failure?.node }
    }

    /// Trials leave the room and the turns to all other processes.
    private func allowsTrials(_ leases: LeaseTable, _ resize: Resize) -> Bool {
        wishes.isEmpty && !resize.isUnderWay && !(0..<resize.counts.current).contains(where: leases.isFree)
    }

    /// The highest that is connected, because bots often have further duties on shard 0.
    func trialShard(_ leases: LeaseTable, _ resize: Resize, at now: Instant) -> Int? {
        guard now >= opensAt, allowsTrials(leases, resize) else { return nil }
        return leases.held.last { table[$0] == nil && leases[$0]?.health.gateway == .connected }
    }

    mutating func add(
        _ session: SessionID, _ terms: StandbyReport, isTrial: Bool = false, at node: NodeID, _ now: Instant
    ) {
        open.removeAll { $0 == session.shard }
        shards[session.request] = session.shard
        table[session.shard] = Standby(
            session: session, terms: terms, node: node, wantedAt: now, heardAt: now, progressAt: now,
            isTrial: isTrial)
    }

    mutating func onBeat(of shard: Int, _ report: SessionReport, at node: NodeID, _ now: Instant) {
        if table[shard]?.report?.loadingGuilds != report.loadingGuilds
            || table[shard]?.isReady(at: now) == true
        {
            table[shard]?.progressAt = now
        }
        if case .hung = report.gateway, let standby = table[shard], !standby.isHung, report.progress == .idle,
            cluster(of: standby.session).allSatisfy({ $0.step == nil })
        {
            table[shard]?.silences += 1
        }
        table[shard]?.report = report
        table[shard]?.node = node
        table[shard]?.heardAt = now
        // It may hang already when its `exec` first calls it loaded.
        let isAnswer =
            table[shard]?.answeredAt == nil
            ? report.hasGate && report.loadingGuilds == 0 : table[shard]?.isHung == false
        if isAnswer { table[shard]?.answeredAt = now }
    }

    /// The other shards of a process wait, too.
    mutating func onWaitForTurn(at now: Instant) { waitedAt = now }

    mutating func onPermit(for shard: Int, request: UInt64) {
        if table[shard]?.permitted != request { table[shard]?.identifies += 1 }
        table[shard]?.permitted = request
    }

    /// This coordinator is new, or could hear nobody for a while.
    mutating func excuseSilence(at now: Instant) {
        opensAt = now + Self.orderLife
        for shard in table.keys {
            table[shard]?.heardAt = now + .seconds(-2)
            table[shard]?.wantedAt = now
            if table[shard]?.answeredAt != nil { table[shard]?.answeredAt = now }
        }
    }

    /// The standby has got its shard.
    mutating func onPromotion(of shard: Int) {
        // The other shards of its holder become free in a moment.
        for member in table[shard].map({ cluster(of: $0.session) }) ?? [] {
            table[member.session.shard]?.wantedAt = member.heardAt
        }
        if let standby = table[shard] { shards[standby.session.request] = nil }
        (table[shard], wishes[shard]) = (nil, nil)
        if failure?.shard == shard { (failure, pause.span) = (nil, .zero) }
    }

    /// Ends a standby, with the others of its cluster. If its program had begun to run, that ends its order too.
    mutating func drop(_ shard: Int, hasFailed: Bool, _ leases: inout LeaseTable, at now: Instant) {
        guard let standby = table[shard] else { return }
        for member in cluster(of: standby.session) {
            (table[member.session.shard], shards[member.session.request]) = (nil, nil)
            leases.refuse(member.session)
        }
        guard hasFailed, standby.report != nil, !standby.isTrial else { return }
        open = []
        guard !isLeaving(shard) else {
            for other in leases.shards(ofProcessOn: shard) { wishes[other]?.hasFailed = true }
            return
        }
        guard failure == nil || now >= pause.until else { return }
        failure = .init(shard: shard, node: standby.node, serial: wishes[shard]?.order?.serial ?? 0)
        let span = min(max(pause.span * 2, .seconds(60)), .seconds(1_800))
        pause = (now + span, span)
    }

    /// Before a joint switch, a standby cannot take over from a dead process, so it must not keep the next one from starting.
    mutating func yieldRoom(_ leases: inout LeaseTable, _ resize: Resize, hasRoom: Bool, at now: Instant) {
        guard !hasRoom, resize.joint?.grantsFormer == true, let last = table.keys.max(),
            (0..<(resize.counts.former ?? 0)).contains(where: {
                leases.isFree($0) || leases[$0]?.hasLapsed(at: now) == true
            })
        else { return crowdedSince = nil }
        guard let since = crowdedSince else { return crowdedSince = now }
        guard now - since >= Self.orderLife else { return }
        drop(last, hasFailed: false, &leases, at: now)
        crowdedSince = nil
    }

    /// Whether the holder of a shard is to switch now.
    func areReady(for holder: SessionID, _ resize: Resize, at now: Instant) -> Bool {
        guard resize.isUnderWay else {
            return wishes[holder.shard].map { $0.holder == holder && now - $0.askedAt < Self.orderLife }
                == true
                && table[holder.shard]?.isReady(at: now) == true && !isWithdrawn(holder.shard)
        }
        return resize.isLive && resize.counts.isFormer(holder)
            && resize.counts.places(of: holder.shard).allSatisfy { table[$0]?.isReady(at: now) == true }
    }

    /// Whether a standby has identified under the count that the pool has, or goes to while it runs.
    static func fits(_ session: SessionID, _ terms: StandbyReport, _ resize: Resize) -> Bool {
        terms.shards == resize.counts.current && session.generation == resize.counts.generation
            && session.shard < terms.shards && (!resize.isUnderWay || resize.isLive)
    }

    /// Ends the standbys that have failed or are not needed, and finds the shards that need one.
    mutating func review(_ leases: inout LeaseTable, _ resize: Resize, at now: Instant) {
        wishes = wishes.filter { [leases] shard, wish in
            !resize.isUnderWay && leases[shard]?.session == wish.holder && now - wish.askedAt < Self.keepSpan
        }
        for (shard, standby) in table.sorted(by: { $0.key < $1.key }) {
            let hasMoved = leases[shard].map { $0.phase == .held && !resize.counts.isFormer($0.session) }
            let isWanted =
                standby.isTrial
                ? allowsTrials(leases, resize)
                : resize.isUnderWay ? hasMoved != true : now - standby.wantedAt < Self.keepSpan
            // The first failure ends all standbys of an action, except in the middle of a switch.
            let isMoot = isWithdrawn(shard) && !standby.mayBeSwitching(at: now)
            if !isWanted || isMoot || !Self.fits(standby.session, standby.terms, resize) {
                drop(shard, hasFailed: false, &leases, at: now)
            } else if now - standby.heardAt > (standby.report == nil ? Self.orderLife : Self.silence)
                || now - (standby.answeredAt ?? now) > Self.silence
                || standby.identifies > Self.identifiesMax
                || resize.isUnderWay && now - max(standby.progressAt, waitedAt) > Self.patience
            {
                drop(shard, hasFailed: true, &leases, at: now)
            }
        }
        // A failed deploy says nothing about the code that a resize starts.
        if failure != nil, wishes.isEmpty, !resize.isLive || failure?.serial != 0 {
            (failure, pause) = (nil, (.zero, .zero))
        }
        open = needed(leases, resize, at: now).filter { table[$0] == nil }
        loads = [:]
        guard resize.isLive, !open.isEmpty else { return }
        let moved = leases.held.compactMap { leases[$0] }.filter { !resize.counts.isFormer($0.session) }
        for node in moved.compactMap(\.node) + table.values.map(\.node) { loads[node, default: 0] += 1 }
    }

    private func needed(_ leases: LeaseTable, _ resize: Resize, at now: Instant) -> [Int] {
        guard resize.isLive else {
            return wishes.filter {
                now - $1.askedAt < Self.orderLife
                    && !isWithdrawn($0) && !$1.hasFailed
            }
            .keys.sorted()
        }
        guard now >= pause.until else { return [] }
        if let joint = resize.joint {
            // Dark shards get the room first.
            let isDue =
                joint.stage == .loading && !(0..<(resize.counts.former ?? 0)).contains(where: leases.isFree)
            return isDue ? Array(0..<resize.counts.current) : []
        }
        let holders = leases.held.compactMap { leases[$0] }
            .filter { $0.report.hasGate && resize.counts.isFormer($0.session) }
        let firsts = Dictionary(holders.map { ($0.process, $0.session.shard) }, uniquingKeysWith: min)
        return holders.map { (firsts[$0.process] ?? 0, $0.session.shard) }.sorted(by: <)
            .flatMap { resize.counts.places(of: $1) }
    }
}
