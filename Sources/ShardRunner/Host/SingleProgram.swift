import GossipCore
import Membership

/// `exec` without `--processes`: one program under a name of the user's choice, on whatever shards it gets.
struct SingleProgram: Sendable {
    /// After a change.
    private static let periodMin = Instant.Span.seconds(2)

    private var program: HostedProgram
    private let settings: Host.Settings
    /// nil until it has reported a program.
    private var sent: (at: Instant, state: [Int])?
    private var isAsking = false
    private var period = periodMin

    init(_ settings: Host.Settings, host: UInt64) {
        self.settings = settings
        program = HostedProgram(0, Runner(settings.runner), cluster: nil, settings, host: host)
    }

    mutating func handle(_ event: Host.Event, at now: Instant, _ outbox: inout HostOutbox) {
        switch event {
        case .tick:
            program.handle(.tick, at: now, &outbox)
            if !program.runner.hasEnded { report(at: now, &outbox) }
        case .launched, .lastLines, .machine, .installed: break
        case .end, .leave: program.handle(.end, at: now, &outbox)
        case .signal(let number): program.handle(.signal(number), at: now, &outbox)
        case .program(_, let input): program.handle(input, at: now, &outbox)
        case .usage(_, let usage):
            if sent != nil || program.metrics?.figures != nil { program.measure(usage, at: now, &outbox) }
        case .replies(let replies, let news) where replies.isEmpty:
            let facts = news?.facts
            (isAsking, period) = (false, facts?.figurePeriod ?? HeldGrant.beatPeriod)
            program.fleet = program.fleet ?? facts?.fleet
        case .replies(let replies, _):
            for reply in replies {
                outbox.effects.append(.tie(program.id, lifelines: reply.lifelines))
                program.handle(.answer(reply.call.id.request, reply.answer), at: now, &outbox)
            }
        }
    }

    private mutating func report(at now: Instant, _ outbox: inout HostOutbox) {
        let shown = program.metrics.flatMap { isShown($0, at: now) ? $0 : nil }
        guard !isAsking, shown != nil || sent != nil else { return }
        let state =
            shown.map { [-program.starts, $0.figures == nil ? -2 : -1] + program.runner.connected } ?? []
        if let sent, now - sent.at < (sent.state == state ? period : min(period, Self.periodMin)) { return }
        (sent, isAsking) = ((now, state), true)
        let body = ProgramMetrics.heartbeat(as: settings.name, shown, program.runner, at: now)
        outbox.effects.append(.report(body: body, fleet: program.fleet))
    }

    /// A program that may report itself under another name would be in the view twice.
    private func isShown(_ run: ProgramMetrics, at now: Instant) -> Bool {
        if let figures = run.figures, figures.hasArgus != true { return true }
        return settings.isNameShared && now - run.startedAt >= ClusterProcess.trustSpan
    }
}

extension HostFacts {
    /// How often the view gets new figures.
    var figurePeriod: Instant.Span { .seconds(min(max(heartbeatSeconds, 1), 15)) }
}
