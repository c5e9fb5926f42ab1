import GossipCore

/// What a host remembers of each cluster between two starts. A back-off concerns one cluster, and never the host.
struct ClusterRestarts: Sendable {
    struct Record: Sendable {
        var shards: [Int]
        /// Of its last process. The next one gets the same, and so the same port.
        var index: Int
        /// All of its failures at this host.
        var crashes: Int
        /// In a row, without a minute of being up.
        var failures = 0
        var notBefore = Instant.zero
        /// Whether its last program ended without a hello, so that the next one may lack the adapter too.
        var wasSilent = false
        /// Whether a program was stopped for never reporting. It may have lost its adapter, so the next one is left running.
        var isMute = false
    }

    enum Verdict: Equatable {
        case goOn
        /// The program has ended with 0, and is not replaced.
        case finished
        case giveUp(Int32)
    }

    /// After this time without an attempt here, the cluster has run elsewhere.
    private static let memory = Instant.Span.seconds(600)

    private var records: [String: Record] = [:]
    var policy: RestartPolicy

    init(restartsAlways: Bool) { policy = RestartPolicy(isAlways: restartsAlways, hasRun: false) }

    var hasOnlyFailed: Bool { !policy.hasRun && records.values.contains { $0.failures > 0 } }

    subscript(identity: String) -> Record? { records[identity] }

    /// The adapter is still there, so a program that was silent has hung.
    mutating func onPoolConnected() {
        for (identity, record) in records where record.isMute { records[identity]?.isMute = false }
    }

    /// An operator's restart may bring a repair.
    mutating func onRepair() {
        for identity in records.keys {
            records[identity]?.failures = 0
            records[identity]?.notBefore = .zero
        }
    }

    /// The shards of the clusters that this host does not want now.
    func avoided(at now: Instant) -> [Int] {
        records.values.filter { now < $0.notBefore }.flatMap(\.shards).sorted()
    }

    /// - Parameter mayGiveUp: false while other clusters run the same program well, so that one does not end them all.
    mutating func onEnd(
        of process: ClusterProcess, mayGiveUp: Bool, at now: Instant, _ log: inout RunnerOutbox
    ) -> Verdict {
        let (program, former) = (process.program, records[process.identity])
        var record = Record(
            shards: process.shards, index: program.index, crashes: program.crashes, notBefore: now)
        record.wasSilent =
            program.starts > 0 ? !program.hasSaidHello : former?.wasSilent == true
        if let former, !process.hasRunWell, now - former.notBefore < Self.memory {
            record.failures = former.failures
        }
        defer { records[process.identity] = record }
        switch program.runner.outcome {
        case .lost where process.isOtherBot:
            if !policy.hasRun { return .giveUp(1) }
            record.notBefore = now + .seconds(RestartPolicy.pauseSeconds(after: .max))
        case .lost, nil: break
        case .lostOffline: (record.notBefore, record.isMute) = (now + Runner.spareHeadStart, process.isMute)
        case .exited(let code, let span):
            guard program.runner.restarts(after: code) else { return code == 0 ? .finished : .giveUp(code) }
            record.failures += 1
            if mayGiveUp, span <= Runner.minute, policy.givesUp(after: record.failures, code: code, &log) {
                return .giveUp(code)
            }
            let seconds = record.failures == 1 ? 0 : RestartPolicy.pauseSeconds(after: record.failures)
            record.notBefore = now + .seconds(seconds)
            log.logRestart(after: code, inSeconds: seconds)
        }
        return .goOn
    }
}
