import GossipCore
import GossipRuntime
import Membership
import ShardRunner
import Testing

@testable import AgentExec
@testable import AgentSettings
@testable import Console
@testable import member_agent

@Suite("What `exec` and `start` give a program")
struct ProgramSourceTests {
    private let directory: TemporaryDirectory

    init() throws { directory = try TemporaryDirectory() }

    @Test("An edit reaches the next start, and a mistake fails only a standby")
    func edits() throws {
        let path = try directory.write("export A=1 # why\nB=1\nC=~/c\nPREFIX=~\nBOT_COMMAND=one", to: "env")
        let source = try ProgramSource([], file: path, environment: ["A": "1", "B": "mine", "HOME": "/h"])
        #expect(
            ["A", "B", "C", "PREFIX"].map { source.first.environment[$0] } == ["1", "mine", "/h/c", "~"])
        _ = try directory.write("A=2\nB=2\nBOT_COMMAND=~/two 'a b' \"\"", to: "env")
        let edited = try source.program(isStandby: true)
        #expect(["A", "B", "C"].map { edited.environment[$0] } == ["2", "mine", nil])
        for mistake in [
            "A='", "no sign", "A=${UNSET}", "BOT_COMMAND=", "BOT_COMMAND=a 'b", "BOT_DIRECTORY=\(path)",
        ] {
            _ = try directory.write("BOT_COMMAND=three\n" + mistake, to: "env")
            #expect(throws: Failure.self) { try source.program(isStandby: true) }
            #expect(try source.program(isStandby: false).command == ["/h/two", "a b", ""])
        }
    }

    @Test("A bot.env that was written for systemd keeps its meaning")
    func unit() throws {
        let text = #"""
            BOT_COMMAND=python \
              bot.py
            a stray line
            PATH=/own
            A="a\nb\$"
            B=${INDEX}
            """#
        let source = try ProgramSource(
            [], file: directory.write(text, to: "env"), dialect: .unit, environment: ["PATH": "/bin"])
        #expect(source.first.command == ["python", "bot.py"])
        #expect(["PATH", "A", "B"].map { source.first.environment[$0] } == ["/own", #"a\nb$"#, "${INDEX}"])
        #expect(source.warnings == ["Skipped in bot.env, line 3: expected NAME=VALUE."])
    }

    @Test("The version is the label, or the commit of a packed, loose or detached head")
    func version() throws {
        func hash(_ digit: Character) -> String { String(repeating: digit, count: 40) }
        func label() -> String { ProgramVersion.label([:], directory: directory.file("sub")) }
        for path in ["sub", ".git/refs/heads", ".git/worktrees/w"] {
            try FileAccess.makeDirectory(directory.file(path))
        }
        let steps = [
            (".git/HEAD", "ref: refs/heads/main", ""),
            (".git/packed-refs", "# x\n\(hash("a")) refs/heads/main", "aaaaaaa"),
            (".git/refs/heads/main", hash("b"), "bbbbbbb"), (".git/HEAD", hash("c"), "ccccccc"),
            ("sub/.git", "gitdir: ../.git/worktrees/w", ""), (".git/worktrees/w/commondir", "../..", ""),
            (".git/worktrees/w/HEAD", "ref: refs/heads/main", "bbbbbbb"),
        ]
        for (file, text, expected) in steps {
            _ = try directory.write(text + "\n", to: file)
            #expect(label() == expected)
        }
        let long = ["ROLLCALL_VERSION": "\u{1B}" + String(repeating: "é", count: 99)]
        #expect(ProgramVersion.label(long, directory: ".") == "\u{FFFD}" + String(repeating: "é", count: 30))
    }

    @Test("Secrets are found by their names and in URLs")
    func secrets() {
        let environment = [
            "DISCORD_TOKEN": "Bot MTIz.abc", "PGPASSWORD": "first",
            "DB": "postgres://me:second@db/x?api_key=third",
            "CACHE": "redis://:fourth@cache", "PWD": "/home/bot", "TOKEN_FILE": "/token", "USE_AUTH": "true",
            "AUTHOR": "somebody",
        ]
        let found = ProgramSecrets.find(
            in: environment, command: ["bot", "--token", "fifth", "--key=sixth", "main.py"], known: [])
        #expect(
            Set(found) == [
                "Bot MTIz.abc", "MTIz.abc", "first", "second", "third", "fourth", "fifth", "sixth",
            ])
    }

    @Test(
        "A pasted token names its bot", arguments: ["MTIzNA.x.y", "Bot MTIzNA.x.y", "\"bot  MTIzNA.x.y\"\r"])
    func token(text: String) {
        #expect(DiscordToken(text)?.secret.text == "MTIzNA.x.y")
        #expect(DiscordToken(text)?.bot == 1234)
    }

    @Test("A state without a bot opens for any, until one has claimed it")
    func states() {
        let first = StartedState(of: 1, under: directory.path)
        #expect(StartedState(of: 2, under: directory.path).directory == first.directory)
        first.claim()
        #expect(StartedState(of: 1, under: directory.path).directory == directory.path)
        #expect(StartedState(of: 2, under: directory.path).directory == directory.file("bots/2"))
    }

    @Test("Times in settings may have a unit")
    func times() throws {
        let variables = ["HOME": "/h", "ROLLCALL_HEARTBEAT_INTERVAL": "5s", "ROLLCALL_RETENTION_DAYS": "2w"]
        let roster = try RunFlags().settings(environment: variables).modules.roster
        #expect(roster.heartbeatInterval == .seconds(5) && roster.retentionDays == 14)
    }

    @Test("`call` prints control characters as JSON escapes")
    func controls() {
        #expect(
            CallCommand.printable(json: "\"é\u{9B}\u{7F}\u{202E}\u{E0001}\"")
                == #""é\u009b\u007f\u202e\udb40\udc01""#)
    }
}
