import GossipCore

/// The open requests of this node's bots. Each one is a question to the coordinator of its pool, and is
/// repeated until the answer comes. A node keeps nothing else about sessions, except with
/// `--without-majority run`.
struct BotRequests: Sendable {
    fileprivate struct Request: Sendable {
        /// nil if no bot waits for the answer.
        var id: RequestID?
        var application: ApplicationID
        var question: ShardQuestion
        var since: Instant
        /// When each of the last repetitions was sent; the newest is last.
        var askedAt: [Instant]
        var repetitions: UInt64 = 0
        /// `CoordinatorRoute.turn` at its start.
        var turn: UInt64 = 0
        /// Whether the last repetition was only a check that answers arrive.
        var isHeldBack = false
        /// Whether the question itself has left, and not only checks.
        var wasSent = false
        /// The nodes to which the question was sent. Only they can answer it.
        var asked: Set<NodeID> = []
        /// The coordinator to which the question itself was last sent directly.
        var triedCoordinator: NodeID?
        /// Whether the coordinator said that slow voters are deciding a shard for this connect.
        var isBeingGranted = false
        /// Whether its bot was told to ask again, and the request is kept for that.
        var isParked: Bool { isBeingGranted && id == nil }
        var isEnd: Bool { question.endedSession != nil }
        /// Whether it is of use even if its answer is lost.
        var givesBack: Bool { if case .giveBack = question { true } else { isEnd } }
    }

    private let own: NodeID
    private var requests: [UInt64: Request] = [:]
    /// The pool whose questions were held back until the last answer.
    private var resumed: ApplicationID?
    private var lastKey: UInt64
    /// No repetition is due before this. It is read after each input, so it is not searched for.
    private var dueAt: Instant?
    private var voters: [NodeID] = []
    /// nil unless this node renews leases itself when no coordinator answers.
    private var confirmed: ConfirmedSessions?
    /// `PoolConditions.isBusy`.
    var isBusy = false
    private var routes: [ApplicationID: CoordinatorRoute] = [:]

    /// A question is repeated after this.
    private static let repetitionPeriod = Instant.Span.milliseconds(500)
    /// After this a bot gets 503. Bots wait for at least 4 s (docs/reference/writing-a-client.md, Timeouts).
    private static let patience = Instant.Span.seconds(3)
    /// The same for `/identify`: discord.py gives a connection attempt up after 60 s.
    private static let identifyPatience = Instant.Span.seconds(45)
    /// How long a node tries to give back a shard that its bot did not get, or has left. A new coordinator may have to be found first.
    private static let returnPatience = Instant.Span.seconds(30)
    /// How long a parked connect waits for its bot. Bots ask again after a second or two.
    private static let parkingPatience = Instant.Span.seconds(5)
    /// The low bits of a question's number count its repetitions.
    private static let repetitionBits: UInt64 = 4
    /// Marks the key of a check: a beat for no session, which every coordinator answers and which changes nothing.
    private static let checkBit: UInt64 = 1 << 40

    /// - Parameter boot: random at each start, so that no answer to a former run passes for one to this run.
    init(own: NodeID, boot: UInt64, terms: ShardTerms) {
        self.own = own
        confirmed = terms.runsWithoutMajority ? ConfirmedSessions() : nil
        lastKey = boot & 0xFFFF_FFFF
    }

    /// Each shard may have a holder and a standby, which both beat and ask for a turn.
    var isFull: Bool { requests.count >= 4 * PoolSize.shardsMax }

    mutating func know(voters: [NodeID]) { self.voters = voters }

    mutating func know(_ coordinator: NodeID, of application: ApplicationID) {
        self[route: application].know(coordinator)
    }

    func coordinator(of application: ApplicationID) -> NodeID? { routes[application]?.presumedCoordinator }

    private subscript(route application: ApplicationID) -> CoordinatorRoute {
        get { routes[application] ?? CoordinatorRoute(turn: own.low) }
        set { routes[application] = newValue }
    }

    typealias Message = (to: NodeID, message: ShardMessage)

    /// Ends the open identify request of a session: its bot asks again, and does not wait for that one any
    /// longer.
    /// - Returns: the request that ended.
    mutating func giveUpIdentify(of session: SessionID) -> RequestID? {
        let former = requests.first { _, request in
            if case .identify(session, _, let turn) = request.question { !turn.isPolled } else { false }
        }
        guard let former else { return nil }
        requests[former.key] = nil
        return former.value.id
    }

    /// Takes a bot's request.
    /// - Returns: the question to send.
    mutating func ask(
        _ id: RequestID?, _ application: ApplicationID, _ question: ShardQuestion, at now: Instant
    ) -> Message? {
        if let session = question.endedSession { confirmed?.forget(session) }
        if question.wish?.abilities.contains(.shortLease) == true {
            self[route: application].hasShortLeases = true
        }
        let parked = unpark(question, of: application)
        dueAt = Instant.earlier(nextDeadline, now + Self.repetitionPeriod)
        lastKey += 1
        let key = lastKey
        requests[key] = Request(
            id: id, application: application, question: parked ?? question, since: now, askedAt: [now],
            turn: self[route: application].turn, wasSent: parked != nil, isBeingGranted: parked != nil)
        return message(key, at: now)
    }

    /// Lets a connect go on where a parked one of an equal bot stands. It gets a new number, so that only later answers count.
    private mutating func unpark(_ question: ShardQuestion, of application: ApplicationID) -> ShardQuestion? {
        guard question.wish != nil else { return nil }
        let parked = requests.lazy.filter {
            $1.isParked && $1.application == application && $1.question.isFromSameBot(as: question)
        }.map(\.key).min()
        return parked.flatMap { requests.removeValue(forKey: $0)?.question }
    }

    private mutating func message(_ key: UInt64, to chosen: NodeID? = nil, at now: Instant) -> Message? {
        guard let request = requests[key] else { return nil }
        let route = self[route: request.application]
        guard
            let target = chosen
                ?? route.target(repetition: request.repetitions, turn: request.turn, voters, at: now)
        else { return nil }
        let isHeldBack = route.isUnanswered(at: now) && !request.givesBack
        self[route: request.application].onQuestion(at: now)
        requests[key]?.asked.insert(target)
        requests[key]?.isHeldBack = isHeldBack
        if !isHeldBack { requests[key]?.wasSent = true }
        if !isHeldBack, target == route.coordinator { requests[key]?.triedCoordinator = target }
        if isHeldBack, !self[route: request.application].takeCheck(of: target, at: now) { return nil }
        let key = isHeldBack ? key | Self.checkBit : key
        var question = isHeldBack ? .beat(SessionID(high: 0, low: 0), SessionReport()) : request.question
        if case .identify(let session, _, let turn) = question {
            let age = (now - request.since).nanoseconds / 1_000_000
            question = .identify(session, age: UInt64(max(age, 0)), turn)
        }
        let number = key << Self.repetitionBits | request.repetitions % (1 << Self.repetitionBits)
        return (target, .question(number, request.application, question))
    }

    /// The same for all repetitions of a question.
    static func key(of number: UInt64) -> UInt64 { number >> repetitionBits }

    /// Whether a question was sent before and got no answer.
    static func isRepetition(_ number: UInt64) -> Bool { number % (1 << repetitionBits) != 0 }

    typealias Reply = (id: RequestID, answer: ShardAnswer)

    /// Takes an answer of a coordinator.
    /// - Returns: what to tell the bot that waits for it, and what to tell the coordinator.
    mutating func answered(
        _ number: UInt64, _ answer: CoordinatorAnswer, by sender: NodeID, at now: Instant
    ) -> (reply: Reply?, message: Message?) {
        let key = Self.key(of: number) & ~Self.checkBit
        guard let request = requests[key], request.asked.contains(sender) else { return (nil, nil) }
        let voters = voters
        if self[route: request.application].isUnanswered(at: now) { resumed = request.application }
        self[route: request.application].onAnswer(
            from: sender, tried: request.triedCoordinator, voters, at: now)
        guard key == Self.key(of: number) else { return (nil, nil) }
        if request.question.isPeriodic {
            let askedAt = request.time(of: number % (1 << Self.repetitionBits)) ?? request.since
            self[route: request.application].answerTime = now - askedAt
        }
        let verdict: ShardAnswer
        var message: Message?
        switch answer {
        case .connected(let session, let shards, let promise, let sleep, let handover, let isStandby):
            // The turn to identify may be over. The next repetition gets another one.
            guard !request.isParked, isInTime(number, request, at: now) else { return (nil, nil) }
            verdict = .connected(
                session, shard: session.shard, shards: Int(clamping: shards),
                sleepSeconds: Double(sleep) / 1e3,
                promise: .milliseconds(Int(clamping: promise)), handover: handover, isStandby: isStandby)
        case .claimed(let grant):
            guard !request.isParked else { return (nil, nil) }
            verdict = .claimed(grant)
        case .renewed(let promise, let order, let restShare, let mandate):
            let promise = Instant.Span.milliseconds(Int(clamping: promise))
            if request.question.isPeriodic, promise <= ShortLease.promise {
                self[route: request.application].hasShortLeases = true
            }
            verdict = .renewed(promise: promise, order, restShare: restShare, mandate: mandate)
        case .ended: verdict = .done
        case .notFound: verdict = .notFound
        case .noShards: verdict = .noShards
        case .later(let milliseconds): verdict = Self.later(milliseconds)
        case .turn(let milliseconds) where request.question.isPeriodic:
            verdict = .inLine(milliseconds: milliseconds)
        // The host knows best whether it is in time, and confirms it itself.
        case .permit where request.question.isPeriodic: verdict = .done
        case .turn(let milliseconds):
            if request.question.wish != nil { requests[key]?.isBeingGranted = true }
            // Let the bot wait, unless its turn is further away than it would wait.
            let patience = Self.identifyPatience.nanoseconds / 1_000_000
            guard milliseconds > UInt64(patience) else { return (nil, nil) }
            verdict = Self.later(milliseconds)
        case .permit:
            guard case .identify(let session, _, let turn) = request.question,
                isInTime(number, request, at: now)
            else { return (nil, nil) }
            verdict = .permit(seconds: turn.span.seconds)
            message = coordinator(of: request.application).map {
                ($0, .permitDelivered(request.application, session))
            }
        case .resize(let reply): verdict = .resize(reply)
        }
        requests[key] = nil
        switch verdict {
        case .unavailable: message = giveBack(request, at: now)
        // Another copy of the question may be late, and get a shard that became free meanwhile.
        case .noShards where request.repetitions > 0, .renewed where request.repetitions > 0:
            message = giveBack(request, at: now)
        default: break
        }
        remember(verdict, to: request.question, at: now)
        return (request.id.map { ($0, verdict) }, message)
    }

    /// Call it after `answered`.
    /// - Returns: the questions that were held back until this node answered.
    mutating func resume(through node: NodeID, at now: Instant) -> [Message] {
        guard let application = resumed.take() else { return [] }
        return requests.filter { $1.isHeldBack && $1.application == application }.keys.sorted().compactMap {
            requests[$0]?.repeats(at: now)
            return message($0, to: node, at: now)
        }
    }

    private mutating func remember(_ answer: ShardAnswer, to question: ShardQuestion, at now: Instant) {
        switch (question, answer) {
        case (_, .connected(let session, _, _, _, let promise, _, _)),
            (.beat(let session, _), .renewed(let promise, _, _, _)):
            confirmed?.confirm(session, for: promise, at: now)
        case (.beat(let session, _), .notFound), (.beat(let session, _), .noShards):
            confirmed?.forget(session)
        default: break
        }
    }

    /// The answer to a bot when no coordinator has answered.
    private mutating func lastAnswer(to question: ShardQuestion, at now: Instant) -> ShardAnswer {
        guard case .beat(let session, let report) = question,
            let promise = confirmed?.renew(session, at: now)
        else { return .unavailable(retryAfter: 1) }
        return .renewed(promise: promise, mandate: report.canYield ? Mandate(.unchanged) : nil)
    }

    /// Gives back what a request to connect may have got, because its bot is told to ask again: the answer may be
    /// lost, or too late for its turn to identify.
    private mutating func giveBack(_ request: Request, at now: Instant) -> Message? {
        guard request.wasSent, let session = request.question.wish?.request else { return nil }
        return ask(nil, request.application, .giveBack(session), at: now)
    }

    /// Whether an answer came soon enough for its turn to identify to be used.
    private func isInTime(_ number: UInt64, _ request: Request, at now: Instant) -> Bool {
        guard let askedAt = request.time(of: number % (1 << Self.repetitionBits)) else { return false }
        return now - askedAt <= IdentifyPacer.delivery
    }

    static func later(_ milliseconds: UInt64) -> ShardAnswer {
        .unavailable(retryAfter: max(1, Int(clamping: (min(milliseconds, 3_600_000) + 999) / 1_000)))
    }

    /// Repeats questions, and ends the requests of bots that have waited long enough.
    /// - Returns: the questions to send, and what to tell those bots.
    mutating func wake(at now: Instant) -> (messages: [Message], replies: [Reply]) {
        var (messages, replies): ([Message], [Reply]) = ([], [])
        for key in requests.keys.sorted() {
            guard let request = requests[key], let askedAt = request.askedAt.last else { continue }
            let patience =
                switch request.question {
                case .identify(_, _, let turn) where !turn.isPolled: Self.identifyPatience
                case .giveBack: Self.returnPatience
                case _ where request.isEnd && request.id == nil: Self.returnPatience
                default: request.isParked ? Self.parkingPatience : Self.patience
                }
            if now - request.since >= patience, request.isBeingGranted || request.isEnd, let id = request.id {
                replies.append((id, .unavailable(retryAfter: 1)))
                requests[key]?.id = nil
                requests[key]?.since = now
            } else if now - request.since >= patience {
                requests[key] = nil
                self[route: request.application].onTimeout(
                    repetitions: request.repetitions, turn: request.turn)
                if let id = request.id { replies.append((id, lastAnswer(to: request.question, at: now))) }
                if let message = giveBack(request, at: now) { messages.append(message) }
            } else if now - askedAt >= period(of: request) {
                requests[key]?.repeats(at: now)
                if let message = message(key, at: now) { messages.append(message) }
                // Under loss the direct way fails half as often, and a short lease leaves few tries. `takeCheck` bounds these.
                if requests[key]?.isHeldBack == true, let node = routes[request.application]?.coordinator,
                    let check = message(key, to: node, at: now)
                {
                    messages.append(check)
                }
            }
        }
        for application in routes.keys where !messages.isEmpty { routes[application]?.onRepetitions() }
        dueAt = requests.values.reduce(now + Self.repetitionPeriod) {
            min($0, ($1.askedAt.last ?? now) + period(of: $1))
        }
        return (messages, replies)
    }

    var nextDeadline: Instant? { requests.isEmpty ? nil : dueAt }

    /// When hundreds of bots start, repeating their connects would keep the voters from answering them.
    private func period(of request: Request) -> Instant.Span {
        if request.question.isPeriodic, !request.isHeldBack {
            return max(Self.repetitionPeriod, routes[request.application]?.backOff ?? .zero)
        }
        guard isBusy, request.question.wish != nil else { return Self.repetitionPeriod }
        return Self.repetitionPeriod * 3
    }
}

extension BotRequests.Request {
    /// How many repetitions are remembered. An answer to an older one is too late anyway.
    private static let kept = 4

    fileprivate mutating func repeats(at now: Instant) {
        repetitions += 1
        askedAt.append(now)
        if askedAt.count > Self.kept { askedAt.removeFirst() }
    }

    /// When a repetition was sent, by the low bits of its number.
    fileprivate func time(of repetition: UInt64) -> Instant? {
        let back = Int((repetitions &- repetition) % 16)
        return back < askedAt.count ? askedAt[askedAt.count - 1 - back] : nil
    }
}
