import AgentClient
package import AgentSettings
import Console
import GossipCore
import GossipRuntime
import Operations
package import ShardRunner
import Synchronization

/// The node that `member-agent start` runs beside its programs. A guard ends it if the command is killed.
package final class LocalNode: OwnNode {
    private enum Phase { case starting, ready, failed }

    private final class Progress: Sendable {
        let phase = Mutex(Phase.starting)
    }

    /// The first answer of Discord takes some seconds at most.
    private static let sizePatience = Instant.Span.seconds(10)
    /// A planned change passes within this time, and is no news.
    private static let newsPatience = Instant.Span.seconds(10)
    private static let restartPause = Instant.Span.seconds(2)
    /// More than the node needs for a clean stop.
    private static let stopPatience = Instant.Span.seconds(6)
    private static let never = Instant(nanoseconds: UInt64(Int64.max / 2))

    package static let otherPorts = "ROLLCALL_HTTP=127.0.0.1:9290 ROLLCALL_GOSSIP=127.0.0.1:9289"

    private let state: StartedState
    private let environment: [String: String]
    private let progress = Progress()
    private var process: GuardedProgram?
    private var restartAt = Instant.zero
    private var isStopping = false

    /// - Parameter environment: has all settings of the node.
    /// - Parameter ceiling: the start fails if the bot needs more processes.
    package init(
        _ environment: [String: String], state: StartedState, region: String, ceiling: ProcessCeiling?
    ) {
        (self.environment, self.state) = (environment, state)
        let progress = progress
        Task { await LocalNode.watch(progress, state, region: region, ceiling) }
    }

    package var isReady: Bool { progress.phase.withLock { $0 == .ready } }

    package func poll(_ exits: [ChildProcesses.Exit], among children: ChildProcesses) -> Bool {
        let now = Clocks.monotonic()
        if let code = process?.poll(exits) {
            (process, restartAt) = (nil, now + Self.restartPause)
            guard !isStopping else { return true }
            guard isReady else {
                let advice =
                    state.withdrawAccess()
                    ? "If another bot has its ports, choose others: \(Self.otherPorts)."
                    : "`start` or a node runs already with this state. Stop it, or for another bot set ROLLCALL_STATE_DIR and \(Self.otherPorts)."
                ProcessLog.write(line: "member-agent: The node did not start. \(advice)")
                return false
            }
            ProcessLog.write(line: "The node ended with \(code). It starts again.")
        }
        if process == nil, !isStopping, now >= restartAt {
            restartAt = now + Self.restartPause
            do {
                process = try GuardedProgram(
                    [ProcessStart.ownExecutable, "run"], environment, patience: Self.stopPatience,
                    until: Self.never, lifelines: nil, name: "node", among: children)
            } catch {
                ProcessLog.write(line: "member-agent: The node did not start. \(error)")
                return false
            }
        }
        return progress.phase.withLock { $0 != .failed }
    }

    package func stop() -> Bool {
        if !exchange(&isStopping, with: true) { process?.run(until: Clocks.monotonic() + Self.stopPatience) }
        if process == nil { state.withdrawAccess() }
        return process == nil
    }

    /// Prints the address of the view, and then its headline and each problem once they have lasted.
    private static func watch(
        _ progress: Progress, _ state: StartedState, region: String, _ ceiling: ProcessCeiling?
    ) async {
        let (begin, formerAccess) = (Clocks.monotonic(), LocalAccess(in: state.directory))
        var (said, seen, shards, askedAt) = ([String](), [String: Instant](), Int?.none, Instant.zero)
        while true {
            try? await Task.sleep(for: .milliseconds(shards == nil ? 50 : 1_000))
            if shards == nil, Clocks.monotonic() - begin > sizePatience {
                ProcessLog.write(
                    line:
                        "member-agent: Discord has not told the number of shards. Check DISCORD_TOKEN and the network."
                )
                return progress.phase.withLock { $0 = .failed }
            }
            // The former file may be that of another node, which keeps this one from starting.
            guard let access = LocalAccess(in: state.directory), access != formerAccess,
                Clocks.monotonic() - askedAt > .milliseconds(200)
            else { continue }
            askedAt = Clocks.monotonic()
            guard let answer = try? await NodeClient(access).get("/v1/overview"),
                let size = (try? NodeClient.decode(OverviewAnswer.self, from: answer))?.pools?.first?
                    .totalShards,
                let judgement = try? NodeClient.decode(JudgementAnswer.self, from: answer)
            else { continue }
            if shards == nil {
                if let text = ceiling?.shortage(shards: size, hosts: 1) {
                    ProcessLog.write(line: "member-agent: \(text)")
                    return progress.phase.withLock { $0 = .failed }
                }
                ProcessLog.write(line: "The view: http\(access.isSecure ? "s" : "")://\(access.http)/")
                ProcessLog.write(line: "The bot has \(size) shard\(size == 1 ? "" : "s"). Ctrl-C stops it.")
                progress.phase.withLock { $0 = .ready }
            }
            if exchange(&shards, with: size) != size { state.record(region: region, shards: size) }
            if judgement.bots == .up { state.claim() }
            let problems = judgement.problems.filter { $0.severity != "notice" }.map(\.what.text)
            let lines = [judgement.headline.text] + problems.map { "\($0). `member-agent doctor` says more." }
            seen = Dictionary(lines.map { ($0, seen[$0] ?? askedAt) }) { first, _ in first }
            let isUp = judgement.bots == .up && problems.isEmpty
            let lasting = lines.filter { isUp || askedAt - (seen[$0] ?? askedAt) >= newsPatience }
            for line in lasting where !said.contains(line) {
                ProcessLog.write(line: TerminalText.printable(line))
            }
            said = lasting
        }
    }
}
