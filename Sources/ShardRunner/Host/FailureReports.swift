import GossipCore
import Membership

/// Keeps the failures of programs until a node has taken them.
struct FailureReports: Sendable {
    /// With their output, these fit one request.
    private static let keptMax = 32

    private var kept: [(failure: ProgramFailure, at: Instant)] = []
    private var dueAt = Instant.zero
    private var serial: UInt64

    /// - Parameter run: random at each start of `exec`.
    init(run: UInt64) { serial = run }

    mutating func onExit(of process: ClusterProcess, code: Int32, at now: Instant) {
        let runner = process.program.runner
        guard let cause = process.objection == .otherBot ? .otherBot : runner.failure?.cause else { return }
        add(cause, of: process, code: code, at: now)
    }

    mutating func add(_ cause: ProgramFailure.Cause, of process: ClusterProcess, code: Int32, at now: Instant)
    {
        let runner = process.program.runner
        serial &+= 1
        var failure = ProgramFailure(
            serial: serial, identity: process.identity, cause: cause,
            exitCode: UInt8(truncatingIfNeeded: code))
        (failure.version, failure.output) = (process.program.spec.version, process.lastLines)
        failure.wasStandby = runner.held.shards.allSatisfy(\.isStandby)
        if kept.count == Self.keptMax {
            kept.remove(at: kept.firstIndex { $0.failure.identity == failure.identity } ?? 0)
        }
        kept.append((failure, runner.failure?.at ?? now))
        dueAt = now
    }

    mutating func take(_ news: NodeNews) { kept.removeAll { news.failures.contains($0.failure.serial) } }

    mutating func send(at now: Instant, _ outbox: inout HostOutbox) {
        guard !kept.isEmpty, now >= dueAt else { return }
        (dueAt, outbox.wantsFacts) = (now.nextMultiple(of: HeldGrant.beatPeriod), true)
        outbox.pending.message.failures = kept.map { failure, time in
            var failure = failure
            failure.ageMilliseconds = UInt64((now - time).nanoseconds / 1_000_000)
            return failure
        }
    }
}
