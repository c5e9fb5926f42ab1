import ArgumentParser
import GossipCore
import TestTraits
import Testing

@testable import AgentSettings
@testable import GossipRuntime
@testable import member_agent

@Suite("Setting up a host")
struct SetupTests {
    private static let code = JoinCode(
        join: ["10.0.0.1:9189"], groupKey: String(decoding: GroupKeyText.make(), as: UTF8.self),
        token: "secret",
        maxShards: 4)

    @Test("A join code survives copying, with white space around it")
    func joinCode() throws {
        #expect(try JoinCode(text: "  \(try Self.code.text())\n") == Self.code)
    }

    @Test("A join code of which something is missing or changed is refused")
    func damagedCode() throws {
        let text = try Self.code.text()
        let changed = String(text.dropLast(9)) + (text.suffix(9).first == "A" ? "B" : "A") + text.suffix(8)
        for damaged in ["", "hello", String(text.dropLast(8)), String(text.dropFirst(4)), changed] {
            #expect(throws: Failure.self) { try JoinCode(text: damaged) }
        }
    }

    @Test("A host that was drawn into another mesh is told so")
    func otherMesh() throws {
        var code = Self.code
        try code.check("0a")
        code.lineage = "0a"
        try code.check("0a")
        try code.check(nil)
        #expect(throws: Failure.self) { try code.check("0b") }
    }

    @Test("The main region is written for a new host, changed later, and checked")
    func mainRegion() throws {
        let directory = try TemporaryDirectory()
        let setup = HostSetup(directory: directory.path + "/etc")
        try SetupChoices.parse(["--main-region", "asia", "--address", "127.0.0.1", "--yes"])
            .write(setup, joining: Self.code)
        #expect(try setup.settings()[.mainRegion] == "asia")
        #expect(
            try setup.change(SetupChoices.parse(["--main-region", "europe"]).changes(to: setup)) == [
                .mainRegion
            ])
        #expect(throws: Failure.self) {
            try SetupChoices.parse(["--main-region", String(repeating: "x", count: 300)]).changes(to: setup)
        }
        #expect(try setup.settings()[.mainRegion] == "europe")
    }

    @Test("The files of one host make the code for the next")
    func files() throws {
        let directory = try TemporaryDirectory()
        let setup = HostSetup(directory: directory.path + "/etc")
        #expect(!setup.exists)
        try setup.write(HostSetup.Choices(region: "asia", advertise: nil), Self.code)
        #expect(setup.exists)
        #expect(try setup.joinCode() == Self.code)
        #expect(try setup.region() == "asia")
        #expect(FileAccess.mode(directory.path + "/etc/token") == 0o600)
        // A new mesh keeps the secrets, and no other mesh replaces them.
        #expect(try setup.newMesh(maxShards: nil).groupKey == Self.code.groupKey)
        var other = Self.code
        other.token = "other"
        #expect(throws: Failure.self) {
            try setup.write(HostSetup.Choices(region: "asia", advertise: nil), other)
        }
        // `run` understands the file.
        let settings = try RunOptions.parse(["--config", setup.configurationPath]).flags
            .settings(environment: ["HOME": directory.path])
        #expect(settings.join == [Endpoint(host: "10.0.0.1", port: 9189)])
        #expect(settings.region == "asia" && settings.lineage == nil)
    }

    @Test("A host that joins a mesh joins no other one, and founds none")
    func lineage() throws {
        let directory = try TemporaryDirectory()
        let setup = HostSetup(directory: directory.path)
        var code = Self.code
        code.lineage = Self.lineage.description
        try setup.write(HostSetup.Choices(region: "asia", advertise: nil), code)
        let settings = try RunOptions.parse(["--config", setup.configurationPath]).flags
            .settings(environment: ["HOME": directory.path])
        #expect(settings.lineage == Self.lineage && settings.founder == nil)
    }

    @Test("The code carries the webhooks and all tokens, and a fresh code replaces those of a failed attempt")
    func sharedSettings() throws {
        let directory = try TemporaryDirectory()
        let (first, other) = (
            HostSetup(directory: directory.file("a")), HostSetup(directory: directory.file("b"))
        )
        let choices = HostSetup.Choices(region: "asia", advertise: nil)
        var code = try first.newMesh(maxShards: 2)
        code.join = Self.code.join
        try first.write(choices, code)
        try first.change([
            .discordWebhookFile: "https://d.example/1/t", .webhookURL: "https://j.example/",
            .webhookContent: "<@&1> \"{news}\"",
        ])
        try other.write(choices, try JoinCode(text: try first.joinCode().text()))
        let settings = try RunOptions.parse(["--config", other.configurationPath]).flags
            .settings(environment: ["HOME": directory.path])
        #expect(
            settings.notices.discord?.address.path == "/1/t" && settings.notices.content == "<@&1> \"{news}\""
        )
        #expect(settings.notices.generic?.address.host == "j.example")
        #expect(
            settings.access.workerTokens.first == code.workerToken
                && settings.access.readTokens.first == code.readToken)
        #expect(Set([code.token, code.workerToken, code.readToken].compactMap(\.self)).count == 3)
        #expect(FileAccess.mode(directory.file("b/discord-webhook.url")) == 0o600)
        try other.write(choices, Self.code, isReplacing: true)
        #expect(try other.joinCode() == Self.code)
    }

    @Test("A change leaves comments, other settings and other applications as they are")
    func change() throws {
        let directory = try TemporaryDirectory()
        let setup = HostSetup(directory: directory.path)
        let text = """
            // Ours {
            {
              "max_shards": "2,music=1", # é
              "lineage": "a",
              /* why */ "log_level": "debug", "advertise": "h:1"
            }
            """
        _ = try directory.write(text, to: "rollcall.json")
        let values: [Setting: String?] = [.maxShards: "4", .lineage: nil, .advertise: nil, .region: "asia"]
        #expect(try setup.change(values) == [.advertise, .lineage, .region, .maxShards])
        #expect(
            String(decoding: try FileAccess.read(setup.configurationPath), as: UTF8.self) == """
                // Ours {
                {
                  "region" : "asia",
                  "max_shards" : "4,music=1", # é
                  /* why */ "log_level": "debug", "advertise" : null
                }
                """)
        #expect(try setup.change(values).isEmpty)
    }

    /// Runs `init` for a host whose state is in the same directory.
    @discardableResult
    private func setUp(_ directory: String, _ flags: [String] = [], joining code: JoinCode? = nil) throws
        -> HostSetup
    {
        let setup = HostSetup(directory: directory, givenStateDirectory: directory)
        var choices = try SetupChoices.parse(
            flags + ["--address", code == nil ? "127.0.0.1" : "127.0.0.2", "--yes"])
        if let started = StartedState(directory: directory).settings { choices.inherit(started) }
        try choices.write(setup, joining: code)
        return setup
    }

    private func modes(_ environment: [String: String]) throws -> String {
        let shards = try RunFlags().settings(environment: environment).shards
        return "\(shards.failover.rawValue) \(shards.withoutMajority.rawValue)"
    }

    private func modes(_ setup: HostSetup) throws -> String {
        try modes(["ROLLCALL_CONFIG": setup.configurationPath, "HOME": setup.directory])
    }

    /// - Returns: the modes of the node under `start`.
    private func start(_ directory: String, _ variables: [String: String] = [:], isUp: Bool = true) throws
        -> String
    {
        var state = StartedState(directory: directory)
        let own = variables.merging(["ROLLCALL_STATE_DIR": directory]) { $1 }
        let chosen = state.chooseModes(for: try RunFlags().settings(environment: own))
        try FileAccess.writeSecret([], to: directory + "/state.sqlite")
        if isUp { state.record(region: "asia", shards: 2) }
        return try modes(own.merging(chosen) { $1 })
    }

    @Test("A new mesh gets the witness and fast failover, and its code passes them on")
    func newMeshModes() throws {
        let directory = try TemporaryDirectory()
        let first = try setUp(directory.file("a"))
        #expect(try modes(first) == "fast witness")
        let code = try JoinCode(text: try first.joinCode().text())
        #expect(try modes(setUp(directory.file("b"), joining: code)) == "fast witness")
        let strict = ["--failover", "standard", "--without-majority", "Stop"]
        #expect(try modes(setUp(directory.file("b"), strict, joining: code)) == "standard stop")
        #expect(try modes(setUp(directory.file("c"), strict)) == "standard stop")
        #expect(throws: Failure.self) { try setUp(directory.file("d"), ["--without-majority", "go"]) }
        #expect(!FileAccess.exists(directory.file("d")))
    }

    @Test("A host with a code of 0.5.0 keeps the modes of that release, until a flag changes them")
    func formerCode() throws {
        let directory = try TemporaryDirectory()
        let code = try JoinCode(
            text: "LHxk/nsiZ3JvdXBLZXkiOiJMWEVXUXJjbXNFUUJZbnlwKzZ3eTljaFREN0dRUE1UYkFpV0hGNUlhU0lFPS"
                + "IsImpvaW4iOlsiMTI3LjAuMC4xOjkxODkiXSwibWF4U2hhcmRzIjoyLCJ0b2tlbiI6InNlY3JldCJ9")
        let setup = try setUp(directory.path, joining: code)
        #expect(try setup.change(SetupChoices.parse([]).changes(to: setup)).isEmpty)
        #expect(try modes(setup) == "standard stop")
        #expect(try setup.joinCode().withoutMajority == nil)
        for mode in ["witness", "run", "stop"] {
            let changes = try SetupChoices.parse(["--without-majority", mode]).changes(to: setup)
            #expect(try setup.change(changes) == [.withoutMajority])
            #expect(try setup.joinCode().withoutMajority == mode)
        }
    }

    @Test("A new state of `start` gets the witness and fast failover, even if its first start fails")
    func startedModes() throws {
        let directory = try TemporaryDirectory()
        #expect(try start(directory.file("new/state"), isUp: false) == "fast witness")
        #expect(try start(directory.file("new/state")) == "fast witness")
        #expect(try modes(setUp(directory.file("new/state"))) == "fast witness")
    }

    @Test("The user's settings win under `start`, and `init` keeps the last ones")
    func startedWithSettings() throws {
        let directory = try TemporaryDirectory()
        let state = directory.file("state")
        #expect(try start(state, ["ROLLCALL_MAX_SECONDS": "10"]) == "standard witness")
        #expect(try start(state, ["ROLLCALL_FAILOVER": "standard"]) == "standard witness")
        _ = try directory.write(#"{"without_majority": "run"}"#, to: "own.json")
        #expect(try start(state, ["ROLLCALL_CONFIG": directory.file("own.json")]) == "fast run")
        #expect(try start(state, ["ROLLCALL_WITHOUT_MAJORITY": "stop"]) == "fast stop")
        #expect(try modes(setUp(state)) == "fast stop")
    }

    @Test("A state from `start` of 0.5.0 keeps its modes", arguments: [false, true])
    func formerState(startsAgain: Bool) throws {
        let directory = try TemporaryDirectory()
        _ = try directory.write(#"{"region":"asia","shards":2}"#, to: "started.json")
        _ = try directory.write("", to: "state.sqlite")
        if startsAgain { #expect(try start(directory.path) == "standard stop") }
        let setup = try setUp(directory.path)
        #expect(try modes(setup) == "standard stop")
        #expect(try setup.region() == "asia")
    }

    private static let lineage = Lineage(high: 1, low: 2)

    @Test("A further node on a host is like the first one, with a name and ports of its own", .slow)
    func instances() throws {
        let directory = try TemporaryDirectory()
        #expect(throws: Failure.self) {
            try HostSetup(directory: directory.path, instance: "a").writeLikeFirst(lineage: nil)
        }
        try HostSetup(directory: directory.path)
            .write(HostSetup.Choices(region: "asia", advertise: "10.0.0.1:9189"), Self.code)
        var names: Set<String> = []
        for (instance, port) in [("a", 9_289), ("b", 9_389)] as [(String, UInt16)] {
            let setup = HostSetup(directory: directory.path, instance: instance)
            try setup.writeLikeFirst(lineage: Self.lineage)
            #expect(try setup.botURL() == "http://127.0.0.1:\(port + 1)")
            #expect(try setup.joinCode() == Self.code)
            let settings = try RunOptions.parse(["--config", setup.configurationPath]).flags
                .settings(environment: ["HOME": directory.path])
            #expect(settings.gossip.port == port && settings.advertise?.port == port)
            #expect(settings.region == "asia" && settings.name.hasSuffix("-\(instance)"))
            #expect(settings.lineage == Self.lineage)
            names.insert(settings.name)
        }
        #expect(names.count == 2)
        // A configuration without addresses uses the usual ones.
        _ = try directory.write("{}", to: "rollcall.json")
        try HostSetup(directory: directory.path, instance: "c").writeLikeFirst(lineage: nil)
        #expect(try HostSetup(directory: directory.path, instance: "c").botURL() == "http://127.0.0.1:9490")
        _ = try directory.write(
            #"{"http": "0.0.0.0:9190", "tls_certificate_file": "node.pem"}"#, to: "rollcall.json")
        #expect(try HostSetup(directory: directory.path).botURL() == "https://NAME-IN-THE-CERTIFICATE:9190")
    }
}
