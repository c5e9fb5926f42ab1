import AgentSettings
import ArgumentParser
import FoundationEssentials
import GossipCore
import GossipRuntime
import Membership

struct AdoptCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "adopt",
        abstract: "Move this node to another mesh with the same group key.",
        discussion: """
            Two meshes that were founded separately cannot merge, even with the same group key. `doctor` on \
            each side shows the lineage of the other. A mesh that is not in use joins the other one by \
            itself. Otherwise choose the mesh whose numbers stay. On a majority of the voters \
            of the other mesh: stop the node, run this command with the lineage that stays, and start the node \
            again with --join. The other nodes follow by themselves.

            The old mesh loses all its numbers. Its clusters register again and get new ones. The node keeps \
            its name, its id and the addresses of its members.
            """)

    @Argument(help: "Lineage of the mesh that stays: 32 hexadecimal digits, shown by `doctor`.")
    var lineage: String

    @Option(help: .init("State directory of the stopped node. [ROLLCALL_STATE_DIR]", valueName: "path"))
    var stateDir: String?

    @Flag(help: "Do not ask for confirmation.")
    var yes = false

    func run() throws {
        try adopt(environment: ProcessInfo.processInfo.environment)
    }

    func adopt(environment: [String: String]) throws(Failure) {
        guard let lineage = Lineage(lineage) else {
            throw .usage(
                "\(lineage) is not a lineage. A lineage has 32 hexadecimal digits; `doctor` shows it.")
        }
        let flags: [Setting: String] = stateDir.map { [.stateDir: $0] } ?? [:]
        let settings = try RunSettings(
            SettingsReader(flags: flags, environment: environment), host: .current(environment: environment))
        let (directory, store) = try StoppedNode.open(settings.stateDirectory)
        let fleets = NumberRecovery(registers: [:], entries: try store.restore().entries).fleets
        let numbers = fleets.reduce(0) { $0 + $1.known }
        let registrations = fleets.reduce(0) { $0 + $1.registered }
        print(
            "This deletes \(registrations) registrations, \(numbers) numbers and all votes of this node from "
                + "\(directory.path). The node will join the mesh with lineage \(lineage).")
        if !yes {
            print("Type yes to continue: ", terminator: "")
            guard readLine() == "yes" else { throw .failed("Nothing was changed.") }
        }
        try store.adopt(lineage)
        print("Done. Start the node again with --join and an address of that mesh.")
        print("If its configuration has `lineage`, change it to this one.")
    }
}
