import GossipCore
import Membership
import NIOCore
import NIOHTTP1
import Sharding

/// The routes of bots: `/connect`, `/beat`, `/disconnect`, `/identify` (docs/reference/http.md).
extension Responder {
    func admitBot(
        _ head: HTTPRequestHead, _ target: RequestTarget, _ route: Route, remoteKey: UInt64
    ) -> Admission {
        if let reply = gate.preflight(head) { return .refused(reply) }
        guard route.allows(head.method) else {
            let allow = [(name: "Allow", value: route.allowed)]
            return .refused(.detail("Method Not Allowed", .methodNotAllowed, more: allow))
        }
        let secret = head.headers.first(name: "authorization")
        let application: ApplicationID
        switch shardGate.verdict(on: secret, route, remoteKey: remoteKey) {
        case .refused(let reply): return .refused(reply)
        case .application(let found): application = found
        case .open:
            if let reply = gate.wrongHost(head, target) { return .refused(reply) }
            application = ShardGate.defaultApplication
        }
        if route == .shardStatus, let reply = gate.overReadLimit(head, target, remoteKey: remoteKey) {
            return .refused(reply)
        }
        if Self.isTooLarge(head) { return .refused(tooLarge(target.path)) }
        return .admitted(
            Call(route: route, head: head, target: target, remoteKey: remoteKey, application: application))
    }

    func connect(_ call: Call, _ loop: any EventLoop) -> Answering {
        let instance = call.head.headers.first(name: "rollcall-instance") ?? ""
        guard instance.utf8.count <= ViewerLimits.instanceBytesMax else {
            return .now(.unprocessable([.longInstance]))
        }
        if isOutdated(call) {
            return .now(
                .detail("No Shards Available", .unauthorized, more: [Self.header(for: .leave(.restart))]))
        }
        // A client of single shards gives no signs, so a host that is out of reach would keep answering beside it.
        if needsSigns(call) {
            return .now(.detail("No Shards Available", .unauthorized))
        }
        // Unknown identities are ignored.
        let cluster = call.head.headers.first(name: "rollcall-cluster") ?? ""
        var abilities: BotAbilities = []
        if call.head.headers.contains(name: "rollcall-handover") { abilities.insert(.resume) }
        if call.head.headers.contains(name: "rollcall-standby") { abilities.insert(.standBy) }
        if call.head.headers.contains(name: "rollcall-identify") { abilities.insert(.askForTurn) }
        if call.head.headers.contains(name: "rollcall-failed") { abilities.insert(.lastResort) }
        if let room = call.head.headers.first(name: "rollcall-room") {
            abilities.formUnion(room == "elastic" ? [.succeed, .multiply] : .succeed)
        }
        if wantsShortLease(call) { abilities.insert(.shortLease) }
        let waiter = call.process.map { "\($0)/\(call.head.headers.first(name: "rollcall-place") ?? "0")" }
        let request = ShardRequest.connect(
            call.bots, instance: instance.isEmpty ? nil : instance, cluster: cluster.isEmpty ? nil : cluster,
            can: abilities, waiter: Shards.tag(waiter ?? ""))
        return ask(request, call, loop)
    }

    /// In a pool that such clients share with `exec`, no host runs on without a majority.
    private func needsSigns(_ call: Call) -> Bool {
        let picture = service.picture
        guard HostFacts.needsSigns(picture, call.bots),
            let pool = picture.pools.first(where: { $0.application == call.bots })
        else { return false }
        let hosted = picture.clusters(of: pool).reduce(0) {
            $0 + ($1.isRetired ? 0 : $1.block?.shards.count ?? 0)
        }
        return hosted >= pool.size?.shards ?? pool.configuredShards ?? 0
    }

    /// Whether a spare says that its process is older than a rolling restart that is under way.
    private func isOutdated(_ call: Call) -> Bool {
        guard let uptime = call.head.headers.first(name: "rollcall-uptime").flatMap({ Double($0) }) else {
            return false
        }
        guard let restart = service.picture.pools.first(where: { $0.application == call.bots })?.restart
        else { return false }
        return uptime * 1_000 > Double(Clocks.wall().earlier(by: restart.since.milliseconds).milliseconds)
    }

    private func wantsShortLease(_ call: Call) -> Bool {
        configuration.offersShortLeases
            && call.head.headers.first(name: "rollcall-lease")?.lowercased() == "short"
    }

    func beat(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        if call.head.headers.first(name: "content-type") == HostMessage.contentType {
            return host(call, body, loop)
        }
        let beat: BeatBody
        do throws(BeatProblems) { beat = try Self.beatBody(call, body) } catch {
            return .now(.unprocessable(error.all.map { RequestProblem($0) }))
        }
        guard let session = beat.session else { return .now(Self.notFound) }
        var report = beat.report
        report.process = Shards.tag(call.process ?? "")
        report.standby?.instance = Shards.hash(call.head.headers.first(name: "rollcall-instance"))
        report.standby?.cluster = Shards.hash(call.head.headers.first(name: "rollcall-cluster"))
        report.standby?.wantsShortLease = wantsShortLease(call)
        return ask(.beat(call.bots, session, report), call, loop, dropped: beat.dropped)
    }

    func disconnect(_ call: Call, _ loop: any EventLoop) -> Answering {
        guard let text = call.target.first("session_id") else {
            return .now(.unprocessable([.missingSession]))
        }
        guard let session = SessionID(text) else { return .now(Self.notFound) }
        guard let time = call.target.first("switched_at") else {
            return ask(.disconnect(call.bots, session), call, loop)
        }
        guard let time = UInt64(time), (1...PayloadReader.numberMax).contains(time) else {
            return .now(.detail("switched_at must be milliseconds since 1970", .badRequest))
        }
        return ask(.switchOver(call.bots, session, from: time), call, loop)
    }

    /// Ends a session like `/disconnect`, and keeps the body for the next bot on the shard.
    func handOver(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        guard let text = call.target.first("session_id") else {
            return .now(.unprocessable([.missingSession]))
        }
        guard
            let handover = JSONText.compacted(
                Array(body.readableBytesView), bytesMax: SessionID.handoverBytesMax)
        else { return .now(.unprocessable([.badHandover])) }
        guard let session = SessionID(text) else { return .now(Self.notFound) }
        return ask(.disconnect(call.bots, session, handover: handover), call, loop)
    }

    /// Answers `/identify`. The session may be in the query or in the body. A process with several shards has them all
    /// in the query.
    func identify(_ call: Call, _ body: ByteBuffer, _ loop: any EventLoop) -> Answering {
        let texts = call.target.all("session_id")
        var sessions = texts.compactMap { SessionID($0) }
        if texts.isEmpty {
            guard body.readableBytes > 0 else { return .now(.unprocessable([.missingSession])) }
            do throws(BeatProblems) {
                sessions = try Self.beatBody(call, body).session.map { [$0] } ?? []
            } catch {
                return .now(.unprocessable(error.all.map { RequestProblem($0) }))
            }
        }
        guard let session = sessions.first, sessions.count >= texts.count else { return .now(Self.notFound) }
        var turn = IdentifyTurn(others: Array(sessions.dropFirst()))
        guard turn.others.count <= IdentifyTurn.othersMax else {
            return .now(.unprocessable([.manySessions]))
        }
        if let text = call.target.first("seconds") {
            guard let seconds = Int(text), (1...Int(turn.spanMax.seconds)).contains(seconds) else {
                return .now(.unprocessable([.badSeconds]))
            }
            turn.span = .seconds(seconds)
        }
        turn.isFirst = call.target.first("first") == "1"
        return ask(.identify(call.bots, session, turn), call, loop)
    }

    private static func beatBody(_ call: Call, _ body: ByteBuffer) throws(BeatProblems) -> BeatBody {
        guard FormBody.isForm(call.head, body) else { return try BeatBody.parse(body.readableBytesSpan) }
        return try BeatBody.parse(FormBody.json(body).span.bytes)
    }

    private func ask(_ request: ShardRequest, _ call: Call, _ loop: any EventLoop, dropped: [String] = [])
        -> Answering
    {
        later(loop) {
            [
                service, clusterSessions, lifelines = configuration.lifelines,
                operations = configuration.operations
            ] in
            guard let answer = await service.shard(request) else { return Self.stopping(call) }
            var reply = Self.reply(answer, to: call.route)
            if !dropped.isEmpty {
                reply.headers.append(("Rollcall-Dropped", dropped.joined(separator: ", ")))
            }
            let named = call.head.headers.first(name: "rollcall-cluster").flatMap {
                ClusterIdentity($0)?.text
            }
            if let (cluster, isIdle) = clusterSessions.take(
                request, answer, named: named, at: Clocks.nanoseconds())
            {
                let hasCrashed = call.head.headers.contains(name: "rollcall-crashed")
                operations?.mark(cluster: cluster, isIdle: isIdle && !hasCrashed)
            }
            let session: SessionID
            switch (request, answer) {
            case (.connect, .unavailable) where service.picture.status.isDrained:
                reply.headers.append(("Rollcall-Drained", "1"))
                return reply
            case (.beat(_, let renewed, _), .renewed): session = renewed
            case (.connect(_, _, _, let abilities, _), .connected(let granted, _, _, _, let promise, _, _)):
                session = granted
                if abilities.contains(.shortLease), promise == ShortLease.promise {
                    reply.headers.append(("Rollcall-Hold-Seconds", String(Int(ShortLease.lapse.seconds))))
                }
            default: return reply
            }
            if let offer = lifelines?.offer(for: session, of: call.bots) {
                reply.headers.append(("Rollcall-Lifeline", offer))
            }
            return reply
        }
    }

    private static func reply(_ answer: ShardAnswer, to route: Route) -> Reply {
        switch answer {
        case .done: .noContent
        case .renewed(let promise, let order, let restShare, _):
            Reply(
                status: .noContent,
                headers: [runSeconds(promise)]
                    + [order.map(header), restShare.map(restHeader)].compactMap(\.self),
                body: nil)
        case .connected(
            let session, let shard, let shards, let sleepSeconds, let promise, let handover, let isStandby):
            connected(session, shard, shards, sleepSeconds, promise, handover, isStandby)
        case .permit(let seconds): permit(seconds)
        case .noShards: .detail("No Shards Available", .unauthorized)
        // Operators and hosts have answers of their own.
        case .notFound, .resize, .claimed, .inLine: notFound
        case .unavailable(let seconds):
            .detail(
                unavailableDetail(for: route), .serviceUnavailable,
                more: [("Retry-After", String(max(seconds, 1)))])
        }
    }

    private static var notFound: Reply { .detail("Session Not Found", .notFound) }

    private static func connected(
        _ session: SessionID, _ shard: Int, _ shards: Int, _ sleepSeconds: Double, _ promise: Instant.Span,
        _ handover: [UInt8], _ isStandby: Bool
    ) -> Reply {
        var document = JSONWriter(capacity: 128)
        document.object { json in
            json.field("shard_id", shard)
            json.field("max_shards", shards)
            json.field("session_id", session.description)
            json.field("sleep_duration", sleepSeconds)
            // Another node could have sent anything.
            if let handover = JSONText.compacted(handover, bytesMax: SessionID.handoverBytesMax) {
                json.key("handover")
                json.value(handover)
            }
            if isStandby { json.field("standby", true) }
        }
        return .json(document, more: [runSeconds(promise)])
    }

    /// The header that says how long the bot may run, counted from its request. So a bot need not know `--max-seconds`.
    private static func runSeconds(_ promise: Instant.Span) -> (name: String, value: String) {
        let whole = promise.nanoseconds / 1_000_000_000
        return ("Rollcall-Run-Seconds", String(whole))
    }

    private static func restHeader(_ hundredths: Int) -> (name: String, value: String) {
        ("Rollcall-Rest-Share", "\(Double(hundredths) / 100)")
    }

    /// The header that tells a bot what to do in a live resize, or to leave (docs/reference/writing-a-client.md).
    private static func header(for order: Switching.Order) -> (name: String, value: String) {
        switch order {
        case .prepare(let shards): ("Rollcall-Switch", "prepare \(shards)")
        case .now: ("Rollcall-Switch", "now")
        // Only hosts ask for steps, and they get no headers.
        case .step: ("Rollcall-Switch", "wait")
        case .at(let time): ("Rollcall-Switch", "at \(time)")
        case .leave(let reason): ("Rollcall-Leave", reason.rawValue)
        }
    }

    private static func permit(_ seconds: Double) -> Reply {
        var document = JSONWriter(capacity: 32)
        document.object { $0.field("permit_seconds", seconds) }
        return .json(document)
    }

    private static func unavailableDetail(for route: Route) -> String {
        switch route {
        case .beat:
            "not renewed: keep running until the time after the last 204 is over, and keep sending beats"
        case .identify: "not this shard's turn: do not identify yet, retry later"
        case .connect: "no shard available now: retry later"
        default: "not possible now: retry later"
        }
    }
}

extension Call {
    /// The application of the bot. On the routes of bots, the gate has always set it.
    var bots: ApplicationID { application ?? ShardGate.defaultApplication }

    fileprivate var process: String? {
        head.headers.first(name: "rollcall-process").flatMap { $0.isEmpty ? nil : $0 }
    }
}
