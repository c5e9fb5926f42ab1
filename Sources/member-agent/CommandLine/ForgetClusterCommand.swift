import ArgumentParser

struct ForgetClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget-cluster",
        abstract: "Remove a cluster that is gone for good.",
        discussion: """
            This works only for a cluster that is down. All nodes forget it. Its number stays reserved: if a bot \
            registers again under this identity, it gets that number back.
            """)

    @Argument(help: .init("Identities of the clusters, as `view` shows them.", valueName: "identity"))
    var identities: [String]

    @OptionGroup var client: ClientOptions

    func run() async throws {
        let client = try client.client()
        for identity in identities { try await forget(identity, client) }
    }

    private func forget(_ identity: String, _ client: NodeClient) async throws {
        let path = "/v1/clusters/\(PercentEncoding.segment(identity))/forget"
        let response = try await client.post(path, allowing: [400, 404, 409])
        switch response.status {
        case 200..<300: print("\(identity) is forgotten.")
        case 409:
            throw Failure.failed("\(identity) is not down. Only a cluster that is down can be forgotten.")
        default:
            throw Failure.failed("No cluster has the identity \(identity). `member-agent view` lists them.")
        }
    }
}
