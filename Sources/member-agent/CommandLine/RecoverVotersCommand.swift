import AgentSettings
import ArgumentParser
import FoundationEssentials
import GossipCore
import GossipRuntime
import Membership

struct RecoverVotersCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover-voters",
        abstract: "Continue after most voters were lost for good.",
        discussion: """
            This is the last resort: some numbers may be recorded only in the lost votes. First try to bring the \
            voters back, each with its state directory. `doctor` says how many are missing.

            If they are lost for good:

            1. Stop one node, if possible a voter.
            2. Copy the state directories of the other remaining voters to it, taken while they were stopped, and \
            name each copy with --with. Copies from other nodes help too.
            3. Run this command on the stopped node. It shows what may be lost, asks for confirmation, and starts \
            a new lineage with this node as the first voter.
            4. Start the node as before.
            5. On every other node: stop it, run `member-agent adopt` with the new lineage, and start it with --join.

            A lost node that returns later is refused until you do step 5 there.
            """)

    @Option(
        name: .customLong("with"),
        help: .init(
            "State directory of another remaining node, or a copy. Repeatable.", valueName: "path"))
    var copies: [String] = []

    @Option(help: .init("State directory of the stopped node. [ROLLCALL_STATE_DIR]", valueName: "path"))
    var stateDir: String?

    @Flag(help: "Do not ask for confirmation.")
    var yes = false

    func run() throws {
        try recover(environment: ProcessInfo.processInfo.environment) { readLine() }
    }

    /// - Parameter answer: reads the operator's answer.
    func recover(environment: [String: String], answer: () -> String?) throws(Failure) {
        let flags: [Setting: String] = stateDir.map { [.stateDir: $0] } ?? [:]
        let settings = try RunSettings(
            SettingsReader(flags: flags, environment: environment), host: .current(environment: environment))
        let (directory, store) = try StoppedNode.open(settings.stateDirectory)
        guard let key = try NodeKey.read(path: directory.nodeKeyPath)?.signingKey,
            try store.owner() == key.id
        else {
            throw .failed("\(directory.nodeKeyPath) and state.sqlite beside it belong to different nodes.")
        }
        let own = try store.restore()
        var sources = [key.id: directory.path]
        var states = [VoterRecovery.State(owner: key.id, restored: own)]
        for path in copies {
            let (copied, store) = try StoppedNode.open(path)
            guard let owner = try store.owner(), sources.updateValue(copied.path, forKey: owner) == nil else {
                throw .usage(
                    "\(path) does not hold a node's state, or the state of a node that was already given.")
            }
            states.append(.init(owner: owner, restored: try store.restore()))
        }
        let recovery = try Self.examine(states)
        let numbers = NumberRecovery(registers: recovery.registers, entries: recovery.entries)
        let report = RecoveryReport(
            recovery: recovery, numbers: numbers, own: key.id, sources: sources, members: own.members)
        for line in report.lines { print(line) }
        if !yes {
            print("Type recover to continue: ", terminator: "")
            guard answer() == "recover" else { throw .failed("Nothing was changed.") }
        }
        let lineage = Lineage(founder: key.publicKey, in: recovery.epoch.next, random: SecureRandom.bytes(6))
        try store.replace(with: recovery.founding(lineage, by: key, registers: numbers.registers))
        print("Done: lineage \(lineage). Start this node as before. On every other node: stop it, run")
        print("    member-agent adopt \(lineage)")
        print("and start it with --join and an address of this one.")
        print("Where a configuration has `lineage`, also on this host, change it to the new one.")
        if recovery.isClosed {
            print(
                "Then run this here, with the names of your other nodes, so that they can become voters again:"
            )
            print("    member-agent admit NAME ...")
        }
    }

    private static func examine(_ states: [VoterRecovery.State]) throws(Failure) -> VoterRecovery {
        let recovery: VoterRecovery
        do throws(VoterRecoveryError) {
            recovery = try VoterRecovery(states)
        } catch {
            switch error {
            case .noVoters: throw .failed("This state has no record of voters: there is nothing to recover.")
            case .lineages:
                throw .failed("These states are from different meshes. See `member-agent adopt --help`.")
            case .damaged(let node): throw .failed("The votes of node \(node) are damaged.")
            }
        }
        guard !recovery.mayGoOn else {
            throw .failed(
                "These states hold a majority of the voters: nothing is lost. Start these nodes; no recovery is needed."
            )
        }
        return recovery
    }
}
