/// The protocol of one node, as a state machine without input or output. It is handed inputs and a time, and
/// fills an outbox. `docs/internals/protocol.md` has the rules.
///
/// The state is in parts that know nothing of each other. The extensions in this folder connect them, one
/// subject a file: what follows from a datagram (`Receiving`), who is here (`Members`, `Suspecting`,
/// `Refuting`, `Forgetting`), which nodes to ask (`Probing`, `Joining`), and what to send (`Gossiping`,
/// `Reconciling`).
package struct Node: Sendable {
    /// Only the keyring changes, by `Command.keyring`.
    package internal(set) var configuration: Configuration
    /// This node's own record.
    package internal(set) var own: MemberRecord

    // The members.
    /// All other members.
    var table = MemberTable()
    /// The living members, in the order in which they are probed.
    var ring = ProbeRing()
    var prober: Prober
    var suspicionTimers = SuspicionTimers()
    var clones = CloneWatch()
    var contacts = Contacts()

    // The map and the voters.
    var replica: Replica
    var shares = EntryShares()
    var obsolescence: Obsolescence?
    var catchUp: CatchUp
    /// The time by which tombstones expire.
    var meshTime = MeshTime()
    var electorate: Electorate
    /// How often this node went over to another mesh, without the disk having confirmed it yet.
    var startsOverOpen = 0

    // Datagrams.
    var updates = UpdateQueue<Update>(
        urgencies: Update.Urgency.allCases.count, capacity: Limits.updatesMax)
    /// Entries for the next member on the ring.
    var handOn = UpdateQueue<EntryKey>(urgencies: 1, capacity: Limits.updatesMax)
    var gossipedAt: Instant?
    var rush = Rush()
    var link: Link
    var paths: Paths

    var schedule = Schedule()
    var random: SeededGenerator
    let startedAt: Instant
    /// Nil before the first input.
    var startedAtWall: WallTime?
    var now: Instant
    var wall = WallTime(milliseconds: 0)

    /// - Parameters:
    ///   - restored: what the store held.
    ///   - now: the driver's monotonic clock.
    package init(configuration: Configuration, restored: Restored, now: Instant) {
        self.configuration = configuration
        self.now = now
        startedAt = now
        own = MemberRecord(
            id: configuration.id, incarnation: configuration.incarnation, state: .alive,
            bootTag: UInt32(truncatingIfNeeded: configuration.boot.low), gossip: configuration.gossip,
            http: configuration.http, name: configuration.name, region: configuration.region)
        if let key = configuration.voting?.key { own.sign(by: key) }
        prober = Prober(configuration.timing)
        replica = Replica(writer: configuration.id, signingKey: configuration.voting?.key)
        catchUp = CatchUp(isSynchronised: !configuration.hasSeeds)
        electorate = Electorate(configuration, rows: restored.rows, at: now)
        link = Link(configuration, at: now)
        paths = Paths(configuration.timing)
        random = SeededGenerator(seed: configuration.seed)
        restore(restored)
        schedule[.dial] = now
        schedule[.sweep] = now + Self.sweepPeriod
        if contacts.hasStored { schedule[.verify] = now }
        if !ring.members.isEmpty { startProbing() }
        startCatchingUp()
    }

    /// When the driver has to hand in `.wake` at the latest; nil if no timer runs.
    package var nextDeadline: Instant? {
        let question = Instant.earlier(prober.nextDeadline, suspicionTimers.nextDeadline)
        return Instant.earlier(question, Instant.earlier(schedule.nextDeadline, electorate.nextDeadline))
    }

    /// Handles one input, and fills the outbox with what the driver has to do.
    /// - Parameters:
    ///   - now: the driver's monotonic clock. It never falls.
    ///   - wall: the driver's wall clock, for stamps and tombstones.
    package mutating func handle(_ input: Input, at now: Instant, wall: WallTime, into outbox: inout Outbox) {
        self.wall = wall
        advance(to: now)
        if startedAtWall == nil { start(into: &outbox) }
        switch input {
        case .datagram(let bytes, let source):
            // Timers wait for the next wake. After a pause of this process, the answers that they miss may be
            // among the datagrams that waited.
            receive(bytes, from: source, into: &outbox)
        case .wake:
            runTimers(into: &outbox)
        case .persisted(let token):
            persisted(token, into: &outbox)
        case .command(let command):
            carryOut(command, into: &outbox)
        }
        refreshElectorate(into: &outbox)
    }

    /// Starts the parts that need the wall time and an outbox, with the first input.
    private mutating func start(into outbox: inout Outbox) {
        startedAtWall = wall
        // Members of the store are in their state since before this start. This is the earliest time that is known.
        for position in 0..<table.count { table[position].sinceWall = wall }
        replica.start(at: wall)
        withElectorate(into: &outbox) { electorate, mesh in electorate.start(mesh) }
        refreshElectorate(into: &outbox)
    }

    /// The wall clock has stepped. The times shown for members keep their age.
    package mutating func onClockStep(milliseconds step: Int64) {
        startedAtWall?.shift(by: step)
        for position in 0..<table.count { table[position].sinceWall.shift(by: step) }
    }

    /// Lets time pass. If an input is two periods later than the deadline, this process paused, because it
    /// was suspended or starved. It then probes again instead of blaming others.
    private mutating func advance(to now: Instant) {
        guard now > self.now else { return }
        let patience = prober.period * 2
        let isLate = now - self.now > patience && nextDeadline.map { now - $0 > patience } ?? false
        self.now = now
        link.refill(at: now)
        if isLate { resumeAfterPause() }
    }

    private mutating func runTimers(into outbox: inout Outbox) {
        while let step = prober.nextStep(at: now, members: table) { carryOut(step, into: &outbox) }
        while let timer = suspicionTimers.takeDue(at: now) { suspicionEnds(timer, into: &outbox) }
        if let due = electorate.nextDeadline, due <= now {
            withElectorate(into: &outbox) { electorate, mesh in electorate.wake(mesh) }
        }
        while let timer = schedule.takeDue(at: now) {
            switch timer {
            case .probe:
                probeNext(into: &outbox)
                checkPaths(into: &outbox)
                for (update, urgency) in rush.takeDue(at: now) { enqueue(update, urgency) }
            case .gossip: gossip(into: &outbox)
            case .dial: dial(into: &outbox)
            case .verify: verifyNext(into: &outbox)
            case .catchUp: dialToCatchUp(into: &outbox)
            case .sweep: sweep(into: &outbox)
            case .choose: chooseVoters(into: &outbox)
            case .leave: outbox.events.append(.left)
            }
        }
    }
}
