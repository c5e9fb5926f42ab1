import GossipCore
import GossipRuntime
import Logging
import ShardRunner
import UnixSignals

/// The loop of `exec`: drives its places with the real clock, node, signals and processes.
final class Supervisor {
    enum Event: Sendable {
        case tick
        case end
        case signal(Int32)
        case answer(place: Int, RequestID, NodeAnswer)
        case reported(place: Int, PlaceAnswer?)
    }

    let plan: ProgramPlan
    let log = Logger(label: "member-agent")
    let children = ChildProcesses()
    let sink: AsyncStream<Event>.Continuation
    var service: ServiceManager
    /// Whether the program that was started last has said hello on its channel. So at most one program can identify without
    /// a turn, if a new version lacks its adapter.
    var hasAdapter = false
    private let events: AsyncStream<Event>
    private let ticker = Ticker()
    private var places: [Place] = []
    private var share: HostShare?
    private var exitCode: Int32?
    private var isEnding = false
    private var measuredAt = Instant.zero
    private var releasedAt = Clocks.monotonic()
    private var status = ""

    private static let measurePeriod = Instant.Span.seconds(15)
    private static let releasePeriod = Instant.Span.seconds(60)

    init(_ plan: ProgramPlan) {
        self.plan = plan
        (events, sink) = AsyncStream<Event>.makeStream()
        service = ServiceManager(plan.environment)
        share = plan.limit.map { HostShare($0, shardsEach: plan.shardsMax) }
    }

    /// - Parameter node: the node of `member-agent start`. The places wait for it.
    /// - Returns: the exit code of a program that has made `exec` end; otherwise 0.
    func run(beside node: LocalNode? = nil) async -> Int32 {
        await Self.forwardSignals(to: sink)
        ticker.start { [sink] in if case .enqueued = sink.yield(.tick) { true } else { false } }
        for await event in events {
            switch event {
            case .tick: tick(beside: node)
            case .end: end()
            case .signal(let number): for place in places { place.handle(.signal(number), in: self) }
            case .answer(let place, let id, let answer):
                share?.take(answer, at: Clocks.monotonic())
                places[place].handle(.answer(id, answer), in: self)
                // A place that has given its shard back may ask again now.
                if answer == .done { sink.yield(.tick) }
            case .reported(let place, let answer):
                places[place].report.take(answer)
                let (nodes, shards) = (answer?.nodes ?? share?.nodes ?? 1, answer?.shards ?? share?.shards)
                share?.nodes = nodes
                share?.shards = shards
                if answer?.shards != nil || answer == nil && shards != nil { share?.doubtsSize = false }
            }
            offerPlaces()
            let hasEnded =
                isEnding
                ? places.allSatisfy { $0.runner.activity == .ended }
                : !places.isEmpty && places.prefix(wantedCount).allSatisfy { $0.runner.activity == .ended }
            guard hasEnded else { continue }
            if !isEnding { end() }
            if places.allSatisfy({ $0.runner.activity == .ended }), node?.stop() != false {
                return exitCode ?? 0
            }
        }
        preconditionFailure("the ticks never end")
    }

    /// A place will run no program any more.
    func onExit(of place: Place, code: Int32) {
        if plan.limit == nil || !isEnding && code != 0 {
            exitCode = code
            sink.yield(.end)
        } else if !isEnding {
            log.notice(
                "\(place.label)The program ended with 0, so its place stays empty. `--restart always` starts it again."
            )
        }
    }

    /// Whether the next report should ask for the size of the pool.
    var lacksSize: Bool { share?.doubtsSize == true }

    private var wantedCount: Int { share?.count(places.map(\.runner.activity)) ?? 1 }

    private func end() {
        if !isEnding, plan.limit != nil, !places.isEmpty { log.info("Stopping all programs") }
        isEnding = true
        for place in places { place.handle(.end, in: self) }
    }

    private func tick(beside node: LocalNode?) {
        let (now, exits) = (Clocks.monotonic(), children.reap())
        service.feedWatchdog(at: now)
        if let node, !node.poll(exits, among: children), !isEnding {
            exitCode = 1
            end()
        }
        while !isEnding, node?.isReady != false, places.count < wantedCount {
            let name = plan.name(after: places.last?.name)
            // Otherwise the order of their starts would decide which one gets which numbers.
            guard plan.limit == nil || !places.isEmpty || name.index == 0 else {
                log.error(
                    "Another `exec` on this host has the same name. Give one of them an --instance of its own."
                )
                (exitCode, isEnding) = (1, true)
                return
            }
            places.append(Place(places.count, name, plan))
            offerPlaces()
        }
        if now - measuredAt >= Self.measurePeriod,
            places.contains(where: { $0.report.hasFigures || $0.report.isListed })
        {
            let table = ProcessTable()
            for place in places { place.measure(in: table, at: now) }
            measuredAt = now
        }
        if now - releasedAt >= Self.releasePeriod {
            UnusedCode.release()
            releasedAt = now
        }
        let settled = places.count { $0.hasRunWell(at: now) }
        for place in places {
            place.runner.mayGiveUp = settled == (place.hasRunWell(at: now) ? 1 : 0)
            place.listen(exits, in: self)
        }
        // A free place must not ask in the tick in which its neighbour gives a shard back.
        offerPlaces()
        for place in places { place.tick(in: self) }
        ticker.watch(places.flatMap(\.descriptors))
        tellStatus()
    }

    private func offerPlaces() {
        guard let offers = share?.offers(places.map(\.runner.activity), at: Clocks.monotonic()) else {
            return
        }
        for (place, offer) in zip(places, offers) { place.runner.offer = offer }
    }

    /// A single place tells systemd of its shards itself.
    private func tellStatus() {
        guard plan.limit != nil, !places.isEmpty else { return }
        let text = "\(places.count { $0.runner.activity == .busy }) of \(wantedCount) places have shards"
        if exchange(&status, with: text) != text { service.tell(text) }
    }

    private static func forwardSignals(to sink: AsyncStream<Event>.Continuation) async {
        let signals = await UnixSignalsSequence(
            trapping: .sigterm, .sigint, .sigquit, .sighup, .sigusr1, .sigusr2)
        Task {
            for await signal in signals {
                sink.yield([.sigterm, .sigint, .sigquit].contains(signal) ? .end : .signal(signal.rawValue))
            }
        }
    }
}
