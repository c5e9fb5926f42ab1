import GossipCore
import Membership
import Sharding

/// Finds out whether the program works on this host, so that a rollout stops at a broken image (docs/operating/containers.md). A host
/// that gets no cluster runs a trial: a standby on one shard, which never takes over.
struct ProgramProof: Sendable {
    private enum State: Equatable {
        /// A trial may begin at this time.
        case due(Instant)
        /// A trial has never said hello. It may lack the adapter, and would then answer each message a second time.
        case abandoned
        case proven
    }

    /// A bot that crashes in its ready handler must not pass.
    private static let soak = Instant.Span.seconds(5)
    private static let timeout = Instant.Span.seconds(180)
    /// Each attempt may cost an identify.
    private static let pauses = Instant.Span.seconds(10)...Instant.Span.seconds(1_800)

    private var state: State
    private var pause = pauses.lowerBound
    private var connectedAt: [Host.ProcessID: Instant] = [:]
    private(set) var hasFailed = false

    init(isNeeded: Bool) { state = isNeeded ? .due(.zero) : .proven }

    var isProven: Bool { state == .proven }

    func wantsTrial(at now: Instant) -> Bool { if case .due(let time) = state { time <= now } else { false } }

    /// Call it after each input of a process. It stops a trial whose result is known.
    mutating func observe(_ program: inout HostedProgram, at now: Instant, _ outbox: inout HostOutbox) {
        guard !isProven else { return }
        let held = program.runner.held
        guard let run = program.runner.run, !held.isLost, !held.isDismissed else {
            return connectedAt[program.id] = nil
        }
        let isConnected = held.shards.allSatisfy { $0.health == .connected }
        connectedAt[program.id] = isConnected ? connectedAt[program.id] ?? now : nil
        if now - (connectedAt[program.id] ?? now) >= Self.soak { state = .proven }
        guard program.common.isTrial, isProven || !isConnected && now - run.startedAt > Self.timeout else {
            return
        }
        hasFailed = !isProven
        if hasFailed, !program.hasSaidHello { state = .abandoned }
        let result: Runner.Action =
            isProven
            ? .log(.info, "The trial has succeeded: the program works on this host.")
            : .log(.error, "The trial has not connected within \(Int(Self.timeout.seconds)) s.")
        program.carryOut([result], at: now, &outbox)
        program.runner.held.dismiss()
    }

    mutating func onEnd(of program: HostedProgram, at now: Instant) {
        guard program.common.isTrial, case .due = state else { return }
        hasFailed = hasFailed || program.runner.failure?.cause == .exit
        (state, pause) = (.due(now + pause), min(pause * 2, Self.pauses.upperBound))
    }
}
