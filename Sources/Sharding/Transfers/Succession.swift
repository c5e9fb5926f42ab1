import GossipCore

/// Decides which processes get a successor, and leads both through the transfer (docs/internals/switching.md). It changes no
/// lease: the coordinator carries out its commands after each call that takes `PoolFacts`.
struct Succession: Sendable {
    private(set) var standbys = Standbys()
    private var repairs = Repairs()
    /// A restart has begun all repairs anew, so until then their standbys have the code that it wants.
    private var keepsRepairsUntil = Instant.zero
    private var receivers = Receivers()
    private var recycling = Recycling()
    private var commands: [LeaseCommand] = []

    mutating func takeCommands() -> [LeaseCommand] {
        standbys.takeDropped().map(LeaseCommand.refuse) + exchange(&commands, with: [])
    }

    // MARK: Causes

    /// An operator wants standbys to take over from the process whose session on this shard began at `since`.
    mutating func onOrder(_ order: StandbyOrder, for shard: Int, since: WallTime, _ pool: PoolFacts)
        -> CoordinatorAnswer
    {
        // No session began then. An action that has stopped withdraws its orders in this way.
        if since.milliseconds == 0 { standbys.transfers.withdraw(order.serial) }
        switch order.purpose {
        case .move, .canary: return onMove(order, for: shard, since: since, pool)
        case .keepReserve: standbys.keepReserve(on: shard, at: pool.now)
        case .recallReserve: recallReserve(order, on: shard, since: since, pool)
        case .dismissReserve: dismissReserve(on: shard, pool)
        }
        return .ended
    }

    private mutating func onMove(_ order: StandbyOrder, for shard: Int, since: WallTime, _ pool: PoolFacts)
        -> CoordinatorAnswer
    {
        guard let lease = pool.leases[shard], lease.phase == .held, lease.session.madeAt == since else {
            return .notFound
        }
        // If a shard of its cluster has switched or is not heard, a standby for the others would split the cluster.
        let cluster = pool.leases[lease.grant.shards]
        guard cluster.count == 1 || cluster.allSatisfy({ $0.phase == .held && $0.seat.heardAt != nil }) else {
            return .ended
        }
        onAction(on: shard, pool)
        if let standby = standbys.table[shard], standby.report?.deploy?.generation ?? .max < order.generation,
            !standby.mayBeSwitching(at: pool.now)
        {
            dropStandby(on: shard, hasFailed: false, pool)
        }
        for holder in pool.leases[pool.leases.shards(ofProcessOn: shard)] {
            standbys.want(holder.grant, for: .order(order), at: pool.now)
        }
        standbys.review(pool.leases, pool.resize, at: pool.now)
        return .ended
    }

    /// An operator's action brings its own processes, with the code that is on the disks now.
    mutating func onAction(on shard: Int, _ pool: PoolFacts) {
        dismissReserve(on: shard, pool)
        if pool.now >= keepsRepairsUntil { callOffRepair(on: shard, pool) }
    }

    mutating func onRollingRestart(_ pool: PoolFacts) {
        for transfer in standbys.transfers.all { callOffRepair(on: transfer.grant.shards[0], pool) }
        repairs.removeAll(except: standbys.transfers)
        keepsRepairsUntil = pool.now + Repair.restartSpan
    }

    /// The former holder of this grant's shards is back, and answers on so many.
    mutating func onComeback(against grant: Grant, with shards: Int, _ pool: PoolFacts) {
        callOffRepair(on: grant.shards[0], pool)
        standbys.transfers.want(grant, for: .comeback, at: pool.now)
        displace(grant, by: shards, pool)
    }

    mutating func recycle(_ pool: PoolFacts) {
        switch recycling.review(standbys, pool) {
        case .replace(let grant): standbys.want(grant, for: .recycling, at: pool.now)
        case .callOff(let grant):
            // In the middle of a switch, the transfer goes on.
            standbys.want(grant, for: .recycling, at: pool.now)
            callOffRepair(on: grant.shards[0], pool)
        case nil: break
        }
    }

    /// The `exec` of this holder has got SIGTERM.
    /// - Returns: whether a standby has started, or can.
    private mutating func relieve(_ lease: Lease, _ pool: PoolFacts) -> Bool {
        let shard = lease.session.shard
        guard pool.conditions.allowsStandbys, !pool.resize.isUnderWay,
            standbys.table[shard] != nil
                || pool.spares.hasRoom(
                    besides: lease.holder.instance, fit: pool.fit(ofStandbyOn: lease.grant.shards),
                    at: pool.now)
        else { return false }
        let isNew = standbys.transfers[of: lease.session]?.cause != .leaving
        for holder in isNew ? pool.leases[pool.leases.shards(ofProcessOn: shard)] : [lease] {
            standbys.want(holder.grant, for: .leaving, at: pool.now)
        }
        if isNew { standbys.review(pool.leases, pool.resize, at: pool.now) }
        return standbys.transfers[of: lease.session]?.decision != .callOff
    }

    // MARK: Standbys

    /// - Returns: the shard for which a client of single shards is to stand by.
    mutating func takeShard(for cluster: UInt64, _ bot: Spare, among spares: Spares, _ now: Instant) -> Int? {
        standbys.take(for: cluster, bot, among: spares, now)
    }

    /// - Returns: the shards for which one process of this host is to stand by.
    mutating func takeShards(for claim: ClusterClaim, _ host: Spare, _ pool: PoolFacts) -> [Int]? {
        guard !claim.hasFailedTrial else { return nil }
        var shards: [Int] = []
        if pool.resize.isLive, pool.resize.joint == nil, pool.now >= standbys.opensAt {
            let choice = ClusterChoice(claim: claim, leases: pool.leases, resize: pool.resize, now: pool.now)
            shards = choice.straddling(standbys)
        }
        let isStraddling = !shards.isEmpty
        guard pool.conditions.allowsStandbys, isStraddling || !standbys.open.isEmpty else { return nil }
        if !isStraddling {
            shards = standbys.take(
                for: claim, host, among: pool.spares, pool.leases, pool.resize, pool.ledger, pool.now)
        }
        guard !shards.isEmpty else { return nil }
        let transfer = standbys.transfers[shards[0]]
        let repaired = transfer?.cause == .repair ? transfer?.grant.id : nil
        let need = Placement.Need.cluster(
            shards, suspects: repaired.flatMap { repairs[$0]?.suspects } ?? [],
            home: transfer?.cause == .recycling ? transfer?.grant.holder.instance : nil)
        if isStraddling || repaired != nil || transfer?.cause == .leaving || transfer?.cause == .recycling,
            pool.spares.prefersAnother(
                to: host, for: need, fit: pool.fit(ofStandbyOn: shards), isStandby: !isStraddling,
                at: pool.now
            )
        {
            return nil
        }
        if let repaired { repairs[repaired]?.onStandby(at: claim.host) }
        return shards
    }

    mutating func addStandby(
        _ session: SessionID, _ terms: StandbyReport, isTrial: Bool = false, at node: NodeID, _ now: Instant
    ) {
        standbys.add(session, terms, isTrial: isTrial, at: node, now)
    }

    mutating func onBeat(ofStandbyOn shard: Int, _ report: SessionReport, at node: NodeID, _ now: Instant) {
        standbys.onBeat(of: shard, report, at: node, now)
    }

    mutating func onPermit(for shard: Int, request: UInt64, at now: Instant) {
        standbys.onPermit(for: shard, request: request, at: now)
    }

    mutating func onWaitForTurn(at now: Instant) { standbys.onWaitForTurn(at: now) }
    mutating func onSurrender(of shards: some Sequence<Int>) { standbys.onSurrender(of: shards) }
    mutating func onPromotion(of shard: Int) { standbys.onPromotion(of: shard) }
    mutating func excuseSilence(at now: Instant) { standbys.excuseSilence(at: now) }

    mutating func dropStandby(on shard: Int, hasFailed: Bool, _ pool: PoolFacts) {
        standbys.drop(shard, hasFailed: hasFailed, pool.leases, at: pool.now)
    }

    mutating func reviewStandbys(_ pool: PoolFacts) {
        standbys.review(pool.leases, pool.resize, at: pool.now)
        standbys.yieldRoom(pool.leases, pool.resize, hasRoom: pool.supervisor.health.spares > 0, at: pool.now)
    }

    // MARK: Reserves

    /// Makes a holder that has switched to a canary the standby of its shard. A canary can crash before that holder's next beat.
    mutating func addReserve(after lease: Lease, of count: Int, at now: Instant) {
        let shard = lease.session.shard
        guard standbys.transfers[of: lease.session]?.cause.purpose == .canary, lease.switchedAt != nil,
            standbys.table[shard] == nil,
            lease.report.deploy?.canReturn == true, let node = lease.holder.node
        else { return }
        var (terms, report) = (StandbyReport(shards: count), lease.report)
        (terms.instance, terms.cluster, terms.wantsShortLease) = (
            lease.holder.instance, lease.holder.cluster, lease.grant.isShort
        )
        report.progress = nil
        report.deploy?.isReserve = true
        standbys.add(lease.session.inReserve, terms, at: node, now)
        standbys.onBeat(of: shard, report, at: node, now)
    }

    /// A dormant reserve beats quickly, because only the answer tells it of its promotion.
    func step(forReserveOn shard: Int, at now: Instant) -> SwitchStep {
        standbys.transfers[shard].map { $0.isActive(at: now) && $0.cause.callsReserve } == true
            ? .standBy : .pace(milliseconds: 250)
    }

    private mutating func recallReserve(
        _ order: StandbyOrder, on shard: Int, since: WallTime, _ pool: PoolFacts
    ) {
        standbys.keepReserve(on: shard, at: pool.now)
        guard let lease = pool.leases[shard], lease.phase == .held, lease.session.madeAt == since,
            lease.seat.hasBeaten,
            let reserve = standbys.table[shard], reserve.isReserve, reserve.isHeard(at: pool.now)
        else { return }
        standbys.want(lease.grant, for: .order(order), at: pool.now)
        // A canary that hangs cannot take part in a switch.
        let canary = pool.holder(of: lease)
        if canary.connected.isEmpty, standbys.process(for: lease.grant, pool)?.outdoes(canary) == true {
            commands.append(.end(shard: shard))
        }
    }

    private mutating func dismissReserve(on shard: Int, _ pool: PoolFacts) {
        if standbys.table[shard]?.isDormant == true { dropStandby(on: shard, hasFailed: false, pool) }
    }

    // MARK: Steps of a switch

    /// A joint switch takes the holder's beat, if the holder has a part in it.
    /// - Returns: nil for a holder that can only stop.
    func procedure(
        for holder: SessionID, _ report: SessionReport, _ joint: inout JointSwitch?, at now: Instant
    )
        -> Transfer.Procedure?
    {
        if report.switching != nil { return .inPlace }
        if report.canYield, let transfer = standbys.transfers[of: holder], transfer.isActive(at: now),
            case .yield(let rival) = transfer.decision
        {
            return .yield(to: rival)
        }
        guard report.hasGate else { return nil }
        return joint == nil
            ? .single : .joint(parts: joint?.onBeat(ofHolder: holder, report.progress, at: now))
    }

    /// What a holder has to do, whatever the cause and the form of its transfer.
    mutating func order(
        forHolder lease: Lease, _ report: SessionReport, _ procedure: Transfer.Procedure, _ pool: PoolFacts
    )
        -> Switching.Order?
    {
        let (holder, counts) = (lease.session, pool.resize.counts)
        let isRelieved = procedure == .single && report.isLeaving && relieve(lease, pool)
        let parties = SwitchParties(holder, report.progress, procedure, standbys, counts)
        parties.relay(to: &standbys, pool)
        guard let phase = parties.phase(standbys, pool) else { return nil }
        let order = SwitchForm.of(holder, report, standbys, pool).order(
            in: phase, for: standbys.transfers[of: holder]?.cause, shards: counts.current)
        // Beats bring a canary's figures, and their answers the order to switch back.
        let isCanary = standbys.table[holder.shard]?.isReserve == true && report.progress == .idle
        return order ?? (isRelieved ? .step(.wait) : isCanary ? .step(.pace(milliseconds: 250)) : nil)
    }

    /// Outside a joint switch.
    func step(forStandby session: SessionID, _ progress: SwitchProgress, _ resize: Resize) -> SwitchStep? {
        if case .reopen = standbys[session]?.step { return standbys[session]?.step }
        guard progress == .idle else { return nil }
        // It may wait many minutes for the identifies of its group.
        let isFar =
            resize.isLive
            && resize.counts.successors(of: session.shard).contains {
                standbys.table[$0]?.report?.gateway != .connected
            }
        return standbys[session]?.step ?? (isFar ? .rest : nil)
    }

    // MARK: Repairs

    /// Forgets old repairs, and takes on those that a coordinator before this term has begun.
    mutating func reviewRepairs(in term: UInt64, _ pool: PoolFacts) {
        repairs.expire(standbys.transfers, pool)
        guard !pool.resize.isUnderWay, pool.now >= standbys.opensAt else { return }
        let inherited = standbys.table.filter { !$1.isTrial && !$1.session.wasGranted(in: term) }
        for lease in pool.leases[inherited.keys.sorted()]
        where lease.phase == .held && lease.isOfClaim && lease.health.isDark
            && standbys.transfers[of: lease.session] == nil
        {
            beginRepair(of: lease.grant, pool)
        }
    }

    /// Compares a holder with its successor.
    /// - Parameter lacksRoom: whether a cluster without any process waits for room.
    mutating func follow(_ transfer: Transfer, lacksRoom: Bool, _ pool: PoolFacts) {
        guard let lease = pool.leases[transfer.grant.shards[0]], lease.grant.id == transfer.grant.id,
            lease.phase == .held
        else { return }
        guard transfer.cause == .repair else {
            // The holder has recovered, so its cause begins the transfer anew.
            if case .yield(let rival) = transfer.decision, pool.holder(of: lease).connected.count >= rival {
                standbys.transfers.remove(of: transfer.grant)
            }
            return
        }
        let (grant, holder) = (lease.grant, pool.holder(of: lease))
        let standby = standbys.process(for: grant, pool)
        let verdict = repairs[grant.id]?.judge(
            holder, standby, waitedAt: standbys.waitedAt, patience: pool.conditions.moveAfter, at: pool.now)
        guard let verdict else { return }
        for grant in pool.grants(withProcessOf: grant) { standbys.want(grant, for: .repair, at: pool.now) }
        if verdict == .callOff || transfer.decision == .callOff || lacksRoom && !holder.connected.isEmpty {
            callOffRepair(on: grant.shards[0], pool)
        } else if verdict == .yield, let standby {
            replace(grant, by: standby, pool)
        }
    }

    /// - Parameter promised: the shards of the repairs that are under way. A new one adds its own.
    mutating func onFailing(_ lease: Lease, promised: inout Int, _ pool: PoolFacts) {
        let grant = pool.grants(withProcessOf: lease.grant)[0]
        switch repairs.decision(forFailing: lease, promised: promised, standbys, pool) {
        case .wait, .keep: break
        case .startStandby:
            beginRepair(of: grant, pool)
            promised += pool.shards(withProcessOf: grant).count
        case .yield(let standby): replace(grant, by: standby, pool)
        case .stopFirst: commands.append(.vacate(lease))
        }
    }

    private mutating func beginRepair(of grant: Grant, _ pool: PoolFacts) {
        repairs[grant.id] = repairs[grant.id] ?? Repair(at: grant.holder.instance, pool.now)
        if let bot = grant.holder.place { commands.append(.avoid(bot)) }
        for grant in pool.grants(withProcessOf: grant) { standbys.want(grant, for: .repair, at: pool.now) }
    }

    private mutating func callOffRepair(on shard: Int, _ pool: PoolFacts) {
        guard let transfer = standbys.transfers[shard],
            transfer.cause == .repair || transfer.cause == .recycling,
            standbys.table[shard]?.mayBeSwitching(at: pool.now) != true
        else { return }
        for grant in pool.grants(withProcessOf: transfer.grant) {
            for shard in grant.shards { standbys.drop(shard, hasFailed: false, pool.leases, at: pool.now) }
            standbys.transfers.remove(of: grant)
            repairs[grant.id]?.onCallOff(patience: pool.conditions.moveAfter, at: pool.now)
        }
    }

    private mutating func replace(_ grant: Grant, by standby: Repair.Process, _ pool: PoolFacts) {
        guard standbys.table[grant.shards[0]]?.isHeard(at: pool.now) == true else { return }
        for grant in pool.grants(withProcessOf: grant) { displace(grant, by: standby.connected.count, pool) }
    }

    /// A successor answers more. An `exec` that cannot set its program aside has to stop it.
    private mutating func displace(_ grant: Grant, by shards: Int, _ pool: PoolFacts) {
        standbys.transfers.decide(.yield(to: shards), on: grant.shards[0])
        if !pool.conditions.allowsAges || !pool.leases[grant.shards].contains(where: \.report.canYield) {
            commands.append(.end(shard: grant.shards[0]))
        }
    }

    // MARK: Receivers

    /// This session can receive the events of its shard: from that time on, or earlier ones too.
    mutating func noteReceiver(_ session: SessionID, since: Instant?) {
        receivers.note(session, since: since)
    }

    mutating func forgetReceivers() { receivers = Receivers() }

    func absence(of offer: ClusterOffer, _ request: SessionID, at now: Instant) -> Absence {
        receivers.absence(of: offer, request, at: now)
    }
}
