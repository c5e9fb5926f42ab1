import GossipCore
import Testing

@testable import ShardRunner

/// A runner with a node, a guard and a program, in virtual time. It checks at each step that the program runs only on shards
/// that the node has promised to it.
struct Stage {
    struct Program {
        var grants: [ShardGrant]
        var patience: Instant.Span
        var until: Instant
        var startedAt: Instant
        var isTerminated = false
    }

    static let promise = Instant.Span.seconds(60)

    var now = Instant.zero + .seconds(100)
    var free = [0]
    /// By session.
    var promises: [String: (shard: Int, until: Instant)] = [:]
    var isNodeSilent = false
    var asksToLeave = false
    var grantsStandbys = false
    var latency = Instant.Span.milliseconds(50)
    /// When the program ends by itself, and with which code.
    var life: (span: Instant.Span, code: Int32)?
    var obeysSigterm = true

    private(set) var program: Program?
    private(set) var starts: [Program] = []
    private(set) var requests: [(at: Instant, request: NodeRequest)] = []
    /// Those that said that the program has crashed.
    private(set) var requestsAfterCrash: [NodeRequest] = []
    private(set) var lines: [String] = []
    private(set) var signals: [Int32] = []
    private(set) var exitCode: Int32?
    private(set) var turns: [(at: Instant, shard: Int)] = []
    private(set) var news: [ChannelNews] = []
    var restShare: Double?
    /// Until then the node refuses turns.
    var firstTurnAt = Instant.zero
    var runner: Runner
    private var answers: [(at: Instant, id: RequestID, answer: NodeAnswer)] = []

    init(shardsMax: Int = 1, restartsAlways: Bool = false) {
        var settings = Runner.Settings(
            shardsMax: shardsMax, wantsShortLease: false, watchdog: .seconds(10), hasHealthCheck: false)
        settings.restartsAlways = restartsAlways
        runner = Runner(settings)
    }

    mutating func run(seconds: Double) {
        let end = now + .seconds(seconds)
        while now < end, exitCode == nil {
            now = now + Runner.tickPeriod
            if let code = programExit {
                program = nil
                hand(.exited(code))
            }
            while let place = answers.firstIndex(where: { $0.at <= now }) {
                let (_, id, answer) = answers.remove(at: place)
                hand(.answer(id, answer))
            }
            hand(.tick)
        }
    }

    mutating func run(until isDone: (Stage) -> Bool) {
        for _ in 0..<10_000 where !isDone(self) { run(seconds: 0.05) }
        #expect(isDone(self))
    }

    /// Time passes while `exec` stands still.
    mutating func pause(seconds: Double) { now = now + .seconds(seconds) }

    func count(_ isWanted: (NodeRequest) -> Bool) -> Int { requests.count { isWanted($0.request) } }

    mutating func hand(_ input: Runner.Input) {
        guard exitCode == nil else { return }
        for action in runner.handle(input, at: now) {
            switch action {
            case .ask(let id, let request): ask(id, request)
            case .start(let grants, let patience, let until):
                #expect(program == nil && until - now > patience)
                program = Program(grants: grants, patience: patience, until: until, startedAt: now)
                starts += program.map { [$0] } ?? []
                hand(.started(canNotify: true))
            case .allow(let until): program?.until = until
            case .terminate: program?.isTerminated = true
            case .signal(let number): signals.append(number)
            case .tell(.turn(let shard)): turns.append((now, shard))
            case .tell(let line): news.append(line)
            case .cutLifelines: #expect(program == nil)
            case .log(_, let text): lines.append(text)
            case .status: break
            case .exit(let code): exitCode = code
            }
        }
        guard let program, now < program.until else { return }
        #expect(program.grants.allSatisfy { promises[$0.session].map { program.until <= $0.until } ?? false })
    }

    private var programExit: Int32? {
        guard let program else { return nil }
        if now >= program.until { return 137 }
        if obeysSigterm, program.isTerminated || program.until - now <= program.patience { return 143 }
        return life.flatMap { now - program.startedAt >= $0.span ? $0.code : nil }
    }

    private mutating func ask(_ id: RequestID, _ request: NodeRequest) {
        requests.append((now, request))
        if runner.hasCrashed { requestsAfterCrash.append(request) }
        if isNodeSilent {
            return answers.append(
                (now + .seconds(4), id, .refused(ShardRefusal(status: nil, text: "no answer"))))
        }
        let answer = answer(request)
        answers.append((now + latency, id, answer))
    }

    private mutating func answer(_ request: NodeRequest) -> NodeAnswer {
        for (session, promise) in promises where promise.until <= now { release(session) }
        switch request {
        case .connect:
            guard !free.isEmpty else {
                return .refused(ShardRefusal(status: 401, text: "", retryAfter: .seconds(2)))
            }
            let (session, shard) = ("session-\(requests.count)", free.removeFirst())
            promises[session] = (shard, now + Self.promise)
            var grant = ShardGrant(
                session: session, shard: shard, shards: 4, end: now + Self.promise, span: Self.promise)
            grant.isStandby = grantsStandbys
            return .granted(grant)
        case .beat(let session, _, _, _):
            guard promises[session] != nil else { return .refused(ShardRefusal(status: 404, text: "")) }
            promises[session]?.until = now + Self.promise
            return .renewed(until: now + Self.promise, isAskedToLeave: asksToLeave, restShare: restShare)
        case .claim: preconditionFailure("only a host claims")
        case .identify, .turn:
            return now < firstTurnAt ? .refused(ShardRefusal(status: 503, text: "")) : .done
        case .disconnect(let session), .switchOver(let session, _):
            #expect(program?.grants.contains { $0.session == session } != true)
            release(session)
            return .done
        }
    }

    private mutating func release(_ session: String) {
        if let promise = promises.removeValue(forKey: session) { free = (free + [promise.shard]).sorted() }
    }
}

extension NodeRequest {
    var isConnect: Bool { if case .connect = self { true } else { false } }
    var isBeat: Bool { if case .beat = self { true } else { false } }
    var isIdentify: Bool { if case .identify = self { true } else { false } }
}
