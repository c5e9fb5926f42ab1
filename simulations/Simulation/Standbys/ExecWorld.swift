import GossipCore
import Membership
import Operations
import ShardRunner
import Sharding

/// The nodes of a `ProductWorld` with the real logic of `exec --processes` on each host, and users who write all the time.
/// It checks INV-19: no event has two handlers, and no two programs lead.
struct ExecWorld {
    struct Place {
        let host: Int
        let name: String
        var runner: Runner
        var program: GatedProgram?
        var process: UInt32
    }

    private struct Request {
        var place: Int
        var id: RequestID
        var asked: NodeRequest
        var sentAt: Instant
    }

    var product: ProductWorld
    var places: [Place] = []
    /// The hosts that have no power.
    var darkHosts: Set<Int> = []
    /// How long the code on the disks needs for its members, and after how long it crashes.
    var code: (loadSpan: UInt64, life: UInt64?) = (0, nil)
    /// Is called once, just after the next program has told its node of a switch.
    var onSwitch: ((inout ExecWorld, _ place: Int) -> Void)?
    /// Until then, beats say that the shards connect again.
    var reconnectsUntil: UInt64 = 0
    private(set) var events: [(event: GatedProgram.Event, handledAt: UInt64?)] = []
    private let shardsEach: Int
    private let isShort: Bool
    private var shares: [HostShare]
    private var requests: [RequestID: Request] = [:]
    private var refusals: [(place: Int, id: RequestID)] = []
    private var steps = 0

    private static let application = ProductWorld.application

    init(seed: UInt64, hosts: Int, shards: Int, shardsEach: Int, isShort: Bool) {
        product = ProductWorld(seed: seed, hosts: hosts, shards: shards, buckets: 2)
        (self.shardsEach, self.isShort) = (shardsEach, isShort)
        shares = Array(repeating: HostShare(.automatic(cap: 32), shardsEach: shardsEach), count: hosts)
    }

    var now: UInt64 { product.mesh.time / 1_000_000 }
    var violation: String? { product.checker.violation }
    var programs: [GatedProgram] { places.compactMap(\.program) }

    /// Whether every guild has a program that is ready, and no other program runs.
    var isCalm: Bool {
        programs.allSatisfy { $0.readyAt != nil && !$0.served.isEmpty }
            && (0..<LivenessChecker.guilds).allSatisfy { guild in
                programs.contains { $0.served.contains(guild % $0.count) }
            }
    }

    mutating func fail(_ text: String) { product.checker.fail(text, Double(now) / 1_000) }

    mutating func note(_ event: String, _ detail: String = "") {
        product.facts.count(event)
        product.sink?("\(now) \(event) \(detail)")
    }

    /// - Returns: whether the condition came true.
    @discardableResult
    mutating func run(seconds: UInt64, until isReached: (ExecWorld) -> Bool = { _ in false }) -> Bool {
        let end = now + seconds * 1_000
        while now < end, violation == nil {
            step()
            if isReached(self) { return true }
        }
        return false
    }

    /// The program ends without a word.
    mutating func kill(_ place: Int) {
        guard places[place].program.take() != nil else { return }
        hand(.exited(137), to: place)
    }

    mutating func cutPower(of host: Int) {
        darkHosts.insert(host)
        product.killNode(host)
        requests = requests.filter { places[$0.value.place].host != host }
        refusals.removeAll { places[$0.place].host == host }
        for place in places.indices where places[place].host == host {
            places[place] = newPlace(at: host, named: places[place].name)
        }
        shares[host] = HostShare(.automatic(cap: 32), shardsEach: shardsEach)
    }

    private mutating func newPlace(at host: Int, named name: String) -> Place {
        var settings = Runner.Settings(
            shardsMax: shardsEach, wantsShortLease: false, watchdog: .seconds(10), hasHealthCheck: false)
        settings.hasNeighbours = true
        var runner = Runner(settings)
        (runner.mayStartEarly, runner.mayGiveUp) = (true, false)
        return Place(host: host, name: name, runner: runner, process: newProcess())
    }

    private mutating func newProcess() -> UInt32 { UInt32(truncatingIfNeeded: product.random.next()) | 1 }

    private mutating func step() {
        steps += 1
        product.mesh.run(for: .milliseconds(100))
        product.mesh.changes = []
        let event = GatedProgram.Event(
            number: events.count, guild: product.random.below(LivenessChecker.guilds), at: now)
        events.append((event, nil))
        for place in places.indices { places[place].program?.receive(event) }
        answerRequests()
        for host in shares.indices where !darkHosts.contains(host) {
            offerPlaces(at: host)
            for place in places.indices where places[place].host == host { tick(place) }
        }
        for host in shares.indices where steps.isMultiple(of: 5) {
            product.operations[host].step(at: host, in: &product.mesh)
        }
        if places.count(where: { $0.program?.leads(at: product.mesh.monotonic(at: $0.host)) == true }) > 1 {
            fail("INV-19: two programs lead")
        }
    }

    private mutating func offerPlaces(at host: Int) {
        (shares[host].nodes, shares[host].shards) = (
            shares.count - darkHosts.count, shares[host].shards ?? product.shards
        )
        var own = places.indices.filter { places[$0].host == host }
        while own.count < shares[host].count(own.map { places[$0].runner.activity }) {
            own.append(places.count)
            places.append(newPlace(at: host, named: "host-\(host)-p\(own.count)"))
        }
        let offers = shares[host].offers(
            own.map { places[$0].runner.activity }, at: product.mesh.monotonic(at: host))
        for (place, offer) in zip(own, offers) { places[place].runner.offer = offer }
    }

    private mutating func tick(_ place: Int) {
        let (now, clock) = (now, product.mesh.monotonic(at: places[place].host))
        if let program = places[place].program,
            program.until - clock <= program.patience || now >= program.crashesAt ?? .max
        {
            kill(place)
        }
        let (messages, handled) = places[place].program?.step(at: now, clock: clock) ?? ([], [])
        for event in handled where exchange(&events[event.number].handledAt, with: now) != nil {
            fail("INV-19: an event of guild \(event.guild) from \(event.at) ms has two handlers")
        }
        hand(messages.isEmpty ? .tick : .messages(messages), to: place)
        if messages.contains(where: { if case .switched = $0 { true } else { false } }) {
            note("switches", places[place].name)
            onSwitch.take()?(&self, place)
        }
    }

    private mutating func hand(_ input: Runner.Input, to place: Int) {
        let (now, clock) = (now, product.mesh.monotonic(at: places[place].host))
        for action in places[place].runner.handle(input, at: clock) {
            switch action {
            case .ask(let id, let request):
                guard product.mesh.hosts[places[place].host].isUp else {
                    refusals.append((place, id))
                    continue
                }
                let sent = product.mesh.send(translated(request, of: places[place]), to: places[place].host)
                requests[sent] = Request(place: place, id: id, asked: request, sentAt: clock)
            case .start(let grants, let patience, let until):
                places[place].program = GatedProgram(
                    grants, patience: patience, until: until, lag: UInt64(product.random.below(500)),
                    loadSpan: code.loadSpan, at: now)
                places[place].program?.crashesAt = code.life.map { now + $0 }
                hand(.started(canNotify: true), to: place)
            case .allow(let until): places[place].program?.until = until
            case .tell(let news):
                if case .turn(let shard) = news {
                    product.checker.onIdentify(shard, buckets: product.buckets, at: Double(now) / 1_000)
                }
                places[place].program?.take(news, at: now)
            case .cutLifelines: places[place].process = newProcess()
            case .log(_, let text): product.sink?("\(now) \(places[place].name): \(text)")
            case .signal, .status, .exit: break
            }
        }
    }

    /// What the node's routes make of a request.
    private func translated(_ request: NodeRequest, of place: Place) -> ShardRequest {
        func session(_ text: String) -> SessionID { SessionID(text) ?? SessionID(high: 0, low: 0) }
        switch request {
        case .connect(let slot, let hasFailed, let canStandBy):
            let abilities: BotAbilities = [
                .askForTurn, hasFailed ? .lastResort : [], isShort ? .shortLease : [],
                canStandBy ? [.succeed, .multiply] : [],
            ]
            return .connect(
                Self.application, instance: nil, cluster: place.name, can: abilities,
                waiter: Shards.tag("\(place.process)/\(slot)"))
        case .beat(let text, let state, _, let gate):
            var report = SessionReport()
            report.gateway = state.map { $0 == .connected && now >= reconnectsUntil ? .connected : .starting }
            (report.process, report.hasGate, report.loadingGuilds) = (
                place.process, gate.hasGate, gate.loadingGuilds
            )
            report.standby = gate.standby.map { StandbyReport(shards: $0.shards) }
            report.standby?.cluster = Shards.hash(place.name)
            report.standby?.wantsShortLease = isShort
            return .beat(Self.application, session(text), report)
        case .identify(let texts, let seconds):
            let turn = IdentifyTurn(others: texts.dropFirst().map(session), span: .seconds(seconds))
            return .identify(Self.application, session(texts[0]), turn)
        case .turn(let text, let isFirst):
            var turn = IdentifyTurn(span: .seconds(1))
            turn.isFirst = isFirst
            return .identify(Self.application, session(text), turn)
        case .disconnect(let text): return .disconnect(Self.application, session(text))
        case .switchOver(let text, let time): return .switchOver(Self.application, session(text), from: time)
        }
    }

    private mutating func answerRequests() {
        let reset = NodeAnswer.refused(ShardRefusal(status: nil, text: "The node gives no answer."))
        for (place, id) in exchange(&refusals, with: []) { hand(.answer(id, reset), to: place) }
        for (sent, request) in requests.sorted(by: { $0.key.number < $1.key.number }) {
            let host = places[request.place].host
            let answer = product.mesh.shardAnswers.removeValue(forKey: sent).map {
                translated($0, to: request)
            }
            guard let answer = answer ?? (product.mesh.hosts[host].isUp ? nil : reset) else { continue }
            requests[sent] = nil
            shares[host].take(answer, at: product.mesh.monotonic(at: host))
            hand(.answer(request.id, answer), to: request.place)
        }
    }

    private func translated(_ answer: ShardAnswer, to request: Request) -> NodeAnswer {
        switch answer {
        case .connected(let session, let shard, let shards, _, let promise, _, let isStandby):
            var grant = ShardGrant(
                session: session.description, shard: shard, shards: shards, end: request.sentAt + promise,
                span: promise)
            (grant.hold, grant.isStandby) = (
                promise == ShortLease.promise ? ShortLease.lapse : .zero, isStandby
            )
            return .granted(grant)
        case .renewed(let promise, let order, _):
            let mustLeave = if case .leave = order { true } else { false }
            return .renewed(until: request.sentAt + promise, isAskedToLeave: mustLeave, order: order)
        case .done, .permit, .resize: return .done
        case .unavailable(let seconds):
            return .refused(ShardRefusal(status: 503, text: "", retryAfter: .seconds(seconds)))
        case .notFound: return .refused(ShardRefusal(status: 404, text: "", retryAfter: .seconds(2)))
        case .noShards: return .refused(ShardRefusal(status: 401, text: "", retryAfter: .seconds(2)))
        }
    }
}
