import Testing

@testable import AgentSettings
@testable import member_agent

@Suite("Settings that are read again")
struct ReloadTests {
    private func settings(_ file: [Setting: String]) throws -> RunSettings {
        let reader = SettingsReader(
            flags: [:], environment: [:], file: "/etc/rollcall.json", fileValues: file)
        return try RunSettings(reader, host: .init(name: "host-1", home: "/home/bot", stateHome: nil))
    }

    @Test("Tokens and shard secrets are taken, and the log names what needs a restart")
    func secrets() throws {
        let running = try settings([.token: "old", .region: "asia", .applications: "music=m"])
        let new = try settings([.token: "new", .region: "europe", .join: "a:1", .applications: "music=n"])
        let settings = running.takingSecrets(of: new)
        #expect(settings.access.viewerTokens == ["new"])
        #expect(settings.access.ingestTokens == ["new"])
        #expect(settings.shards.applications.map(\.secrets) == [[Secret("new")], [Secret("n")]])
        #expect(settings.region == "asia")
        #expect(settings.differences(from: running) == [.token, .applications])
        #expect(running.needingRestart(toBecome: new) == ["--join", "--region"])
        // The next reload says it again.
        #expect(settings.needingRestart(toBecome: new) == ["--join", "--region"])
    }

    @Test("Only a restart adds or removes an application")
    func applications() throws {
        let running = try settings([.shardSecret: "s", .applications: "music=m"])
        let new = try settings([.shardSecret: "t", .applications: "games=g"])
        let settings = running.takingSecrets(of: new)
        #expect(settings.shards.applications.map(\.name) == ["default", "music"])
        #expect(settings.shards.applications.map(\.secrets) == [[Secret("t")], [Secret("m")]])
        #expect(running.needingRestart(toBecome: new) == ["--application"])
    }

    @Test("A new secret in the same file is a change")
    func files() throws {
        let directory = try TemporaryDirectory()
        let path = try directory.write("old", to: "token")
        let running = try settings([.tokenFile: path])
        #expect(try settings([.tokenFile: path]).differences(from: running).isEmpty)
        _ = try directory.write("new", to: "token")
        #expect(try settings([.tokenFile: path]).differences(from: running) == [.tokenFile])
    }
}
