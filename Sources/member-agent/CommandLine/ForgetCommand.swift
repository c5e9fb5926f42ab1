import ArgumentParser

struct ForgetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Remove a dead node from the member list.",
        discussion: """
            This works only for a node that is dead or has left. If the node starts again, it is listed again. \
            The numbers of its clusters stay reserved.
            """)

    @Argument(help: .init("Names of the nodes, as `members` shows them.", valueName: "name"))
    var names: [String]

    @OptionGroup var client: ClientOptions

    func run() async throws {
        let client = try client.client()
        for name in names { try await forget(name, client) }
    }

    private func forget(_ name: String, _ client: NodeClient) async throws {
        let path = "/v1/members/\(PercentEncoding.segment(name))/forget"
        let response = try await client.post(path, allowing: [400, 404, 409])
        switch response.status {
        case 200..<300: print("\(name) is forgotten.")
        case 409:
            throw Failure.failed(
                "\(name) is still alive. Only a node that is dead or has left can be forgotten.")
        default: throw Failure.failed("No node is called \(name). `member-agent members` lists the names.")
        }
    }
}
