import GossipCore

/// When a failed program starts again, and when `exec` gives up (docs/reference/exec.md, Starting and stopping).
struct RestartPolicy {
    /// Of one cluster, or of the one program without `--processes`.
    struct Backoff: Sendable {
        /// In a row, without a minute of running well.
        var failures = 0
        var notBefore = Instant.zero
    }

    /// `--restart always`.
    var isAlways: Bool
    /// Whether a program of this `exec` has run.
    var hasRun: Bool
    /// Whether the bot has run before this `exec` began. A host may boot while the bot's database is down.
    var isProven = false
    /// After a single failure.
    var firstPause = Instant.Span.zero

    /// It leaves a bot 15 s to be back within 45 s of a repair.
    static let pauseMax = Instant.Span.seconds(30)
    /// The pause after a shard was lost while it was not connected, so that a spare gets it.
    private static let spareHeadStart = Instant.Span.seconds(5)
    /// The exit code if there is no such program.
    private static let notFound: Int32 = 127

    /// - Parameter mayGiveUp: false while other clusters run the same program well, so that one does not end them all.
    /// - Returns: the program's exit code if it does not start again.
    func onEnd(
        _ outcome: Runner.Outcome, _ backoff: inout Backoff, mayGiveUp: Bool, at now: Instant,
        _ log: inout RunnerOutbox
    )
        -> Int32?
    {
        switch outcome {
        case .lost: backoff.notBefore = now
        case .lostOffline: backoff.notBefore = now + Self.spareHeadStart
        case .finished(let code): return code
        case .exited(let code, let span):
            backoff.failures += 1
            if mayGiveUp, span <= Runner.minute, givesUp(after: backoff.failures, code: code, &log) {
                return code
            }
            let pause =
                backoff.failures == 1
                ? firstPause : min(.seconds(1 << min(backoff.failures, 5)), Self.pauseMax)
            backoff.notBefore = now + pause
            log.logRestart(after: code, inSeconds: Int(pause.seconds))
        }
        return nil
    }

    private func givesUp(after failures: Int, code: Int32, _ log: inout RunnerOutbox) -> Bool {
        if code == Self.notFound, !hasRun { return true }
        guard code != 0, isAlways ? !hasRun && !isProven && failures >= 3 : failures >= 10 else {
            return false
        }
        log.log(
            .error,
            "The program failed \(failures) times in a row, each time within a minute of its start. Repair it, then start it again."
        )
        return true
    }
}
