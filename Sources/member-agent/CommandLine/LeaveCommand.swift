import ArgumentParser
import NIOCore

struct LeaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Let the local node leave the mesh and stop.",
        discussion: """
            A voter first hands over its vote. If the other nodes need it and none can take it, nothing changes. \
            Its clusters keep their numbers. To rejoin, delete the file `left` in its state directory, and start it.
            """)

    @OptionGroup var client: ClientOptions

    func run() async throws {
        var client = try client.client()
        client.patience = .seconds(90)
        _ = try await client.change("/v1/leave")
        print("The node at \(client.endpoint) is leaving.")
    }
}
