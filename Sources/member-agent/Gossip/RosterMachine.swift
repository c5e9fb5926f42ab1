import GossipCore
import GossipRuntime
import Logging
import Membership
import NIOCore
import Operations
import Sharding
import Synchronization

/// The roster as the runtime drives it: turns letters into its inputs, delivers its answers, and publishes its pictures.
final class RosterMachine: StateMachine {
    /// The services that the roster needs. None of them blocks the loop.
    struct Services: Sendable {
        var pictures: PictureBox
        var known: KnownClusters
        var addresses: AddressWatch<Letter>
        /// The bound address of the HTTP server.
        var http: Address
        /// Asks Discord about an application and posts the answer to the mailbox.
        var askDiscord: @Sendable (ApplicationID) -> Void
        /// Stores group keys, and posts them to the mailbox.
        var keepKeys: @Sendable (Keyring) -> Void
        var historyMessages: AsyncStream<(NodeID, [UInt8])>.Continuation
    }

    private let loop: any EventLoop
    private let log: Logger
    private var roster: Roster
    private var judge: Judge
    private var outbox = RosterOutbox()
    /// Those that the roster has not answered yet. Only a heartbeat has a cluster.
    private var requests: [RequestID: (reply: Reply?, cluster: ClusterIdentity?)] = [:]
    private var hostRequests: [RequestID: (answers: HostAnswers, place: Int)] = [:]
    private var lastRequest: UInt64 = 0
    /// Answers that wait for the next picture, so that a client that then reads the view sees its own change.
    private var answersAwaitingPicture: [() -> Void] = []
    private var reminder: Scheduled<Void>?
    private var pictureTask: (at: Instant, isIdle: Bool, task: Scheduled<Void>)?
    private var pictureAt = Instant.zero
    private var pictureCost = Instant.Span.zero
    private var reporter: ChangeReporter
    private let services: Services

    /// Building pictures of news may take at most a four-hundredth of the loop's time, with one picture a second at least.
    static let picturePeriodMin = Instant.Span.milliseconds(5)
    static let picturePeriodMax = Instant.Span.seconds(1)
    /// In a burst of changes the pause is longer by up to this.
    static let picturePeriodWhileBusy = Instant.Span.seconds(2)
    static let pictureCostFactor = 400
    /// While clients wait for them, they may take a hundredth.
    static let answerCostFactor = 100
    /// For a reader of the members, a tenth.
    static let readerCostFactor = 10
    /// How long an answer waits for its picture at most.
    static let answerDelayMax = Instant.Span.milliseconds(200)

    /// - Parameter founder: the host that founds the voters if there are none; nil if `--bootstrap-expect` says who does.
    init(
        roster: Roster, judge: Judge, loop: any EventLoop, services: Services, founder: Endpoint?, log: Logger
    ) {
        self.roster = roster
        self.judge = judge
        self.loop = loop
        self.services = services
        self.log = log
        let own = roster.node.configuration
        self.reporter = ChangeReporter(
            log: log, applications: roster.settings.applications, own: (own.id, own.name),
            terms: roster.settings.shardTerms)
        reminder = loop.assumeIsolated().scheduleTask(in: Self.reminderDelay) {
            self.reporter.remind(
                self.roster.node.voting, founder: founder, expected: own.voting?.bootstrapExpect ?? 0,
                hasLostState: self.roster.settings.newMeshCommand != nil)
        }
    }

    /// By then the node has found its mesh, if there is one.
    private static let reminderDelay = TimeAmount.seconds(10)

    var nextDeadline: Instant? { Self.nextDeadline(of: &roster) }

    func handle(_ input: Input, into gossip: inout Outbox) {
        swap(&outbox.gossip, &gossip)
        handle(.gossip(input))
        swap(&outbox.gossip, &gossip)
    }

    func read(_ letter: Letter, into gossip: inout Outbox) {
        swap(&outbox.gossip, &gossip)
        read(letter)
        swap(&outbox.gossip, &gossip)
    }

    func finish() { schedulePicture() }

    func cancelRequests() {
        reminder?.cancel()
        sendAnswersAwaitingPicture()
        cancelOpenRequests()
    }

    private func read(_ letter: Letter) {
        switch letter {
        case .input(let input):
            report(input)
            handle(input)
        case .request(let request, let reply):
            lastRequest += 1
            let id = RequestID(lastRequest)
            let input = request(RequestContext(id: id, wall: Clocks.wall(), random: SecureRandom.bytes))
            let cluster: ClusterIdentity? =
                if case .heartbeat(_, let beat) = input { ClusterIdentity(beat.identity) } else { nil }
            requests[id] = (reply, cluster)
            handle(input)
        case .shards(let all, let reply):
            let (answers, wall) = (HostAnswers(count: all.count, reply), Clocks.wall())
            let numbered: [ShardInput.Request] = all.enumerated().map { place, request in
                lastRequest += 1
                hostRequests[RequestID(lastRequest)] = (answers, place)
                let random =
                    if case .beat = request { [UInt8]() } else {
                        SecureRandom.bytes(SessionID.randomByteCount)
                    }
                return (RequestID(lastRequest), request, SessionID(wall, random: random))
            }
            handle(.shards(numbered))
        case .paint(let done):
            answersAwaitingPicture.append(done)
            guard Clocks.monotonic() >= pictureAt + pictureCost * Self.readerCostFactor else { break }
            pictureTask?.task.cancel()
            buildPicture()
        case .persisted(let tokens):
            for token in tokens { handle(.gossip(.persisted(token))) }
        case .advertise(let gossip):
            handle(.advertise(gossip, http: services.http.advertised(beside: gossip)))
        }
    }

    private func report(_ input: RosterInput) {
        switch input {
        case .refusals(let refusals): reporter.report(refusals)
        case .leave: reporter.isLeaving = true
        case .diskError(let error?):
            log.error(
                "cannot write to the state directory; registrations fail until this works again",
                metadata: ["reason": "\(error)"])
        case .diskError(nil): log.notice("writing to the state directory works again")
        default: break
        }
    }

    private func handle(_ input: RosterInput) {
        roster.handle(input, at: Clocks.monotonic(), wall: Clocks.wall(), into: &outbox)
    }

    func react() -> Result<Void, Failure>? {
        defer { outbox.removeAll() }
        var ending: Result<Void, Failure>?
        for (request, answer) in outbox.answers { deliver(answer, to: request) }
        for change in outbox.changes {
            reporter.report(change)
            switch change {
            case .member: services.pictures.lacksMembers.store(true, ordering: .relaxed)
            case .resolveSeeds: services.addresses.resolveSeeds()
            case .discordIsDue(let application): services.askDiscord(application)
            case .keyring(let keyring): services.keepKeys(keyring)
            case .history(let sender, let message): services.historyMessages.yield((sender, message))
            case .startedOver:
                cancelOpenRequests()
                services.known.removeAll()
            case .cloned(let address, isLater: true): ending = .failure(.copy(of: "\(address)"))
            case .left: ending = .success(())
            default: break
            }
        }
        return ending
    }

    private func deliver(_ answer: Answer, to request: RequestID) {
        if case .shard(let answer) = answer, let (answers, place) = hostRequests.removeValue(forKey: request)
        {
            return answers.take(answer, at: place)
        }
        guard let (reply, cluster) = requests.removeValue(forKey: request) else { return }
        if let cluster {
            // If leases are required, the roster must check each heartbeat.
            if answer != .heartbeat(.accepted) {
                services.known.remove(cluster)
            } else if reply != nil, !roster.settings.requireLease {
                services.known.insert(cluster)
            }
        }
        guard let reply else { return }
        switch answer {
        // Only a reservation has no lease. An import makes thousands in a row, and reads no view.
        case .heartbeat, .shard, .rotation, .register(.numbered(_, lease: "")):
            reply.resume(returning: answer)
        default: answersAwaitingPicture.append { reply.resume(returning: answer) }
        }
    }

    private func cancelOpenRequests() {
        for request in requests.values { request.reply?.resume(returning: nil) }
        requests.removeAll()
        for (answers, place) in exchange(&hostRequests, with: [:]).values { answers.take(nil, at: place) }
    }
}

// Timers.
extension RosterMachine {
    /// Reads the deadline in place: a read through `self` would copy the whole roster.
    @inline(never)
    private static func nextDeadline(of roster: inout Roster) -> Instant? { roster.nextDeadline }

    private func schedulePicture() {
        let factor = answersAwaitingPicture.isEmpty ? Self.pictureCostFactor : Self.answerCostFactor
        let share = min(pictureCost, Self.picturePeriodMax) * factor
        var pause = min(max(share, Self.picturePeriodMin), Self.picturePeriodMax)
        let isIdle = answersAwaitingPicture.isEmpty && !Self.hasNews(&roster)
        if isIdle { pause = Self.picturePeriodMax }
        if Self.isBusy(&roster) { pause = min(share * 2, Self.picturePeriodWhileBusy) + pause }
        if Self.isInRush(&roster) { pause = Self.picturePeriodMax + Self.picturePeriodWhileBusy }
        if !answersAwaitingPicture.isEmpty { pause = min(pause, Self.answerDelayMax) }
        let at = pictureAt + pause
        if let pictureTask, isIdle || !pictureTask.isIdle && pictureTask.at <= at { return }
        pictureTask?.task.cancel()
        let delay = max(.zero, at - Clocks.monotonic())
        // Without news, little changes that anybody sees at once.
        let deadline = isIdle ? Pulse.nextBeat : .now() + .nanoseconds(delay.nanoseconds)
        pictureTask = (
            at, isIdle, loop.assumeIsolated().scheduleTask(deadline: deadline) { self.buildPicture() }
        )
    }

    /// Read in place, like the deadline.
    @inline(never)
    private static func hasNews(_ roster: inout Roster) -> Bool { roster.hasNews }

    @inline(never)
    private static func isBusy(_ roster: inout Roster) -> Bool { roster.node.isBusy }

    @inline(never)
    private static func isInRush(_ roster: inout Roster) -> Bool { roster.node.isInRush }

    private func buildPicture() {
        pictureTask = nil
        let (start, hadNews) = (Clocks.threadTime(), Self.hasNews(&roster))
        services.pictures.assessment = judge.assess(
            roster.picture(at: Clocks.monotonic(), wall: Clocks.wall()))
        services.pictures.lacksMembers.store(false, ordering: .relaxed)
        roster.keep(services.pictures.assessment.testimony)
        pictureAt = Clocks.monotonic()
        // The first news after a quiet time is shown at once.
        pictureCost = hadNews ? Clocks.threadTime() - start : .zero
        sendAnswersAwaitingPicture()
    }

    private func sendAnswersAwaitingPicture() {
        for tell in answersAwaitingPicture { tell() }
        answersAwaitingPicture.removeAll(keepingCapacity: true)
    }
}
