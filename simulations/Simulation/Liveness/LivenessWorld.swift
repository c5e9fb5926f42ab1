import GossipCore
import Membership
import Sharding

/// The real `Shards` of four hosts, bots and Discord, at the default timings. Liveness presumes a majority, so registers are
/// decided at once. Time passes in steps of half a second, which makes days affordable.
struct LivenessWorld {
    var random: SeededGenerator
    var bots: [GatewayBot] = []
    var checker = LivenessChecker()
    var facts = ShardFacts()
    /// While set, Discord closes every connection with this code.
    var closeCode: CloseCode?
    var sink: ((String) -> Void)?
    /// Whole nodes with voters, disks and a network. If set, the bots talk to these instead (`HostsRun`).
    var mesh: World?
    private(set) var now = 0.0
    private(set) var digest: UInt64 = 0
    private var hosts: [Shards] = []
    private var registers: [RegisterKey: [UInt8]] = [:]
    private var calls: [UInt64: (bot: Int, life: Int, call: GatewayBot.Call, at: Double)] = [:]
    private var lastCall: UInt64 = 0
    private let wish: PoolWish
    private let lossPerMille: Int
    private let hasNames: Bool
    private let application = ApplicationID(name: Self.applicationName)
    static let applicationName = "simulated"
    private static let ids = (1...4).map { NodeID(high: 0, low: $0) }

    /// - Parameter hasToken: whether Discord tells its limit once. After that the token is stale.
    init(seed: UInt64, shards: Int, buckets: Int, hasToken: Bool = false) {
        random = SeededGenerator(seed: seed)
        lossPerMille = seed % 3 == 0 ? 10 : 0
        hasNames = seed % 8 < 6
        wish = PoolWish(shards: shards, buckets: buckets, nodesWithToken: hasToken ? Self.ids : [])
        hosts = Self.ids.map { Shards(own: $0, boot: 0, terms: ShardTerms()) }
        for host in hosts.indices { restart(host) }
    }

    var record: PoolRecord? { registers[ShardRegisters.pool(application)].flatMap(PoolRecord.init(encoded:)) }
    var coordinator: Int? { record.flatMap { Self.ids.firstIndex(of: $0.coordinator) } }
    private var wall: WallTime { WallTime(milliseconds: 1_800_000_000_000 + UInt64(now * 1_000)) }

    mutating func restart(_ host: Int) {
        hosts[host] = Shards(own: Self.ids[host], boot: random.next(), terms: ShardTerms())
        handle(.voters(Array(Self.ids.prefix(3)), isVoter: host < 3), at: host)
        handle(.pool(application, wish), at: host)
        // Its bots' connections are reset.
        for bot in bots.indices where bots[bot].host == host { bots[bot].due = [:] }
    }

    mutating func addBots(upTo count: Int) {
        while bots.count(where: { $0.fault == nil }) < count {
            let instance = hasNames ? "bot-\(bots.count)" : nil
            bots.append(GatewayBot(host: random.below(hosts.count), instance: instance))
        }
    }

    mutating func resize(to shards: Int, _ mode: ResizeMode) {
        send(.resize(application, shards: shards, mode), to: 3)
    }

    mutating func run(seconds: Double, until isReached: (borrowing LivenessWorld) -> Bool = { _ in false }) {
        let end = now + seconds
        while now < end, checker.violation == nil {
            now += 0.5
            if mesh == nil { wakeHosts() } else { runMesh() }
            for bot in bots.indices { act(bot) }
            checker.observe(bots, at: now)
            if isReached(self) { return }
        }
    }

    private mutating func wakeHosts() {
        var conditions = PoolConditions()
        conditions.time = wall
        let pool = registers[ShardRegisters.pool(application)]
        for host in hosts.indices {
            if host < 3 {
                handle(.conditions(conditions), at: host)
                handle(.copy(application, pool), at: host)
            }
            handle(.wake, at: host)
        }
    }

    private mutating func runMesh() {
        mesh?.run(for: .milliseconds(500))
        let answers = (mesh?.shardAnswers ?? [:]).sorted { $0.key.number < $1.key.number }
        mesh?.shardAnswers = [:]
        for (request, answer) in answers { deliver(answer, to: request) }
    }

    private mutating func deliver(_ answer: ShardAnswer, to request: RequestID) {
        guard let call = calls.removeValue(forKey: request.number), bots[call.bot].life == call.life else {
            return
        }
        digest = (digest ^ request.number ^ now.bitPattern) &* 0x9E37_79B9_7F4A_7C15
        sink?("\(now) bot \(call.bot) at host \(bots[call.bot].host), \(call.call): \(answer)")
        onAnswer(answer, to: call.call, sentAt: call.at, call.bot)
    }

    private mutating func handle(_ input: ShardInput, at host: Int) {
        var outbox = ShardOutbox()
        hosts[host].handle(input, at: .zero + .seconds(1_000 + now), into: &outbox)
        for (key, change) in outbox.proposals {
            registers[key] = change.applied(to: registers[key]) ?? registers[key]
            handle(.decided(key, .decided(registers[key])), at: host)
        }
        for (target, bytes) in outbox.messages where random.below(1_000) >= lossPerMille {
            handle(.message(from: Self.ids[host], bytes), at: Int(target.low) - 1)
        }
        for (request, answer) in outbox.answers { deliver(answer, to: request) }
        if !outbox.discordIsDue.isEmpty, now < 60 {
            let info = GatewayInfo(
                recommendedShards: 1, buckets: 1, identifiesTotal: 1_000, identifiesLeft: 1_000,
                resetAt: WallTime(milliseconds: wall.milliseconds + 86_400_000), askedAt: wall)
            handle(.discord(application, info), at: host)
        }
    }

    private mutating func send(_ request: ShardRequest, to host: Int) {
        lastCall += 1
        let (id, fresh) = (RequestID(lastCall), SessionID(high: random.next(), low: random.next()))
        if mesh == nil { handle(.request(id, request, fresh: fresh), at: host) }
        mesh?.input(.shard(id, request, fresh: fresh), to: host)
    }

    private mutating func ask(_ bot: Int, _ call: GatewayBot.Call, _ request: ShardRequest) {
        guard bots[bot].due[call] ?? 0 <= now else { return }
        bots[bot].due[call] = now + (call == .identify ? 50 : 4)
        calls[lastCall + 1] = (bot, bots[bot].life, call, now)
        send(request, to: bots[bot].host)
    }

    private mutating func act(_ bot: Int) {
        let fault = bots[bot].fault?.kind
        guard fault != .killed else { return }
        guard let run = bots[bot].run else {
            var abilities: BotAbilities = [.askForTurn, .standBy, bots[bot].hasFailed ? .lastResort : []]
            if bots[bot].wantsShortLease { abilities.insert(.shortLease) }
            return ask(bot, .connect, .connect(application, instance: bots[bot].instance, can: abilities))
        }
        bots[bot].run?.hasLapsed = now >= run.endsAt
        let lapse = bots[bot].wantsShortLease ? ShortLease.lapse.seconds : 0
        if now >= min(run.stopsAt ?? .infinity, run.endsAt + lapse) {
            bots[bot].restart(at: now + (bots[bot].report(at: now).gateway == .connected ? 0 : 5))
            bots[bot].hasFailed = run.gateway != .connected
            if fault == .hangs { bots[bot].fault = nil }
            return send(.disconnect(application, run.session), to: bots[bot].host)
        }
        guard run.stopsAt == nil else { return }
        if run.gateway == .connected {
            if fault == .crashLoops, now > run.connectedAt + 1 { return bots[bot].restart(at: now + 1) }
            if let refusal = refusal(of: bot) { bots[bot].set(refusal) }
        }
        ask(bot, .beat, .beat(application, run.session, bots[bot].report(at: now)))
        if run.gateway != .connected || run.preparesFor > 0, fault != .neverStarts {
            ask(bot, .identify, .identify(application, run.session))
        }
    }

    private func refusal(of bot: Int) -> GatewayState? {
        closeCode != nil || bots[bot].fault?.kind == .refused ? .disconnected(closeCode) : nil
    }

    private mutating func onAnswer(
        _ answer: ShardAnswer, to call: GatewayBot.Call, sentAt: Double, _ bot: Int
    ) {
        bots[bot].due[call] = now + 2
        switch answer {
        case .connected(let session, let shard, let shards, let sleep, let promise, _, let isStandby):
            bots[bot].run = GatewayBot.Run(
                session: session, shard: ShardChecker.Shard(number: shard, count: shards),
                endsAt: sentAt + promise.seconds,
                switching: Switching(shards: isStandby ? 0 : UInt64(shards)),
                preparesFor: isStandby ? UInt64(shards) : 0)
            bots[bot].due[.identify] = now + sleep - 5
        case .renewed(let promise, let order):
            bots[bot].run?.endsAt = sentAt + promise.seconds
            if let order { bots[bot].follow(order, at: now) }
            let isCalm =
                order == nil && bots[bot].serves != nil && bots[bot].report(at: now).gateway == .connected
            bots[bot].due[.beat] = now + (isCalm ? (bots[bot].wantsShortLease ? 2 : 5) : 1)
        case .permit: identify(bot)
        case .notFound, .noShards:
            if call == .connect, bots[bot].wantsShortLease { bots[bot].due[call] = now }
            guard call == .beat else { return }
            facts.count("bots told to stop")
            // A hung program ignores SIGTERM.
            let stopsAt = now + (bots[bot].fault?.kind == .hangs ? 5 : 0)
            bots[bot].run?.stopsAt = stopsAt
        case .unavailable(let seconds): bots[bot].due[call] = now + Double(seconds)
        case .done, .resize: break
        }
    }

    private mutating func identify(_ bot: Int) {
        guard var run = bots[bot].run, run.stopsAt == nil else { return }
        facts.count("identifies")
        checker.onIdentify(run.shard.number, buckets: wish.buckets ?? 1, at: now)
        if let refusal = refusal(of: bot) {
            bots[bot].due[.identify] = now + Double(1 + random.below(20))
            return bots[bot].set(refusal)
        }
        (run.switching.readyFor, run.preparesFor, run.connectedAt) = (run.preparesFor, 0, now)
        bots[bot].run = run
        bots[bot].set(.connected)
    }
}
