import AgentClient
import ArgumentParser
import Console

struct AdmitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "admit",
        abstract: "Choose which nodes can become voters.",
        discussion: """
            Hosts that you set up with `init` and its code can become voters. Use this command for others. After it, only \
            these can become voters: the present voters, hosts with a code, and nodes that you named here, now or earlier. \
            Run it at a voter, and compare the addresses that it prints: somebody with the group key can use the name of \
            your host. `forget` does not undo it, `rotate-key --without` does. Have five or more, on different hosts, so that \
            lost voters can be replaced.
            """)

    @Argument(help: .init("Nodes that may become voters, by name or node id.", valueName: "name"))
    var names: [String] = []

    @OptionGroup var client: ClientOptions

    func run() async throws {
        let query = names.map { "name=\(PercentEncoding.segment($0))" }.joined(separator: "&")
        let client = try client.hostClient()
        _ = try await client.change("/v1/admit?\(query)")
        let members = try NodeClient.decode([MemberAnswer].self, from: try await client.get("/v1/members"))
        print("Only these nodes can become voters:")
        for member in members where member.admitted ?? false {
            // Another member chose these texts.
            print(TerminalText.printable("  \(member.name), \(member.address) in \(member.region)"))
        }
    }
}
