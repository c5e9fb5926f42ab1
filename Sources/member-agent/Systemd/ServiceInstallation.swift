import AgentClient
import AgentSettings
import Console
import FoundationEssentials
import GossipRuntime
import Operations

/// Installs or replaces the service, and undoes that if `start` ends.
struct ServiceInstallation {
    let unit: StartUnit
    let script: ServiceScript
    /// An absolute path.
    let stateDirectory: String

    /// Enough for `start` to give up on a wrong token, or on a program that fails at once. A large bot connects for longer.
    private static let patience = Duration.seconds(30)

    func run() async throws {
        try checkForConflicts()
        try await unit.enableLingering()
        let (former, begin) = (unit.script, Int(Date().timeIntervalSince1970))
        StandardError.write(
            line: "\(former == nil ? "Starting" : "Restarting") the service \(StartUnit.name).")
        let judgement: JudgementAnswer?
        do {
            try unit.install(script: Array(script.text.utf8), stateDirectory: stateDirectory)
            judgement = try await waitForBot()
        } catch {
            unit.printJournal(since: begin)
            StandardError.write(line: "member-agent: \(error)")
            guard let former else {
                try unit.remove()
                throw Failure.failed("Nothing was installed.")
            }
            try unit.install(script: former, stateDirectory: stateDirectory)
            throw Failure.failed("The service has its former settings again.")
        }
        let headline = TerminalText.printable(judgement?.headline.text ?? "The node does not answer")
        // `start` never gives up on a bot that has once run, and the cause may pass. So the service stays.
        guard let judgement, judgement.bots != .down else {
            unit.printJournal(since: begin)
            throw Failure.failed(
                "\(headline). The service is installed, and keeps trying. If the command is wrong, install it again."
            )
        }
        StandardOutput.write(
            """
            \(headline).
            The service runs as \(unit.user), also after a logout or a reboot.
              Its output:    member-agent logs, or \(unit.journalCommand)
              Its settings:  \(unit.scriptPath)
              To remove it:  member-agent service remove

            """)
    }

    private func checkForConflicts() throws(Failure) {
        if let other = unit.note.stateDirectory, other != stateDirectory {
            throw .failed(
                """
                The service runs another bot, whose state is in \(other). Each user has one service. To replace it, run \
                `member-agent service remove` first.
                """)
        }
        guard StartedState(directory: stateDirectory).withdrawAccess() || unit.isInstalled && unit.isActive
        else {
            throw .failed("`member-agent start` already runs this bot. End it with Ctrl-C, and try again.")
        }
    }

    /// - Returns: the node's last answer.
    private func waitForBot() async throws -> JudgementAnswer? {
        let deadline = ContinuousClock.now + Self.patience
        var last: JudgementAnswer?
        while ContinuousClock.now < deadline {
            try await Task.sleep(for: .seconds(1))
            guard unit.isActive else {
                throw Failure.failed(
                    "The bot did not start. `member-agent start` with the same arguments shows why.")
            }
            guard let access = LocalAccess(in: stateDirectory),
                let answer = try? await NodeClient(access).get("/v1/overview"),
                let judgement = try? NodeClient.decode(JudgementAnswer.self, from: answer)
            else { continue }
            last = judgement
            if judgement.bots == .up
                || judgement.problems.contains(where: { $0.kind == Problem.Kind.stop.rawValue })
            {
                break
            }
        }
        return last
    }
}
