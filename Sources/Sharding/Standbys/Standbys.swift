import GossipCore

/// The bots that load a shard beside its holder, and the shards that need one (docs/operating/deploying.md). A standby has a session,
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
        var identifies: [Instant] = []
        /// The request that got its last permit.
        var permitted: UInt64?
        /// What its holder has left for it.
        var step: SwitchStep?
        /// Whether its holder has said that it handles no more events.
        var hasHolderEnded = false
        /// `SessionReport.isTrial`. It never takes over, and its end is no failure of the pool.
        var isTrial = false

        var isReserve: Bool { report?.deploy?.isReserve == true }
        /// A reserve holds no events until it is called, so it can follow a dead holder, but cannot switch.
        var isDormant: Bool { isReserve && report?.progress == nil }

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

        func isHeard(at now: Instant) -> Bool { now - heardAt < .seconds(2) }
        func isReady(at now: Instant) -> Bool { isHeard(at: now) && isLoaded && !isDormant }
    }

    /// By shard, under the current count.
    private(set) var table: [Int: Standby] = [:]
    /// The shards of each standby's grant to be, ascending.
    private var shards: [SessionID: [Int]] = [:]
    /// Since when a former shard has had neither a process nor room for one.
    private var crowdedSince: Instant?
    private(set) var failure: StandbySummary.Failure?
    var transfers = Transfers()
    /// One session of each standby that has ended since the last `takeDropped`.
    private var dropped: [SessionID] = []
    /// The shards that need a standby, those of one process together.
    private(set) var open: [Int] = []
    /// The place that got the last one. It gets the next ones too, so that a process is not split.
    private var taker: (cluster: UInt64, at: Instant)?
    /// In a resize, the shards of the new count that run or stand by at each node.
    private var loads: [NodeID: Int]?
    /// In a resize, no standby begins for a while after one has failed.
    private var pause = (until: Instant.zero, span: Instant.Span.zero)
    private(set) var waitedAt = Instant.zero
    /// Until then, standbys that this coordinator has not heard yet may report.
    private(set) var opensAt = Instant.zero

    /// A standby holds an event for a minute, and may read it 15 s late. For so long, it can have events that a dead process has
    /// handled, and that the next holder cannot name.
    static let holdSpan = Instant.Span.seconds(75)
    /// The time that the bot's hooks have. A hook that blocks the event loop cannot be told from a hang.
    private static let hookSpan = Instant.Span.seconds(5)
    private static let silence = Instant.Span.seconds(20)
    private static let takerSpan = Instant.Span.seconds(1)
    private static let identifiesMax = 3
    /// In a resize. An action has a timeout of its own.
    private static let patience = Instant.Span.seconds(600)

    subscript(session: SessionID) -> Standby? {
        table[session.shard].flatMap { $0.session == session ? $0 : nil }
    }

    /// The standbys that began together with this session, or from this request, by ascending shard.
    func cluster(of session: SessionID) -> [Standby] {
        (shards[session.grant] ?? []).compactMap { table[$0] }
    }

    func shards(of session: SessionID) -> [Int] { shards[session.grant] ?? [] }

    mutating func want(_ grant: Grant, for cause: Transfer.Cause, at now: Instant) {
        if let serial = cause.serial, failure?.serial != serial { failure = nil }
        transfers.want(grant, for: cause, at: now)
        for shard in grant.shards { table[shard]?.wantedAt = now }
    }

    mutating func keepReserve(on shard: Int, at now: Instant) {
        guard let reserve = table[shard], reserve.isReserve else { return }
        for member in shards(of: reserve.session) { table[member]?.wantedAt = now }
    }

    /// Whether a reserve could not take over, or has the place that a standby needs.
    private func isInTheWay(_ standby: Standby, at now: Instant) -> Bool {
        guard standby.isDormant else { return false }
        guard let transfer = transfers[standby.session.shard],
            transfer.grant.id.inReserve != standby.session.grant
        else { return standby.isHung }
        return standby.isHung || transfer.isActive(at: now) && !transfer.cause.callsReserve
    }

    mutating func takeDropped() -> [SessionID] { exchange(&dropped, with: []) }

    mutating func pass(_ step: SwitchStep, to shard: Int) { table[shard]?.step = step }

    mutating func onSurrender(of shards: some Sequence<Int>) {
        for shard in shards { table[shard]?.hasHolderEnded = true }
    }

    /// - Returns: the shard for which this place is to stand by.
    mutating func take(for cluster: UInt64, _ bot: Spare, among spares: Spares, _ now: Instant) -> Int? {
        let node = bot.place.node
        guard now >= opensAt else { return nil }
        if let taker, taker.cluster != cluster, now - taker.at < Self.takerSpan { return nil }
        guard let place = open.firstIndex(where: { transfers[$0]?.admits(node, nil) ?? (loads != nil) })
        else {
            return nil
        }
        if taker?.cluster != cluster, isAhead(bot, spares, at: now) { return nil }
        loads?[node, default: 0] += 1
        taker = (cluster, now)
        return open.remove(at: place)
    }

    /// - Returns: the shards for which one process of this host is to stand by: those of their holder, or a block of the new count.
    mutating func take(
        for claim: ClusterClaim, _ host: Spare, among spares: Spares, _ leases: LeaseTable, _ resize: Resize,
        _ ledger: LoadLedger, _ now: Instant
    ) -> [Int] {
        func fit(_ shards: [Int]) -> (UInt64) -> Placement.Fit {
            ledger.fit(of: .init(shards, of: resize.counts.current))
        }
        guard now >= opensAt else { return [] }
        let node = host.place.node
        guard resize.isLive else {
            let wanted = open.filter {
                transfers[$0].map { $0.admits(node, claim) && fit($0.grant.shards)(claim.host).isEnough }
                    == true
            }
            return Array(
                wanted.filter { leases[$0]?.grant.process == leases[wanted[0]]?.grant.process }.prefix(
                    claim.size))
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
        guard fit(shards)(claim.host).isEnough, !isAhead(host, spares, fit: fit(shards), at: now) else {
            return []
        }
        loads?[node, default: 0] += shards.count
        return shards
    }

    private func isAhead(
        _ bot: Spare, _ spares: Spares, fit: (UInt64) -> Placement.Fit = { _ in .easy }, at now: Instant
    ) -> Bool {
        loads.map {
            spares.prefersAnother(to: bot, for: .growth(loads: $0, failed: failure?.node), fit: fit, at: now)
        }
            ?? false
    }

    /// Trials leave the room and the turns to all other processes.
    private func allowsTrials(_ leases: LeaseTable, _ resize: Resize) -> Bool {
        transfers.isEmpty && !resize.isUnderWay && !(0..<resize.counts.current).contains(where: leases.isFree)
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
        precondition(table[session.shard] == nil, "a shard gets a second standby")
        shards[session.grant] = (shards[session.grant, default: []] + [session.shard]).sorted()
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

    mutating func onPermit(for shard: Int, request: UInt64, at now: Instant) {
        if table[shard]?.permitted != request { table[shard]?.identifies.append(now) }
        table[shard]?.permitted = request
    }

    /// This coordinator is new, or could hear nobody for a while.
    mutating func excuseSilence(at now: Instant) {
        opensAt = now + Transfer.life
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
        if let id = table.removeValue(forKey: shard)?.session.grant {
            shards[id] = shards[id] == [shard] ? nil : shards[id]?.filter { $0 != shard }
        }
        if failure?.shard == shard { (failure, pause.span) = (nil, .zero) }
    }

    /// Ends a standby, with the others of its cluster. If its program had begun to run, that ends its order too.
    mutating func drop(_ shard: Int, hasFailed: Bool, _ leases: LeaseTable, at now: Instant) {
        guard let standby = table[shard] else { return }
        for member in shards.removeValue(forKey: standby.session.grant) ?? [] { table[member] = nil }
        dropped.append(standby.session)
        guard hasFailed, standby.report != nil, !standby.isTrial, !standby.isDormant else { return }
        open = []
        let cause = transfers[shard]?.cause
        guard cause != .leaving, cause != .repair, cause != .recycling else {
            for other in leases.shards(ofProcessOn: shard) { transfers.decide(.callOff, on: other) }
            return
        }
        guard failure == nil || now >= pause.until else { return }
        failure = .init(shard: shard, node: standby.node, serial: cause?.serial ?? 0)
        if let serial = cause?.serial { transfers.withdraw(serial) }
        let span = min(max(pause.span * 2, .seconds(60)), .seconds(1_800))
        pause = (now + span, span)
    }

    /// Before a joint switch, a standby cannot take over from a dead process, so it must not keep the next one from starting.
    mutating func yieldRoom(_ leases: LeaseTable, _ resize: Resize, hasRoom: Bool, at now: Instant) {
        guard !hasRoom, resize.joint?.grantsFormer == true, let last = table.keys.max(),
            leases.hasVacancy(below: resize.counts.former ?? 0, at: now)
        else { return crowdedSince = nil }
        guard let since = crowdedSince else { return crowdedSince = now }
        guard now - since >= Transfer.life else { return }
        drop(last, hasFailed: false, leases, at: now)
        crowdedSince = nil
    }

    /// Whether a standby has identified under the count that the pool has, or goes to while it runs.
    static func fits(_ session: SessionID, _ terms: StandbyReport, _ resize: Resize) -> Bool {
        terms.shards == resize.counts.current && session.generation == resize.counts.generation
            && session.shard < terms.shards && (!resize.isUnderWay || resize.isLive)
    }

    /// Ends the standbys that have failed or are not needed, and finds the shards that need one.
    mutating func review(_ leases: LeaseTable, _ resize: Resize, at now: Instant) {
        transfers.review(leases, resize, at: now)
        for (shard, standby) in table.sorted(by: { $0.key < $1.key }) {
            let hasMoved = leases[shard].map { $0.phase == .held && !resize.counts.isFormer($0.session) }
            let isWanted =
                standby.isTrial
                ? allowsTrials(leases, resize)
                : resize.isUnderWay ? hasMoved != true : now - standby.wantedAt < Transfers.keepSpan
            // The first failure ends all standbys of an action, except in the middle of a switch.
            let isMoot = transfers[shard]?.decision == .callOff && !standby.mayBeSwitching(at: now)
            if !isWanted || isMoot || isInTheWay(standby, at: now)
                || !Self.fits(standby.session, standby.terms, resize)
            {
                drop(shard, hasFailed: false, leases, at: now)
            } else if now - standby.heardAt > (standby.report == nil ? Transfer.life : Self.silence)
                || now - (standby.answeredAt ?? now) > Self.silence
                || standby.identifies.count > Self.identifiesMax
                || resize.isUnderWay && now - max(standby.progressAt, waitedAt) > Self.patience
            {
                drop(shard, hasFailed: true, leases, at: now)
            }
        }
        // A failed deploy says nothing about the code that a resize starts.
        if failure != nil, !transfers.all.contains(where: { $0.cause.serial != nil }),
            !resize.isLive || failure?.serial != 0
        {
            (failure, pause) = (nil, (.zero, .zero))
        }
        open = needed(leases, resize, at: now).filter { table[$0] == nil }
        loads = resize.isLive ? [:] : nil
        guard resize.isLive, !open.isEmpty else { return }
        let moved = leases[leases.held].filter { !resize.counts.isFormer($0.session) }
        for node in moved.compactMap(\.holder.node) + table.values.map(\.node) {
            loads?[node, default: 0] += 1
        }
    }

    private func needed(_ leases: LeaseTable, _ resize: Resize, at now: Instant) -> [Int] {
        guard !resize.isLive || now >= pause.until else { return [] }
        if let joint = resize.joint {
            // Dark shards get the room first.
            let isDue =
                joint.stage == .loading && !(0..<(resize.counts.former ?? 0)).contains(where: leases.isFree)
            return isDue ? Array(0..<resize.counts.current) : []
        }
        let holders = transfers.all.filter { $0.isActive(at: now) && $0.decision == .proceed }.flatMap {
            transfer in
            leases[transfer.grant.shards].filter { $0.phase == .held && $0.grant.id == transfer.grant.id }
        }
        let firsts = Dictionary(holders.map { ($0.grant.process, $0.session.shard) }, uniquingKeysWith: min)
        return holders.map { (firsts[$0.grant.process] ?? 0, $0.session.shard) }.sorted(by: <)
            .flatMap { resize.counts.places(of: $1) }
    }
}
