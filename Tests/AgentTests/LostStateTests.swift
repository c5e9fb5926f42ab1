import ArgumentParser
import GossipCore
import TestTraits
import Testing

@testable import AgentSettings
@testable import GossipRuntime
@testable import member_agent

@Suite("A host that lost its state")
struct LostStateTests {
    private static let peer = Address(ipv4: 0x0A00_0002, port: 9189)

    private func settings(_ directory: TemporaryDirectory, _ flags: [String] = []) throws -> RunSettings {
        try RunOptions.parse(["--state-dir", directory.file("state")] + flags).flags.settings(environment: [:]
        )
    }

    private func founds(_ settings: RunSettings) -> Bool {
        settings.lineage == nil && (settings.founder != nil || settings.bootstrapExpect ?? 0 > 0)
    }

    @Test(
        "After it has met other nodes it looks for them, and founds nothing until the note is removed", .slow,
        arguments: [
            [], ["--join", "10.0.0.1:9189"], ["--bootstrap-expect", "1"], ["--bootstrap-expect", "3"],
        ])
    func note(flags: [String]) throws {
        let directory = try TemporaryDirectory()
        let given = try settings(directory, flags)
        #expect(founds(given.withoutState()))
        try given.meshNote.write([Self.peer])
        let lost = given.withoutState()
        #expect(!founds(lost) && lost.join.last?.description == "10.0.0.2:9189")
        #expect(lost.newMeshCommand == "rm \(directory.file("state.mesh/peers"))")
        try given.meshNote.remove()
        #expect(founds(given.withoutState()))
    }

    @Test("The note goes beside the configuration if there is no room beside the state")
    func container() throws {
        let directory = try TemporaryDirectory()
        _ = try directory.write("", to: "state.mesh")
        let given = try settings(directory, ["--config", try directory.write("{}", to: "node.json")])
        try given.meshNote.write([Self.peer])
        #expect(given.meshNote.files == [directory.file("node.mesh/peers")] && !founds(given.withoutState()))
    }

    @Test(
        "A node notes the voters, or other members if it votes alone, and nothing while it has no mesh or is alone"
    )
    func peers() {
        let members = (1...3).map { (number: UInt64) in
            var member = Sample.member(number)
            member.gossip = Address(ipv4: UInt32(number), port: 1)
            return member
        }
        func peers(among count: Int, voters: [Int]) -> [UInt32?] {
            MeshNote.peers(
                of: members[0].id, among: members.prefix(count), voters: voters.map { members[$0].id }
            )
            .map(\.ipv4)
        }
        #expect(peers(among: 3, voters: [0, 2]) == [3] && peers(among: 3, voters: [0]) == [2, 3])
        #expect(peers(among: 3, voters: []).isEmpty && peers(among: 1, voters: [0]).isEmpty)
    }

    @Test(
        "A first host that `init` of 0.4.0 set up needs no note, but a file that follows the manual founds its mesh"
    )
    func formerInit() throws {
        let directory = try TemporaryDirectory()
        let text = """
            {
              "gossip" : "[::]:9189",
              "group_key_file" : "/etc/rollcall/group.key",
              "http" : "0.0.0.0:9190",
              "join" : [
                "10.0.0.1:9189"
              ],
              "region" : "default",
              "token_file" : "\(try directory.write("secret", to: "token"))"
            }
            """
        let flags = ["--config", try directory.write(text, to: "rollcall.json")]
        let lost = try settings(directory, flags).withoutState()
        #expect(!founds(lost) && lost.newMeshCommand?.hasPrefix("member-agent init --new-mesh") == true)
        _ = try directory.write(text.replacing(" : ", with: ": "), to: "rollcall.json")
        #expect(founds(try settings(directory, flags).withoutState()))
    }

    @Test("A first host founds until `init` has recorded its mesh")
    func recorded() throws {
        let directory = try TemporaryDirectory()
        let setup = HostSetup(directory: directory.path)
        var code = try setup.newMesh(maxShards: nil)
        code.join = ["10.0.0.1:9189"]
        try setup.write(HostSetup.Choices(region: "asia", advertise: nil, founds: true), code)
        let flags = ["--config", setup.configurationPath]
        #expect(founds(try settings(directory, flags).withoutState()))
        #expect(try setup.record(Lineage(high: 1, low: 2)))
        #expect(try !setup.record(Lineage(high: 1, low: 2)))
        #expect(!founds(try settings(directory, flags).withoutState()))
    }
}
