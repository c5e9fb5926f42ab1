import ArgumentParser
import TestTraits
import Testing

@testable import AgentClient
@testable import AgentSettings
@testable import GossipRuntime
@testable import member_agent

@Suite("The command line")
struct CommandLineTests {
    private static let help = RunCommand.helpMessage()

    /// Parses and validates a line; returns the exit code that its error would end with.
    private func exitCode(_ line: [String]) -> Int32? {
        do {
            var command = try MemberAgent.parseAsRoot(line)
            if let run = command as? RunCommand {
                _ = try run.options.flags.settings(environment: ["HOME": "/home/bot"])
            } else {
                // The parser's own command, which shows the help.
                try command.run()
            }
            return nil
        } catch {
            return MemberAgent.report(error)
        }
    }

    @Test("Without a subcommand, run is used")
    func defaultCommand() throws {
        let command = try MemberAgent.parseAsRoot(["--name", "n"])
        #expect((command as? RunCommand)?.options.values[.name] == "n")
    }

    @Test(
        "Wrong usage ends with 2", .slow,
        arguments: [
            ["--nonsense"], ["nonsense"], ["run", "--gossip"], ["forget"], ["--gossip", "x"],
            ["--max-seconds", "4"], ["--max-shards", "0"], ["--max-shards", "other=4"],
            ["--lease-grace", "0"],
            ["--application", "secret"], ["--bot-token", "t"],
            ["--discord-webhook-url", "https://d.example/1/t"],
            ["--config", "/absent.json"],
        ])
    func wrongUsage(line: [String]) {
        #expect(exitCode(line) == 2)
    }

    @Test("Help and version end with 0", .slow, arguments: [["--help"], ["run", "--help"], ["--version"]])
    func help(line: [String]) {
        #expect(exitCode(line) == 0)
    }

    @Test("Every setting with a flag is in the help of run, with its variable", arguments: Setting.allCases)
    func helpIsComplete(setting: Setting) {
        let help = Self.help
        if setting.hasFlag { #expect(help.contains(setting.flag + " ")) }
        // Long lines are broken between words, never inside a variable's name.
        for variable in setting.variables { #expect(help.contains(variable)) }
    }

    @Test("Every flag of run reaches its setting")
    func flagsReachSettings() throws {
        var line: [String] = []
        var values: [Setting: String] = [:]
        for setting in Setting.allCases where setting.hasFlag {
            let value = setting.isSwitch ? "true" : "value of \(setting.flag)"
            line += setting.isSwitch ? [setting.flag] : [setting.flag, value]
            values[setting] = value
        }
        let command = try #require(try MemberAgent.parseAsRoot(line) as? RunCommand)
        #expect(command.options.values == values)
    }

    @Test("A client uses loopback if ROLLCALL_HTTP is a wildcard address")
    func clientEndpoint() throws {
        let options = try ClientOptions.parse(["--state-dir", "/absent"])
        #expect(try options.client(environment: [:]).endpoint.description == "127.0.0.1:9190")
        let everywhere = try options.client(environment: ["ROLLCALL_HTTP": "0.0.0.0:7"])
        #expect(everywhere.endpoint.description == "127.0.0.1:7")
        let token = try options.client(environment: ["ROLLCALL_TOKEN": "a,b", "ROLLCALL_INGEST_TOKEN": "c"])
        #expect(token.token == "a")
    }

    @Test("A client finds the node on this host, and shows its token to no other")
    func localNode() throws {
        let directory = try TemporaryDirectory()
        let access = LocalAccess(http: Endpoint(host: "0.0.0.0", port: 9_200))
        try access.write(in: StateDirectory(path: directory.path))
        #expect(FileAccess.mode(directory.file("client")) == 0o600)

        func client(_ http: String? = nil, token: String? = nil) throws -> NodeClient {
            var environment = ["ROLLCALL_STATE_DIR": directory.path]
            environment["ROLLCALL_HTTP"] = http
            environment["ROLLCALL_TOKEN"] = token
            return try ClientOptions.parse([]).client(environment: environment)
        }
        #expect(try client().endpoint.description == "127.0.0.1:9200")
        #expect(try client().token == access.token)
        #expect(try client(token: "own").token == "own")
        #expect(try client("localhost:9200").token == access.token)
        #expect(try client("127.0.0.1:9201").token == nil)
        #expect(try client("10.0.0.1:9200").token == nil)
    }

    @Test(
        "A word that is no command gets the command that was meant",
        arguments: [
            ("join", "`run --join`"), ("reload", "SIGHUP"), ("Health", "`doctor`"), ("nodes", "`members`"),
            ("docter", "`doctor`"), ("member", "`members`"), ("shard", "`shards`"),
        ])
    func unknownCommand(word: String, meant: String) throws {
        let failure = try #require(UnknownCommand.failure([word, "--http", "x"]))
        #expect(failure.exitCode == 2)
        let lines = "\(failure)".split(separator: "\n")
        #expect(lines[0].hasPrefix("There is no command '\(word)'. Did you mean "))
        #expect(lines[0].contains(meant))
        #expect(lines.contains { $0.hasPrefix("  doctor ") })
    }

    @Test("Commands, flags and words that resemble no command get no advice")
    func noAdvice() throws {
        for line in [[], ["run"], ["--join", "a:1"], ["help", "run"], ["status"]] {
            #expect(UnknownCommand.failure(line) == nil)
        }
        #expect(try #require(UnknownCommand.failure(["banana"])).description.contains("'banana'.\n"))
    }
}
