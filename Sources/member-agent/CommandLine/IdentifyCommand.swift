import AgentExec
import AgentSettings
import ArgumentParser
import GossipCore
import GossipRuntime
import ShardRunner

struct IdentifyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "identify",
        abstract: "Wait for a shard's turn to identify, in a program that `exec` runs.",
        discussion: """
            `exec` waits for the turn of the first identify. Run this in the bot before each later one, for example when \
            Discord has ended its session. Identify within half a second after it has returned 0.

            A bot may also run it before its first identify, and then must before each one. Within 4 seconds of the start, \
            or with ROLLCALL_FIRST_IDENTIFY=1, it uses the turn that `exec` holds.
            """)

    @Argument(help: "The shard, as in SHARDS.")
    var shard: Int

    func run() async throws {
        let environment = RunSettings.Host.environment
        guard let program = ProgramSessions.current(environment) else {
            throw Failure.usage("Use this in a program that `member-agent exec` has started.")
        }
        guard let session = program.sessions[shard] else {
            let shards = program.sessions.keys.sorted().map { "\($0)" }.joined(separator: ", ")
            throw Failure.usage("This program does not run shard \(shard). It runs \(shards).")
        }
        let client = try program.sidecar.client(environment)
        let isFirst = environment["ROLLCALL_FIRST_IDENTIFY"] == "1" || program.hasJustStarted
        while true {
            do throws(ShardRefusal) {
                return try await client.identify([session], seconds: 1, isFirst: isFirst)
            } catch {
                guard error.isOfNode else {
                    throw Failure.failed("Shard \(shard) may not identify: \(error.text)")
                }
                try await Task.sleep(for: .seconds(min(error.retryAfter.seconds, 10)))
            }
        }
    }
}
