import ArgumentParser

struct LeaveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leave",
        abstract: "Let the local node leave the mesh and stop.",
        discussion: """
            A voter first hands over its vote. Nothing changes if the other nodes need it and none can take it, or while \
            bots at this node run shards. \
            Its clusters keep their numbers. To rejoin, delete the file `left` in its state directory, and start it.
            """)

    @OptionGroup var options: ActionOptions
    @OptionGroup var client: ClientOptions

    func run() async throws {
        try options.report(await options.result(of: "leave", "/v1/leave", at: client.client()))
    }
}
