import GossipCore

/// What a host remembers of each cluster between two starts. A back-off concerns one cluster, and never the host.
struct ClusterRestarts: Sendable {
    struct Record: Sendable {
        var shards: [Int]
        /// Of its last process. The next one gets the same, and so the same port.
        var index: Int
        /// All of its failures at this host.
        var crashes: Int
        var backoff = RestartPolicy.Backoff()
        /// Whether its last program ended without a hello, so that the next one may lack the adapter too.
        var wasSilent = false
        /// Whether a program was stopped for never reporting. It may have lost its adapter, so the next one is left running.
        var isMute = false
    }

    /// After this time without an attempt here, the cluster has run elsewhere.
    private static let memory = Instant.Span.seconds(600)

    private var records: [String: Record] = [:]
    var policy: RestartPolicy

    init(restartsAlways: Bool) { policy = RestartPolicy(isAlways: restartsAlways, hasRun: false) }

    var hasOnlyFailed: Bool { !policy.hasRun && records.values.contains { $0.backoff.failures > 0 } }

    subscript(identity: String) -> Record? { records[identity] }

    /// The adapter is still there, so a program that was silent has hung.
    mutating func onPoolConnected() {
        for (identity, record) in records where record.isMute { records[identity]?.isMute = false }
    }

    /// An operator's restart may bring a repair.
    mutating func onRepair() {
        for identity in records.keys {
            records[identity]?.backoff = RestartPolicy.Backoff()
        }
    }

    /// The shards of the clusters that this host does not want now.
    func avoided(at now: Instant) -> [Int] {
        records.values.filter { now < $0.backoff.notBefore }.flatMap(\.shards).sorted()
    }

    /// As `RestartPolicy.onEnd`.
    mutating func onEnd(
        of process: ClusterProcess, mayGiveUp: Bool, at now: Instant, _ log: inout RunnerOutbox
    ) -> Int32? {
        let (program, former) = (process.program, records[process.identity])
        var record = Record(
            shards: process.shards, index: program.index, crashes: program.crashes)
        record.wasSilent =
            program.starts > 0 ? !program.hasSaidHello : former?.wasSilent == true
        if let former, !process.hasRunWell, now - former.backoff.notBefore < Self.memory {
            record.backoff.failures = former.backoff.failures
        }
        defer { records[process.identity] = record }
        let outcome = program.runner.outcome ?? .lost
        if case .lostOffline = outcome { record.isMute = process.isMute && program.runner.failure != nil }
        guard case .lost = outcome, let objection = process.objection else {
            return policy.onEnd(outcome, &record.backoff, mayGiveUp: mayGiveUp, at: now, &log)
        }
        record.backoff.notBefore = now + RestartPolicy.pauseMax
        return policy.hasRun || objection == .noSigns ? nil : 1
    }
}
