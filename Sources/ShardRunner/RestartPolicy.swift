/// When a failed program starts again, and when `exec` gives up (docs/exec.md, Restarts).
struct RestartPolicy {
    /// `--restart always`.
    var isAlways: Bool
    /// Whether a program of this `exec` has run.
    var hasRun: Bool
    /// Whether the bot has run before this `exec` began. A host may boot while the bot's database is down.
    var isProven = false

    /// The exit code if there is no such program.
    private static let notFound: Int32 = 127

    /// The longest pause leaves a bot 15 s to be back within 45 s of a repair.
    static func pauseSeconds(after failures: Int) -> Int { min(1 << min(failures, 5), 30) }

    /// - Parameter failures: in a row, each within a minute of the start.
    func givesUp(after failures: Int, code: Int32, _ log: inout RunnerOutbox) -> Bool {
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
