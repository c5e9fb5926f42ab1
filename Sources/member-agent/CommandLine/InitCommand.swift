import AgentClient
import AgentSettings
import ArgumentParser
import Console
import GossipCore
import GossipRuntime

struct InitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Set up this host, and say what to run on the next one.",
        discussion: """
            Run it as root on the first host. It asks a few questions, writes the configuration, a group key and the tokens, \
            starts the service, and prints a code for all other hosts. Run it again to see the code again, or with a flag to \
            change that setting.
            """)

    @Flag(
        help: """
            Join the mesh of another host. It asks for the code that `init` printed there. A host that has joined takes the \
            code's shards, --failover, --without-majority and webhooks.
            """)
    var join = false

    @OptionGroup var choices: SetupChoices

    @Flag(help: "Found a new mesh on a host that has lost its state, if no other host has the old one.")
    var newMesh = false

    @Option(
        help: .init(
            "Set up another node on this host, like the first one. Its service is rollcall@NAME.",
            valueName: "name"))
    var instance: String?

    @Option(help: .init("Where to write the files.", valueName: "path"))
    var directory = HostSetup.usualDirectory

    @Option(
        help: .init(
            "State directory of the node. [default: that in the configuration, else that of the service]",
            valueName: "path"))
    var stateDir: String?

    @Option(help: .init("The bot to set up, if `member-agent start` has run several here.", valueName: "id"))
    var bot: UInt64?

    @Flag(help: "Do not start or restart the service.")
    var noStart = false

    private var setup: HostSetup {
        HostSetup(
            directory: directory, instance: instance,
            givenStateDirectory: stateDir.map {
                $0.count > 1 && $0.hasSuffix("/") ? String($0.dropLast()) : $0
            })
    }

    /// Whether this command starts the node. Otherwise it says how to.
    private var controlsService: Bool { setup.service.isInstalled && !noStart }

    func validate() throws {
        if join, newMesh { throw ValidationError("--join and --new-mesh exclude each other.") }
        if bot != nil, join || instance != nil {
            throw ValidationError("--bot is for the first node of the first host.")
        }
        if join, choices.maxShards != nil {
            throw ValidationError("--max-shards is for the first host. The others get it with the code.")
        }
        guard let instance else { return }
        // It is a part of paths, of a command, and of the node's name.
        guard (1...23).contains(instance.count),
            instance.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
        else { throw ValidationError("--instance takes up to 23 letters, digits and hyphens.") }
        guard !join, !newMesh, choices.isEmpty || setup.exists else {
            throw ValidationError("--instance takes all other settings from the first node of this host.")
        }
    }

    func run() async throws {
        if !setup.exists {
            try await setUp()
        } else if join {
            try await joinAgain()
        } else if newMesh {
            try await foundAgain()
        } else {
            try await change()
        }
    }

    // MARK: A host without a mesh

    private func setUp() async throws(Failure) {
        let code = join ? try Self.readCode() : nil
        var invitation = try code?.usableInvitation()
        var isAfterStart = false
        if instance == nil {
            if code == nil, let started = try StartedState.find(RunSettings.Host.environment, bot: bot),
                try setup.hasState() ? setup.stateDirectory() == started.directory : true
            {
                try takeOver(started)
                isAfterStart = true
            } else {
                try choices.write(setup, joining: code)
            }
            if code == nil, try !setup.hasState() { try setup.meshNote().remove() }
            if !setup.service.isInstalled { try setup.prepareMeshNote() }
        } else {
            let first = await HostNode(of: HostSetup(directory: directory))
            try setup.writeLikeFirst(lineage: first?.lineage)
            invitation = first?.invitation
        }
        print("Wrote \(setup.configurationPath), with the group key and the tokens beside it.")
        try await start(code, invitation, isAgain: false, isAfterStart: isAfterStart)
    }

    /// Sets the host up with the mesh of `member-agent start`.
    private func takeOver(_ started: StartedState) throws(Failure) {
        var choices = choices
        if let settings = started.settings { choices.inherit(settings) }
        try started.move(to: setup) { key throws(Failure) in
            try choices.write(setup, joining: nil, groupKey: key)
        }
        print(
            "Moved the state of `member-agent start` to \(try setup.stateDirectory()). Its numbers and shards stay."
        )
    }

    private func foundAgain() async throws(Failure) {
        if let lineage = try await askNode()?.lineage {
            throw .failed(
                "This node belongs to the mesh \(lineage), so nothing was changed. docs/start/install.md says how to replace a mesh."
            )
        }
        var values = try choices.changes(to: setup)
        print(
            "A new mesh gives all numbers again. If another host still has the old one, both may run the same shards."
        )
        if !choices.yes {
            print("Type yes to continue: ", terminator: "")
            StandardOutput.flush()
            guard readLine() == "yes" else { throw .failed("Nothing was changed.") }
        }
        values.updateValue(nil, forKey: .lineage)
        values[.bootstrapExpect] = "1"
        try setup.change(values)
        try setup.meshNote().remove()
        try await start(nil, nil, isAgain: true)
    }

    /// Starts the node, and fails unless it then belongs to its mesh.
    /// - Parameters:
    ///   - code: with which this host joins.
    ///   - isAgain: whether the node may be running with former settings.
    ///   - isAfterStart: whether the bot is stopped, and waits for this command. A checkup would wait for the bot.
    private func start(
        _ code: JoinCode?, _ invitation: Invitation?, isAgain: Bool, isAfterStart: Bool = false
    ) async throws(Failure) {
        guard controlsService else {
            return try explainStart(code, isAgain: isAgain, isAfterStart: isAfterStart)
        }
        print("\nThe node starts.")
        StandardOutput.flush()
        if isAgain { try setup.service.restart() } else { try setup.service.start() }
        let found = await HostNode.wait(for: setup, withOthers: join)
        // A state directory that was left here may be of another mesh.
        try code?.check(found?.lineage.description)
        guard var node = found, node.hasOthers || !join else {
            guard await HostNode.status(of: setup) != nil else { throw setup.service.startFailure }
            throw code.map(Self.notJoined)
                ?? .failed("The node runs, but belongs to no mesh yet. `sudo member-agent doctor` says why.")
        }
        if let invitation { try await node.accept(invitation) } else { try await node.closeMesh() }
        _ = try setup.record(node.lineage)
        if !isAfterStart {
            print(try await checkup().screen(columns: nil).text(on: .plain), terminator: "")
            await node.lookForShards()
        }
        try NextSteps(setup: setup, node: node, invitation: invitation, isAfterStart: isAfterStart).show()
    }

    private static func notJoined(_ code: JoinCode) -> Failure {
        .failed(
            """
            This host has not joined the mesh: no node answered at \(code.join.joined(separator: ", ")). Check that one runs \
            there, and that UDP gets through both ways. Then run `sudo member-agent init --join` again. Use a new code if \
            `rotate-key` or `recover-voters` was run after this one was made.
            """)
    }

    /// Says how to start the node, because this command does not.
    private func explainStart(_ code: JoinCode?, isAgain: Bool, isAfterStart: Bool) throws(Failure) {
        try NextSteps(setup: setup, isAfterStart: isAfterStart).show()
        let command =
            setup.service.isInstalled
            ? "systemctl enable --now \(setup.unit)"
            : "member-agent run --config \(setup.configurationPath) --state-dir \(try setup.stateDirectory())"
        print("\n\(isAgain ? "Stop the node if it runs. " : "")To start the node:\n\n  \(command)")
        if code?.invitation != nil {
            print(
                """

                The node joins the mesh within seconds. When it has, run `sudo member-agent init --join` once more with the \
                same code. Then it can become a voter.
                """)
        } else if !join, instance == nil {
            print(
                "\nWhen it runs, run `init` again before you add hosts. Then only hosts with your code can become voters."
            )
        }
    }

    // MARK: A host that is set up

    private func change() async throws(Failure) {
        let hadShards = try setup.settings()[.maxShards] != nil
        let changed = try setup.change(try choices.changes(to: setup))
        try await apply(changed)
        var node = await HostNode(of: setup)
        try await node?.closeMesh()
        await node?.lookForShards()
        var isRecorded = false
        do {
            if let node { isRecorded = try setup.record(node.lineage) }
        } catch {
            print("The mesh could not be recorded in the configuration. \(error)")
        }
        if isRecorded {
            print(
                "\(setup.configurationPath) now names the mesh, so that this host never founds another by itself."
            )
        } else if changed.isEmpty {
            print(
                "\(instance.map { "The node \($0)" } ?? "This host") is set up. Its files were not changed.")
        }
        if changed.contains(.maxShards), hadShards || node?.hasShards == true {
            print("A pool that has a size keeps it. To change that, run `sudo member-agent resize`.")
        }
        if !Set(changed).isDisjoint(with: [.maxShards, .failover, .withoutMajority, .discordWebhookFile]) {
            print(
                "The other hosts need the same. On one after the other, run `sudo member-agent init --join` with the code below."
            )
        }
        try NextSteps(setup: setup, node: node).show()
    }

    private func joinAgain() async throws(Failure) {
        let code = try Self.readCode()
        let invitation = try code.usableInvitation()
        let status = try await askNode()
        if status?.lineage != nil { return try await follow(code, invitation) }
        // Without an answer, only a node that never ran is known to have no mesh.
        if status == nil {
            let answers = await HostNode.answers(at: setup)
            guard !answers, try !setup.hasState() else {
                throw .failed(
                    """
                    No node answers with the state directory \(try setup.stateDirectory()), so nothing was changed. Start the \
                    node, or name its directory with --state-dir, and run this again.
                    """)
            }
        }
        let changed = try choices.write(setup, joining: code)
        if changed.isEmpty, !controlsService {
            throw status == nil
                ? .failed("The node of this host does not run. Start it, and run this again.")
                : Self.notJoined(code)
        }
        if !changed.isEmpty {
            print("This host had not joined a mesh. Wrote \(setup.configurationPath) for this code.")
        }
        try await start(code, invitation, isAgain: true)
    }

    /// Takes the settings of a code from this node's own mesh, and lets the node become a voter.
    private func follow(_ code: JoinCode, _ invitation: Invitation?) async throws(Failure) {
        guard code.groupKey == (try setup.joinCode().groupKey) else {
            throw .failed(
                """
                This host is set up already, and this code is for another mesh or from before `rotate-key`. To move the host to \
                another mesh, stop the node, move \(try setup.stateDirectory()) away, and run this again.
                """)
        }
        guard let node = await HostNode.wait(for: setup) else { throw Self.notJoined(code) }
        try code.check(node.lineage.description)
        let values = code.shared.filter { $0.value != nil }.merging(try choices.changes(to: setup)) { $1 }
        let changed = try setup.change(values)
        if let invitation {
            try await node.accept(invitation)
            print("This node can become a voter now.")
        } else if changed.isEmpty {
            throw .failed(
                "This code is not from a voter. Run `sudo member-agent init` at a voter, and use the code that it prints."
            )
        }
        try await apply(changed)
    }

    /// Restarts the node for changed settings, if it runs. Otherwise says what to do.
    private func apply(_ changed: [Setting]) async throws(Failure) {
        guard !changed.isEmpty else { return }
        print("Changed \(changed.map(\.key).joined(separator: ", ")) in \(setup.configurationPath).")
        guard controlsService, let status = await HostNode.status(of: setup) else {
            return print("Restart the node, so that it uses the new settings.")
        }
        print("The node restarts.")
        StandardOutput.flush()
        try setup.service.restart()
        // The next host should go only when this one is back among the others.
        _ = await HostNode.wait(for: setup, withOthers: status.members["alive", default: 0] > 1)
        guard await HostNode.status(of: setup) != nil else { throw setup.service.startFailure }
    }

    /// Only the running node can say whether its state has a mesh. So this starts the service if the node has a state.
    /// - Returns: nil if it does not run.
    private func askNode() async throws(Failure) -> StatusAnswer? {
        if let status = await HostNode.status(of: setup) { return status }
        guard controlsService, try setup.hasState() else { return nil }
        try setup.service.start()
        for _ in 0..<20 {
            try? await Task.sleep(for: .seconds(1))
            if let status = await HostNode.status(of: setup) { return status }
        }
        throw setup.service.startFailure
    }

    private static func readCode() throws(Failure) -> JoinCode {
        print("Code from the other host: ", terminator: "")
        StandardOutput.flush()
        return try JoinCode(text: readLine() ?? "")
    }

    /// Asks the node on this host until all is well, for some seconds.
    private func checkup() async throws(Failure) -> Checkup {
        var last: Result<Checkup, Failure> = .failure(setup.service.startFailure)
        for _ in 0..<20 {
            try? await Task.sleep(for: .seconds(1))
            guard let access = LocalAccess(in: try setup.stateDirectory()) else { continue }
            do throws(Failure) { last = .success(try await Checkup.of(NodeClient(access))) } catch {
                last = .failure(error)
            }
            if case .success(let checkup) = last, checkup.isHealthy { break }
        }
        return try last.get()
    }
}
