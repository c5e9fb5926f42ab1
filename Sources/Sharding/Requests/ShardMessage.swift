package import GossipCore

/// Messages between nodes about shards (docs/internals/grants.md, Questions).
package enum ShardMessage: Hashable, Sendable {
    /// From a bot's node to the coordinator. The answer has the same number.
    case question(UInt64, ApplicationID, ShardQuestion)
    case answer(UInt64, CoordinatorAnswer)
    /// A question of the named node, which a voter passes on to the coordinator, or the answer on its way back.
    case relayed(NodeID, [UInt8])
    /// A voter's answer to a node that asked it: the named node coordinates the pool.
    case coordinator(ApplicationID, NodeID)
    /// The bot of this session has its permit.
    case permitDelivered(ApplicationID, SessionID)
    /// From the coordinator to a node that has a bot token: ask Discord about the application.
    case askDiscord(ApplicationID)
    case discord(ApplicationID, GatewayInfo)
    /// Discord refused the sender's bot token.
    case tokenRefused(ApplicationID)
    case farewell(ApplicationID, Farewell)

    /// This message without the tail that a node of feature level 1 would drop it for.
    var atFirstLevel: ShardMessage {
        switch self {
        case .question(let number, let application, .beat(let session, var report)):
            (report.gateway, report.process, report.rest) = (nil, 0, nil)
            (report.hasGate, report.loadingGuilds, report.standby, report.cluster) = (false, 0, nil, 0)
            return .question(number, application, .beat(session, report))
        case .question(
            let number, let application, .connect(let request, let instance, let cluster, let abilities, _)):
            return .question(
                number, application, .connect(request, instance: instance, cluster: cluster, can: abilities))
        case .question(let number, let application, .identify(let session, let age, var turn)):
            turn.isFirst = false
            return .question(number, application, .identify(session, age: age, turn))
        default: return self
        }
    }
}

package enum ShardQuestion: Hashable, Sendable {
    /// The time and the random bits of the session name the request; its shard and term do not matter.
    /// `instance`, `cluster` and `waiter` are hashes, zero without one.
    case connect(SessionID, instance: UInt64, cluster: UInt64, can: BotAbilities = [], waiter: UInt32 = 0)
    /// The same for a whole cluster. It needs `Feature.clusters` at all voters.
    case claim(SessionID, ClusterClaim)
    case beat(SessionID, SessionReport)
    /// The bot says that nobody runs the session any more, and may leave something for the next one (`Handovers`).
    case end(SessionID, handover: [UInt8] = [])
    /// The bot of this request to connect was told to ask again. It never hears of a shard that is granted to it.
    case giveBack(SessionID)
    /// `age` is how long the bot has been waiting, in milliseconds.
    case identify(SessionID, age: UInt64, IdentifyTurn = IdentifyTurn())
    /// An operator wants another number of shards (`Resize`).
    case resize(UInt64, ResizeMode)
    /// An operator wants a shard back from the session that began at `since` (`Rollout`).
    case release(Int, since: WallTime, LeaveReason)
    /// The same, with standbys.
    case succeed(Int, since: WallTime, StandbyOrder)
    /// The bot leaves the events from this time on to its standbys.
    case switchOver(SessionID, from: UInt64)

    /// What a connect and a claim have in common.
    var wish: (request: SessionID, abilities: BotAbilities)? {
        switch self {
        case .connect(let request, _, _, let abilities, _): (request, abilities)
        case .claim(let request, let claim): (request, claim.abilities)
        default: nil
        }
    }

    /// Whether it is answered on the spot, and its bot asks again in any case.
    var isPeriodic: Bool {
        switch self {
        case .beat: true
        case .identify(_, _, let turn): turn.isPolled
        default: false
        }
    }

    /// Whether both are connects of equal bots, or claims of one host.
    func isFromSameBot(as other: ShardQuestion) -> Bool {
        switch (self, other) {
        case (
            .connect(_, let instance, let cluster, let abilities, let waiter),
            .connect(let request, _, _, _, _)
        ):
            other == .connect(request, instance: instance, cluster: cluster, can: abilities, waiter: waiter)
        case (.claim(_, let one), .claim(_, let other)):
            one.host == other.host && one.offer?.former == other.offer?.former
        default: false
        }
    }

    /// The session that its bot gives up with this.
    var endedSession: SessionID? {
        switch self {
        case .end(let session, _), .switchOver(let session, _): session
        default: nil
        }
    }
}

package enum CoordinatorAnswer: Hashable, Sendable {
    /// The bot may run the shard for `promise` milliseconds from its request, and identify after `sleep`. A standby
    /// handles no events until it is told to (`Switching`).
    case connected(
        SessionID, shards: UInt64, promise: UInt64, sleep: UInt64, handover: [UInt8] = [],
        isStandby: Bool = false)
    case claimed(ClusterGrant)
    case renewed(promise: UInt64, Switching.Order? = nil, restShare: Int? = nil, mandate: Mandate? = nil)
    case ended
    /// No such session holds a shard.
    case notFound
    /// Every shard is held, or this one is outside the pool.
    case noShards
    /// Not now: ask again after so many milliseconds.
    case later(UInt64)
    /// The turn to identify is so many milliseconds away.
    case turn(UInt64)
    /// Identify now.
    case permit
    case resize(ResizeReply)
}

/// Bytes: `kind 1`, then the fields in the order of the case. Applications are 8 bytes, sessions and nodes
/// 16, hashes 8, other numbers varints. A question begins with `number, application, kind 1`, an answer with
/// `number, kind 1`. A beat without a report takes 40 bytes; the largest has `SessionReport.extraBytesMax`
/// more.
extension ShardMessage {

    package var encoded: [UInt8] {
        var writer = PayloadWriter()
        switch self {
        case .question(let number, let application, let question):
            writer.byte(64)
            writer.varint(number)
            writer.word64(application.number)
            question.write(to: &writer)
        case .answer(let number, let answer):
            writer.byte(65)
            writer.varint(number)
            answer.write(to: &writer)
        case .relayed(let node, let bytes):
            writer.byte(66)
            writer.node(node)
            writer.fixed(bytes)
        case .coordinator(let application, let node):
            writer.byte(67)
            writer.word64(application.number)
            writer.node(node)
        case .permitDelivered(let application, let session):
            writer.byte(68)
            writer.word64(application.number)
            writer.session(session)
        case .askDiscord(let application):
            writer.byte(69)
            writer.word64(application.number)
        case .discord(let application, let info):
            writer.byte(70)
            writer.word64(application.number)
            info.write(to: &writer)
        case .tokenRefused(let application):
            writer.byte(71)
            writer.word64(application.number)
        case .farewell(let application, let farewell):
            writer.byte(72)
            writer.word64(application.number)
            farewell.write(to: &writer)
        }
        return writer.bytes
    }

    /// - Returns: nil for what is no message of this part.
    package init?(encoded: [UInt8]) {
        var reader = PayloadReader(encoded)
        guard let kind = reader.byte(), let message = Self.read(kind, &reader) else { return nil }
        self = message
    }

    private static func read(_ kind: UInt8, _ reader: inout PayloadReader) -> ShardMessage? {
        switch kind {
        case 64:
            guard let number = reader.varint(), let application = reader.application(),
                let question = ShardQuestion(from: &reader)
            else { return nil }
            return .question(number, application, question)
        case 65:
            guard let number = reader.varint(), let answer = CoordinatorAnswer(from: &reader) else {
                return nil
            }
            return .answer(number, answer)
        case 66:
            guard let node = reader.node(), let bytes = reader.fixed(reader.remaining) else { return nil }
            return .relayed(node, bytes)
        case 67:
            guard let application = reader.application(), let node = reader.node() else { return nil }
            return .coordinator(application, node)
        case 68:
            guard let application = reader.application(), let session = reader.session() else { return nil }
            return .permitDelivered(application, session)
        case 69: return reader.application().map { .askDiscord($0) }
        case 70:
            guard let application = reader.application(), let info = GatewayInfo(from: &reader) else {
                return nil
            }
            return .discord(application, info)
        case 71: return reader.application().map { .tokenRefused($0) }
        case 72:
            guard let application = reader.application() else { return nil }
            return Farewell(from: &reader).map { .farewell(application, $0) }
        default: return nil
        }
    }
}

extension ShardQuestion {
    func write(to writer: inout PayloadWriter) {
        switch self {
        case .connect(let request, let instance, let cluster, let abilities, let waiter):
            writer.byte(1)
            writer.session(request)
            writer.word64(instance)
            writer.word64(cluster)
            writer.byte(abilities.rawValue)
            if waiter != 0 { writer.word32(waiter) }
        case .beat(let session, let report):
            writer.byte(2)
            writer.session(session)
            report.write(to: &writer)
            let hasProcess = report.process != 0 || report.rest != nil || report.hasReadiness
            if report.gateway != nil || hasProcess { GatewayState.write(report.gateway, to: &writer) }
            if hasProcess { writer.word32(report.process) }
            if report.rest != nil || report.hasReadiness {
                for number in [report.rest?.limit, report.rest?.demand] { writer.varint(UInt64(number ?? 0)) }
            }
            if report.hasReadiness { report.writeReadiness(to: &writer) }
            if report.cluster != 0 { writer.word64(report.cluster) }
            if report.cluster != 0 {
                let flags = [
                    report.isKept, report.isStopping, report.isLeaving, report.isRoomComing, report.isTrial,
                    report.hasAges, report.canYield, report.hasSigns,
                ]
                writer.byte(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
                report.progress?.write(to: &writer)
                let hasFigures = report.load != nil || report.deploy != nil
                if report.ownTurns > 0 || hasFigures {
                    if report.progress == nil { writer.fixed(SwitchProgress.absent) }
                    writer.varint(UInt64(report.ownTurns))
                }
                if hasFigures {
                    ClusterLoad.write(report.load, to: &writer)
                    HostLoad.write(report.hostLoad, to: &writer)
                }
                if report.deploy != nil { DeployReport.write(report.deploy, to: &writer) }
            }
        case .claim(let request, let claim):
            writer.byte(10)
            writer.session(request)
            claim.write(to: &writer)
        case .end(let session, let handover):
            writer.byte(3)
            writer.session(session)
            writer.bytes(handover)
        case .giveBack(let session):
            writer.byte(5)
            writer.session(session)
        case .identify(let session, let age, let turn):
            writer.byte(4)
            writer.session(session)
            writer.varint(age)
            writer.varint(UInt64(turn.span.nanoseconds / 1_000_000))
            writer.byte(UInt8(turn.others.count))
            for other in turn.others { writer.session(other) }
            if turn.isFirst || turn.isPolled { writer.byte(turn.isFirst ? 1 : 0) }
            if turn.isPolled { writer.varint(turn.ticket) }
        case .resize(let shards, let mode):
            writer.byte(6)
            writer.varint(shards)
            writer.byte(mode.rawValue)
        case .release(let shard, let since, let reason):
            writer.byte(7)
            writer.varint(UInt64(shard))
            writer.varint(since.milliseconds)
            writer.byte(reason == .restart ? 1 : 0)
        case .succeed(let shard, let since, let order):
            writer.byte(8)
            writer.varint(UInt64(shard))
            writer.varint(since.milliseconds)
            order.write(to: &writer)
        case .switchOver(let session, let time):
            writer.byte(9)
            writer.session(session)
            writer.varint(time)
        }
    }

    init?(from reader: inout PayloadReader) {
        guard let kind = reader.byte() else { return nil }
        if kind == 6 {
            guard let shards = reader.varint(), 1...UInt64(PoolSize.shardsMax) ~= shards,
                let mode = reader.byte().flatMap(ResizeMode.init(rawValue:))
            else { return nil }
            self = .resize(shards, mode)
            return
        }
        if kind == 7 {
            guard let shard = reader.varint(), let since = reader.varint(), let restarts = reader.flag()
            else { return nil }
            self = .release(Int(shard), since: WallTime(milliseconds: since), restarts ? .restart : .move)
            return
        }
        if kind == 8 {
            guard let shard = reader.varint(), let since = reader.varint(),
                let order = StandbyOrder(from: &reader)
            else { return nil }
            self = .succeed(Int(shard), since: WallTime(milliseconds: since), order)
            return
        }
        guard let session = reader.session() else { return nil }
        switch kind {
        case 1:
            guard let instance = reader.word64(), let cluster = reader.word64(), let abilities = reader.byte()
            else { return nil }
            self = .connect(
                session, instance: instance, cluster: cluster, can: BotAbilities(rawValue: abilities),
                waiter: reader.word32() ?? 0)
        case 2:
            guard var report = SessionReport(from: &reader) else { return nil }
            report.gateway = GatewayState(from: &reader)
            report.process = reader.word32() ?? 0
            if let limit = reader.varint(), let demand = reader.varint() {
                report.rest = RestDemand(limit: limit, demand: demand)
            }
            report.readReadiness(from: &reader)
            report.cluster = reader.word64() ?? 0
            let flags = report.cluster == 0 ? 0 : reader.byte() ?? 0
            (report.isKept, report.isStopping) = (flags & 1 != 0, flags & 2 != 0)
            (report.isLeaving, report.isRoomComing) = (flags & 4 != 0, flags & 8 != 0)
            (report.isTrial, report.hasAges, report.canYield) = (
                flags & 16 != 0, flags & 32 != 0, flags & 64 != 0
            )
            if report.cluster != 0 { report.progress = SwitchProgress(from: &reader) }
            report.hasSigns = flags & 128 != 0
            if report.cluster != 0 { report.ownTurns = Int(reader.varint(max: UInt64(UInt16.max)) ?? 0) }
            if report.cluster != 0 {
                let (load, host) = (ClusterLoad(from: &reader), HostLoad(from: &reader))
                (report.load, report.hostLoad, report.deploy) = (
                    load, load == nil ? nil : host, DeployReport(from: &reader)
                )
            }
            self = .beat(session, report)
        case 3:
            guard let handover = reader.bytes(max: SessionID.handoverBytesMax) else { return nil }
            self = .end(session, handover: handover)
        case 4:
            guard let age = reader.varint(), let span = reader.varint(), let count = reader.byte(),
                count <= IdentifyTurn.othersMax
            else { return nil }
            var turn = IdentifyTurn(span: .milliseconds(Int(clamping: min(span, 1_000_000))))
            for _ in 0..<count {
                guard let other = reader.session() else { return nil }
                turn.others.append(other)
            }
            guard turn.span <= turn.spanMax else { return nil }
            turn.isFirst = reader.byte() == 1
            turn.ticket = reader.varint() ?? 0
            self = .identify(session, age: age, turn)
        case 5: self = .giveBack(session)
        case 9:
            guard let time = reader.varint() else { return nil }
            self = .switchOver(session, from: time)
        case 10:
            guard let claim = ClusterClaim(from: &reader) else { return nil }
            self = .claim(session, claim)
        default: return nil
        }
    }
}

extension CoordinatorAnswer {
    func write(to writer: inout PayloadWriter) {
        switch self {
        case .connected(let session, let shards, let promise, let sleep, let handover, let isStandby):
            writer.byte(1)
            writer.session(session)
            for number in [shards, promise, sleep] { writer.varint(number) }
            writer.bytes(handover)
            writer.byte(isStandby ? 1 : 0)
        case .renewed(let promise, let order, let restShare, let mandate):
            writer.byte(2)
            writer.varint(promise)
            Switching.Order.write(order, to: &writer)
            if restShare != nil || mandate != nil { writer.varint(UInt64(restShare ?? 0)) }
            mandate?.write(to: &writer)
        case .ended: writer.byte(3)
        case .notFound: writer.byte(4)
        case .noShards: writer.byte(5)
        case .later(let milliseconds):
            writer.byte(6)
            writer.varint(milliseconds)
        case .turn(let milliseconds):
            writer.byte(7)
            writer.varint(milliseconds)
        case .permit: writer.byte(8)
        case .resize(let reply):
            writer.byte(9)
            writer.byte(reply.verdict.rawValue)
            writer.varint(UInt64(reply.from))
            writer.varint(UInt64(reply.to))
        case .claimed(let grant):
            writer.byte(10)
            grant.write(to: &writer)
        }
    }

    init?(from reader: inout PayloadReader) {
        guard let kind = reader.byte() else { return nil }
        switch kind {
        case 1:
            guard let session = reader.session(), let shards = reader.varint(), let promise = reader.varint(),
                let sleep = reader.varint(), let handover = reader.bytes(max: SessionID.handoverBytesMax),
                let isStandby = reader.flag()
            else { return nil }
            self = .connected(
                session, shards: shards, promise: promise, sleep: sleep, handover: handover,
                isStandby: isStandby)
        case 2:
            guard let promise = reader.varint(), let order = Switching.Order.read(from: &reader) else {
                return nil
            }
            let share = reader.varint(max: UInt64(RestDemand.limits.upperBound) * 100)
            self = .renewed(
                promise: promise, order, restShare: share.flatMap { $0 > 0 ? Int($0) : nil },
                mandate: Mandate(from: &reader))
        case 3: self = .ended
        case 4: self = .notFound
        case 5: self = .noShards
        case 6:
            guard let milliseconds = reader.varint() else { return nil }
            self = .later(milliseconds)
        case 7:
            guard let milliseconds = reader.varint() else { return nil }
            self = .turn(milliseconds)
        case 8: self = .permit
        case 9:
            guard let verdict = reader.byte().flatMap(ResizeReply.Verdict.init(rawValue:)),
                let from = reader.varint(), let to = reader.varint()
            else { return nil }
            self = .resize(ResizeReply(verdict, from: Int(clamping: from), to: Int(clamping: to)))
        case 10:
            guard let grant = ClusterGrant(from: &reader) else { return nil }
            self = .claimed(grant)
        default: return nil
        }
    }
}
