import AgentClient
import AgentSettings
import ArgumentParser
import Console
import FoundationEssentials
import Membership
import Operations

struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Say whether the bot is up, and what to do if not.",
        discussion: """
            Each problem comes with what to do. Run it on two hosts to find out which one is cut off. Exits with 1 if there is \
            a problem, and with 3 if it could not ask the node. If the node does not know yet whether the bot is up, this waits \
            for up to 15 s.
            """)

    @OptionGroup var client: ClientOptions

    @Flag(help: "Print JSON.")
    var json = false

    func run() async throws {
        let checkup: Checkup
        do {
            checkup = try await Checkup.of(try client.client())
        } catch {
            StandardError.write(line: "member-agent: \(error)")
            throw ExitCode(3)
        }
        if json {
            StandardOutput.write(try checkup.document() + "\n")
        } else {
            let terminal = Terminal.ofOutput(environment: RunSettings.Host.environment)
            StandardOutput.write(checkup.screen(columns: terminal.columns).text(on: terminal))
        }
        if !checkup.isHealthy { throw ExitCode.failure }
    }
}

extension Checkup {
    private struct Document: Encodable {
        var bots: Judgement.Bots
        var headline: String
        var problems: [ProblemAnswer]
        var notes: [String]
    }

    fileprivate func document() throws -> String {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted]
        let data = try encoder.encode(
            Document(bots: bots, headline: headline, problems: problems, notes: notes))
        return String(decoding: data, as: UTF8.self)
    }
}
