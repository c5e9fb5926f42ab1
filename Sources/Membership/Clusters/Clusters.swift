import GossipCore

/// All clusters that this node knows: their registrations, their numbers, and whether they are up.
///
/// The map is the only source, also for what this node writes itself: a method here appends a `put`, and the
/// change happens when the entry comes back from the map. So nodes with equal maps know the same.
///
/// The node that wrote a cluster's registration is its home. Bots send heartbeats there. Without one for the
/// time to live, the home writes that the cluster is down. When the home itself dies, all nodes see that.
///
/// A home that was restarted does not know which of its clusters still live. So a registration names the run of
/// the home that wrote it, and each run writes it anew at the first heartbeat. Until then no node calls the cluster
/// up (`ClusterState`). Each run also counts its reports from 1, under the new registration (`ReportVersion`).
struct Clusters: Sendable {
    let own: NodeID
    /// The present run of this node.
    let run: UInt32
    let settings: Settings
    var table = ClusterTable()
    var hostOrder = HostOrder()
    var words: [ClusterIdentity: (word: OwnWord, at: Instant)] = [:]
    /// Clusters that are not forgotten.
    private(set) var shownCount = 0
    private(set) var homes = Homes()
    private(set) var numbers = NumberBook()
    /// When to look at a cluster of this home.
    private var deadlines = DeadlineQueue<Int>()
    /// When each node that went away has been gone for the time to live.
    private var absences: [NodeID: Instant] = [:]
    private var absenceDeadlines = DeadlineQueue<NodeID>()
    /// When to look for clusters to forget; nil if they are kept for ever.
    var sweepAt: Instant?
    /// Clusters for which two bots sent heartbeats, and when this was first and last seen.
    private var shared: [ClusterIdentity: (first: Instant, last: Instant)] = [:]

    /// Reads what the disk held.
    init(own: MemberRecord, settings: Settings, _ restored: Restored, members: [Member], at now: Instant) {
        self.own = own.id
        run = own.bootTag
        self.settings = settings
        if settings.retentionDays > 0 { sweepAt = now + Self.sweepPeriod }
        for member in members {
            _ = homes.take(member.record, at: nil)
        }
        for entry in restored.entries where entry.key.space == RetiredNumbers.space {
            numbers.take(retired: entry)
        }
        for entry in restored.entries where entry.key.space == NumberKey.space {
            guard let key = NumberKey(entry.key), let holder = NumberKey.identity(decoding: entry.payload)
            else { continue }
            _ = numbers.take(key, holder: holder)
        }
        for entry in restored.entries {
            guard let identity = RegistrationEntry.identity(of: entry.key),
                let registration = RegistrationEntry(decoding: entry.payload), index(of: identity) == nil
            else { continue }
            let index = table.add(
                ClusterRecord(identity: identity, entry: registration, claim: entry.stamp))
            if isHome(index), !registration.isForgotten {
                keep(index, since: now, lastSeen: registration.lastSeen)
            }
            table[index].number = numbers.number(of: identity, in: registration.fleet)
            table[index].isAnnouncedDown = state(index).downReason != nil
            if !registration.isForgotten { shownCount += 1 }
        }
    }

    var nextDeadline: Instant? {
        Instant.earlier(Instant.earlier(deadlines.next, absenceDeadlines.next), sweepAt)
    }
    var all: Range<Int> { table.all }
    /// Registrations in the map, forgotten ones included.
    var count: Int { table.count }
    var additions: Int { table.additions }

    subscript(index: Int) -> ClusterRecord { _read { yield table[index] } }

    func index(of identity: ClusterIdentity) -> Int? { table.index(of: identity) }

    /// The cluster with this identity, unless it is forgotten.
    func shown(_ identity: String) -> Int? {
        ClusterIdentity(identity).flatMap { index(of: $0) }.flatMap { table[$0].entry.isForgotten ? nil : $0 }
    }

    func isHome(_ index: Int) -> Bool { table[index].home == own }

    /// The stamp under which this node reports a cluster; nil where another node is its home.
    func claim(of identity: ClusterIdentity) -> Stamp? {
        index(of: identity).flatMap { isHome($0) ? table[$0].claim : nil }
    }

    func state(_ index: Int) -> ClusterState {
        let record = table[index]
        if record.entry.isDown {
            return .down(record.entry.block == nil ? .missedBeats : .disconnected, since: record.entry.since)
        }
        let state = homes.state(ofClusterAt: record.home, run: record.entry.run)
        // Nothing proves any more that its shards are connected.
        if record.entry.block != nil, case .down(.nodeDead, let since) = state {
            return .down(.disconnected, since: since)
        }
        if let block = record.entry.block,
            let lapse = homes.lapse(of: record.home, vouchedIn: block.incarnation)
        {
            return lapse
        }
        // Down would mean retired, but a spare runs on while its node restarts.
        if record.entry.isIdle, state.downReason != nil, homes.isBrieflyAway(record.home) { return .unknown }
        return state
    }
}

// Requests of bots.
extension Clusters {
    /// `POST /fleet/register`.
    mutating func register(
        _ id: RequestID, _ registration: Registration, _ secret: LeaseSecret, at moment: Moment,
        into effects: inout Effects
    ) {
        guard let identity = ClusterIdentity(registration.identity), let fleet = FleetName(registration.fleet)
        else {
            // The HTTP side lets no such name through.
            return effects.append(.answer(id, .register(.capReached)))
        }
        let known = index(of: identity)
        if registration.isReservation, let known, !table[known].entry.isForgotten {
            // Its bot may be running already.
            let answer = table[known].number.map { Answer.Register.numbered($0, lease: "") }
            return effects.append(.answer(id, .register(answer ?? .pending(lease: ""))))
        }
        if let known {
            let yields =
                registration.version == Registration.standInVersion && !table[known].entry.isStandIn
                && state(known).downReason == nil
            guard isAllowed(registration.lease, known), !yields else {
                return effects.append(.answer(id, .register(.leasedToAnother)))
            }
            if table[known].entry.block == nil { noteHeartbeat(known, at: moment) }
        } else if !hasRoom(at: moment.wall) {
            return effects.append(.answer(id, .register(.capReached)))
        }
        var entry = entry(registration, fleet, secret, known, at: moment)
        if let known, let block = table[known].entry.block {
            let former = table[known].entry
            // A write would make this node the home, with a state that may be out of date.
            if (entry.version, entry.scrapeTarget) == (former.version, former.scrapeTarget),
                !former.isForgotten, let number = table[known].number
            {
                return effects.append(.answer(id, .register(.numbered(number, lease: secret.text))))
            }
            (entry.block, entry.fleet, entry.isIdle) = (block, former.fleet, former.isIdle)
            if !isHome(known) { entry.block?.incarnation = Incarnation(.max) }
            (entry.isDown, entry.since) = (state(known) != .up, former.since)
        }
        if registration.isReservation { (entry.isDown, entry.leases) = (true, nil) }
        effects.append(.register(id, identity, entry, lease: entry.isReservation ? "" : secret.text))
    }

    private func entry(
        _ registration: Registration, _ fleet: FleetName, _ secret: LeaseSecret, _ known: Int?,
        at moment: Moment
    ) -> RegistrationEntry {
        let former = known.map { table[$0].entry }
        let wasDown = known.map { state($0).downReason != nil } ?? true
        // As in Argus, a registration that names no target keeps the former one.
        let target =
            registration.scrapeTarget.isEmpty ? former?.scrapeTarget ?? "" : registration.scrapeTarget
        let leases = former?.leases?.succeeded(by: secret, presented: registration.lease)
        return RegistrationEntry(
            fleet: fleet, isDown: false, since: wasDown ? moment.wall : former?.since ?? moment.wall,
            lastSeen: moment.wall, version: registration.version, scrapeTarget: target,
            leases: leases ?? LeaseHashes(current: LeaseHashes.hash(secret.text)), run: run
        ).keepingUnknownFields(of: former)
    }

    /// `POST /fleet/heartbeat`. A cluster that sends its heartbeats here is up, and this node is its home.
    mutating func heartbeat(
        _ id: RequestID, _ heartbeat: HeartbeatBody, at moment: Moment, into effects: inout Effects
    ) {
        guard let index = shown(heartbeat.identity) else {
            return effects.append(.answer(id, .heartbeat(.unknownIdentity)))
        }
        if table[index].entry.block != nil {
            take(metrics: heartbeat.digest, of: index, at: moment.now, into: &effects)
            return effects.append(.answer(id, .heartbeat(.accepted)))
        }
        if let refusal = refusal(ofStandIn: heartbeat, index, at: moment.wall) {
            return effects.append(.answer(id, .heartbeat(refusal)))
        }
        guard isAllowed(heartbeat.lease, index) else {
            if state(index).downReason == nil { noteShared(index, at: moment.now) }
            return effects.append(.answer(id, .heartbeat(.leasedToAnother)))
        }
        noteLease(heartbeat.lease, index, at: moment.now)
        noteHeartbeat(index, at: moment)
        let isDown = state(index).downReason != nil
        let isChange = isDown || !isHome(index)
        let identity = table[index].identity
        // Once a day, so that all nodes know how long it is gone if its home dies.
        let isOld = moment.wall.age(of: table[index].entry.lastSeen) > Self.dayMilliseconds
        if isChange || isOld || table[index].entry.run != run {
            var entry = table[index].entry
            if isDown { entry.since = moment.wall }
            entry.isDown = false
            entry.lastSeen = moment.wall
            put(entry, of: identity, into: &effects)
        }
        // The report follows the registration that it counts under.
        effects.append(.report(identity, heartbeat.digest, isUrgent: isChange))
        effects.append(.answer(id, .heartbeat(.accepted)))
    }

    /// `exec` leaves a cluster to a bot that reports itself, unless that is down and was not heard in the present run of the
    /// program.
    /// - Returns: `unknownIdentity` if the place has to register; nil if the heartbeat counts.
    private func refusal(
        ofStandIn heartbeat: HeartbeatBody, _ index: Int, at wall: WallTime
    ) -> Answer.Heartbeat? {
        guard let fleet = heartbeat.standInFleet else { return nil }
        let (entry, uptime) = (table[index].entry, heartbeat.digest?.uptimeSeconds ?? 0)
        if entry.isStandIn { return entry.fleet.text == fleet ? nil : .unknownIdentity }
        let isLeft = state(index).downReason != nil && Double(wall.age(of: entry.lastSeen)) > uptime * 1_000
        return isLeft ? .unknownIdentity : .leasedToAnother
    }

    /// Notices two bots with one identity. Each registration gives a new lease. So a former one shows a second bot if
    /// the newest was heard before, or if another node hears the cluster too.
    private mutating func noteLease(_ lease: String?, _ index: Int, at now: Instant) {
        guard let leases = table[index].entry.leases, let hash = lease.map(LeaseHashes.hash) else { return }
        if hash == leases.current {
            table[index].isNewestLeaseHeard = true
        } else if hash == leases.former, table[index].isNewestLeaseHeard || !isHome(index) {
            noteShared(index, at: now)
        }
    }

    private mutating func noteShared(_ index: Int, at now: Instant) {
        let identity = table[index].identity
        let known = shared[identity].flatMap { now - $0.last < settings.timeToLive ? $0.first : nil }
        shared[identity] = (first: known ?? now, last: now)
    }

    /// The clusters for which two bots send heartbeats. A bot that was just replaced may send one more.
    func sharedIdentities(at now: Instant) -> [ClusterIdentity] {
        shared.filter {
            $0.value.last - $0.value.first >= .seconds(60) && now - $0.value.last < settings.timeToLive
        }
        .keys.sorted()
    }

    /// Whether a request with this lease may act for a cluster.
    private func isAllowed(_ lease: String?, _ index: Int) -> Bool {
        let entry = table[index].entry
        guard settings.requireLease, !entry.isStandIn, entry.block == nil, let leases = entry.leases else {
            return true
        }
        return leases.accepts(lease)
    }

    func put(
        _ entry: RegistrationEntry, of identity: ClusterIdentity, into effects: inout Effects
    ) {
        var entry = entry
        entry.run = run
        effects.append(.put(RegistrationEntry.key(of: identity), payload: entry.encoded(), token: nil))
    }
}

// The time to live.
extension Clusters {
    mutating func noteHeartbeat(_ index: Int, at moment: Moment) {
        guard isHome(index) else { return }
        table[index].keeping?.lastBeat = moment.now
        table[index].keeping?.lastSeen = moment.wall
        arm(index, at: moment.now + timeToLive(index))
    }

    private func timeToLive(_ index: Int) -> Instant.Span {
        table[index].entry.block == nil ? settings.timeToLive : Self.hostSilence
    }

    /// Begins to wait for heartbeats of a cluster, for one full time to live from `instant`.
    private mutating func keep(_ index: Int, since instant: Instant, lastSeen: WallTime) {
        table[index].keeping = Keeping(lastBeat: instant, lastSeen: lastSeen)
        if !table[index].entry.isDown { arm(index, at: instant + timeToLive(index)) }
    }

    /// Makes sure that `wake` looks at the cluster by `instant`. An earlier deadline in the queue is enough:
    /// when it comes, `wake` finds nothing due, and sets the next one.
    private mutating func arm(_ index: Int, at instant: Instant) {
        if let armed = table[index].keeping?.armed, armed <= instant { return }
        table[index].keeping?.armed = instant
        deadlines.add(index, at: instant)
    }

    /// Writes which clusters of this home missed their heartbeats, and retires the idle ones of homes that stay away.
    mutating func wake(at moment: Moment, into effects: inout Effects) {
        while let (due, home) = absenceDeadlines.takeDue(at: moment.now) {
            guard absences[home] == due else { continue }
            absences[home] = nil
            guard homes.isGone(home) else { continue }
            homes.onLongAbsence(of: home)
            for index in all where table[index].home == home && table[index].entry.isIdle {
                announce(index, into: &effects)
            }
        }
        while let (due, index) = deadlines.takeDue(at: moment.now) {
            guard let keeping = table[index].keeping, keeping.armed == due else { continue }
            table[index].keeping?.armed = nil
            guard isHome(index), !table[index].entry.isDown else { continue }
            let end = keeping.lastBeat + timeToLive(index)
            guard end <= moment.now else {
                arm(index, at: end)
                continue
            }
            var entry = table[index].entry
            entry.isDown = true
            entry.since = moment.wall
            entry.lastSeen = max(entry.lastSeen, keeping.lastSeen)
            put(entry, of: table[index].identity, into: &effects)
        }
    }
}

// News from the map and from the failure detector.
extension Clusters {
    /// After a start, asks for the numbers that clusters of this home lack.
    func start(into effects: inout Effects) {
        for index in all where isHome(index) && table[index].number == nil && !table[index].entry.isForgotten
        {
            effects.append(.wantNumber(table[index].numberRequest))
        }
    }

    /// A member appeared, or changed its state.
    mutating func take(_ member: MemberRecord, at moment: Moment, into effects: inout Effects) {
        let wasHere = homes.isHere(member.id)
        guard homes.take(member, at: moment.wall) else { return }
        if wasHere, homes.isGone(member.id) {
            absences[member.id] = moment.now + settings.timeToLive
            absenceDeadlines.add(member.id, at: moment.now + settings.timeToLive)
        }
        for index in all where table[index].home == member.id { announce(index, into: &effects) }
    }

    /// The map took a registration.
    mutating func take(registration entry: Entry, at moment: Moment, into effects: inout Effects) {
        guard let identity = RegistrationEntry.identity(of: entry.key),
            let registration = RegistrationEntry(decoding: entry.payload)
        else { return }
        let known = index(of: identity)
        if let known, entry.stamp < table[known].claim { return }
        let former = known.map { table[$0] }
        let index =
            known ?? table.add(ClusterRecord(identity: identity, entry: registration, claim: entry.stamp))
        table[index].entry = registration
        table[index].claim = entry.stamp
        shownCount += (registration.isForgotten ? 0 : 1) - (former?.entry.isForgotten == false ? 1 : 0)
        if former?.entry.leases != registration.leases { table[index].isNewestLeaseHeard = false }
        if former?.entry.fleet != registration.fleet || former?.entry.isForgotten != registration.isForgotten
        {
            effects.append(
                .tell(
                    registration.isForgotten
                        ? .clusterForgotten(identity: identity.text)
                        : .clusterRegistered(identity: identity.text, fleet: registration.fleet.text)))
            table[index].number = numbers.number(of: identity, in: registration.fleet)
            if let former { effects.append(.dropNumber(former.numberRequest)) }
        }
        if isHome(index), !registration.isForgotten {
            if table[index].keeping == nil { keep(index, since: moment.now, lastSeen: moment.wall) }
            tellNumber(index, into: &effects)
        } else if let keeping = table[index].keeping {
            if registration.isDown, former?.entry.run == run, former?.entry.isReservation == false,
                moment.now - keeping.lastBeat < timeToLive(index), former?.entry.block == nil
            {
                // A former home, cut off when the cluster moved here, calls it down. But it sends heartbeats
                // here, in this run.
                var entry = former?.entry ?? registration
                entry.isDown = false
                entry.lastSeen = max(registration.lastSeen, keeping.lastSeen)
                return put(entry, of: identity, into: &effects)
            }
            table[index].keeping = nil
            effects.append(.dropNumber(table[index].numberRequest))
            effects.append(.stopReports(identity))
        }

        if registration.isForgotten {
            table[index].isAnnouncedDown = false
            effects.append(.dropReports(identity))
        }
        announce(index, into: &effects)
    }

    /// The map took a number.
    mutating func take(number entry: Entry, into effects: inout Effects) {
        guard let key = NumberKey(entry.key), let holder = NumberKey.identity(decoding: entry.payload)
        else { return }
        renumber(numbers.take(key, holder: holder), key, into: &effects)
    }

    mutating func take(retired entry: Entry) { numbers.take(retired: entry) }

    /// The map has removed an obsolete entry.
    mutating func remove(_ key: EntryKey, into effects: inout Effects) {
        if let identity = RegistrationEntry.identity(of: key) {
            table.remove(identity)
            shared[identity] = nil
            words[identity] = nil
        } else if let key = NumberKey(key), let holder = numbers.remove(key) {
            renumber([holder], key, into: &effects)
        }
    }

    mutating func drop(home: NodeID) { homes.drop(home) }

    private mutating func renumber(
        _ identities: [ClusterIdentity], _ key: NumberKey, into effects: inout Effects
    ) {
        for identity in identities {
            guard let index = index(of: identity), table[index].entry.fleet == key.fleet else { continue }
            let number = numbers.number(of: identity, in: key.fleet)
            guard number != table[index].number else { continue }
            table[index].number = number
            effects.append(.repaint(identity))
            if let number {
                let change = Change.clusterNumbered(
                    identity: identity.text, fleet: key.fleet.text, number, home: table[index].home)
                effects.append(.tell(change))
            }
            tellNumber(index, into: &effects)
        }
    }

    /// Passes on the number of a cluster. If it has none, only the cluster's home asks for one. Registrations may wait at several
    /// nodes, if a bot registered at all of them at once.
    private func tellNumber(_ index: Int, into effects: inout Effects) {
        let record = table[index]
        if record.number != nil {
            effects.append(.dropNumber(record.numberRequest))
        } else if isHome(index), !record.entry.isForgotten {
            effects.append(.wantNumber(record.numberRequest))
        }
        effects.append(.numbered(record.identity, record.numberKey))
    }

    /// Something about a cluster changed. Says so if it went up or down.
    private mutating func announce(_ index: Int, into effects: inout Effects) {
        let (identity, home) = (table[index].identity, table[index].home)
        effects.append(.repaint(identity))
        let state = state(index)
        let reason = state.downReason
        guard state != .unknown, !table[index].entry.isForgotten, homes.isKnown(home),
            (reason != nil) != table[index].isAnnouncedDown
        else { return }
        table[index].isAnnouncedDown = reason != nil
        effects.append(
            .tell(
                reason.map { .clusterDown(identity: identity.text, $0, home: home) }
                    ?? .clusterUp(identity: identity.text, home: home)))
    }
}
