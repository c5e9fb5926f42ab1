import ArgumentParser
import GossipCore
import GossipRuntime

struct InitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Set up this host, and say what to run on the next one.",
        discussion: """
            Run it as root on the first host. It asks a few questions, writes the configuration, a group key and a token, \
            starts the service, and prints a code for all other hosts. Run it again to see the code \
            again.
            """)

    @Flag(help: "Join the mesh of another host. It asks for the code that `init` printed there.")
    var join = false

    @Option(help: "Region of this host. [default: it asks, else default]")
    var region: String?

    @Option(
        help: .init(
            "Name or address at which other hosts reach this one. [default: it asks, else the address from which this host sends]",
            valueName: "host"))
    var address: String?

    @Option(
        help: .init(
            "Number of the bot's shards, if Rollcall is to give them out. Only for the first host.",
            valueName: "n"))
    var maxShards: Int?

    @Option(
        help: .init(
            """
            standard or fast: whether a spare replaces a dead host in about 75 or 15 seconds. Other hosts get it with the \
            code. [default: it asks if --max-shards is set, else standard]
            """, valueName: "mode"))
    var failover: String?

    @Option(
        help: .init(
            "Set up another node on this host, like the first one. Its service is rollcall@NAME.",
            valueName: "name"))
    var instance: String?

    @Option(help: .init("Where to write the files.", valueName: "path"))
    var directory = "/etc/rollcall"

    @Flag(help: "Ask nothing, and use the defaults.")
    var yes = false

    @Flag(help: "Do not start the service.")
    var noStart = false

    private static let port: UInt16 = 9189
    /// The nodes remember all others. The first addresses are only for the time before that.
    private static let joinMax = 5

    func validate() throws {
        guard let instance else { return }
        // It is a part of paths, of a command, and of the node's name.
        guard (1...23).contains(instance.count),
            instance.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") })
        else { throw ValidationError("--instance takes up to 23 letters, digits and hyphens.") }
        guard !join, region == nil, address == nil, maxShards == nil, failover == nil else {
            throw ValidationError("--instance takes all other settings from the first node of this host.")
        }
    }

    func run() async throws {
        let setup = HostSetup(directory: directory, instance: instance)
        if setup.exists { return try await runAgain(setup) }
        var code: JoinCode?
        var first: HostNode?
        if instance == nil {
            code = try write(setup)
        } else {
            first = await HostNode(of: HostSetup(directory: directory))
            try setup.writeLikeFirst(lineage: first?.lineage)
        }
        print("Wrote \(setup.configurationPath), with the group key and the token beside it.")
        let service = HostService(unit: setup.unit)
        guard service.isInstalled, !noStart else { return try explainStart(setup, service, code) }
        print("\nThe node starts.")
        StandardOutput.flush()
        try service.start()
        var node = await Self.node(of: setup)
        // A state directory that was left here may be of another mesh.
        try code?.check(node?.lineage.description)
        let invitation = try code?.usableInvitation() ?? first?.invitation
        if let invitation { try await node?.accept(invitation) } else { try await node?.closeMesh() }
        print(try await Self.checkup(service).screen(columns: nil).text(on: .plain), terminator: "")
        try explain(setup, node, invitation)
        if node == nil, code?.invitation != nil {
            print(
                """

                The node has not joined the mesh yet. \(Self.joinAgain) If `rotate-key` or `recover-voters` was run after that \
                code was made, remove \(directory) and the state directory, and use a new code.
                """)
        }
    }

    /// The host is set up already.
    private func runAgain(_ setup: HostSetup) async throws {
        let isUnchanged = region == nil && address == nil && maxShards == nil && failover == nil
        if join, isUnchanged { return try await admit(setup) }
        guard !join, isUnchanged else { throw Self.isSetUp(setup) }
        var node = await HostNode(of: setup)
        try await node?.closeMesh()
        print("\(instance.map { "The node \($0)" } ?? "This host") is set up. Its files were not changed.")
        try explain(setup, node, nil)
    }

    private static func isSetUp(_ setup: HostSetup) -> Failure {
        .failed(
            """
            This host is set up already. To change a setting, edit \(setup.configurationPath), and restart the node. To join \
            another mesh, stop the node, and remove \(setup.directory) and the state directory.
            """)
    }

    /// Lets the node of this host become a voter. It did not run yet when a join code set this host up.
    private func admit(_ setup: HostSetup) async throws(Failure) {
        let code = try Self.readCode()
        // The code is for another mesh.
        guard code.groupKey == (try setup.joinCode().groupKey) else { throw Self.isSetUp(setup) }
        guard let node = await HostNode(of: setup) else {
            throw .failed(
                "The node of this host does not run, or has not joined the mesh yet. Start it, and run this again."
            )
        }
        guard let invitation = try code.usableInvitation() else {
            throw .failed(
                "This code is not from a voter. Run `sudo member-agent init` at a voter, and use the code that it prints."
            )
        }
        try code.check(node.lineage.description)
        try await node.accept(invitation)
        print("This node can become a voter now.")
    }

    private static let joinAgain = """
        When it has, run `sudo member-agent init --join` once more with the same code. Then it can become a voter.
        """

    /// Says how to start the node, because this command does not.
    /// - Parameter code: with which this host was set up.
    private func explainStart(_ setup: HostSetup, _ service: HostService, _ code: JoinCode?) throws(Failure) {
        try explain(setup, nil, nil)
        let command =
            service.isInstalled
            ? "systemctl enable --now \(setup.unit)"
            : "member-agent run --config \(setup.configurationPath) --state-dir \(service.stateDirectory)"
        print("\nTo start the node:\n\n  \(command)")
        if code?.invitation != nil {
            print("\nThe node joins the mesh within seconds. \(Self.joinAgain)")
        } else if !join, instance == nil {
            print(
                "\nWhen it runs, run `init` again before you add hosts. Then only hosts with your code can become voters."
            )
        }
    }

    /// Waits some seconds for the node of this host to join its mesh.
    private static func node(of setup: HostSetup) async -> HostNode? {
        for _ in 0..<20 {
            if let node = await HostNode(of: setup) { return node }
            try? await Task.sleep(for: .seconds(1))
        }
        return nil
    }

    /// - Returns: the code with which this host was set up, or the secrets of a new mesh.
    private func write(_ setup: HostSetup) throws(Failure) -> JoinCode {
        if join, maxShards != nil {
            throw .usage("--max-shards is for the first host. The others get it with the code.")
        }
        var code = join ? try Self.readCode() : try setup.newMesh(maxShards: maxShards)
        let region = region ?? answer("Region of this host", usual: "default")
        let found = HostAddress.sending(towards: code.join)
        guard
            let host = address
                ?? found.map({ answer("Address at which other hosts reach this one", usual: $0.ip) })
        else { throw .usage("The address of this host cannot be determined. Set --address.") }
        let own = try HostAddress(host, found: found, port: Self.port)
        code.failover = try chooseFailover(usual: code.failover)
        let endpoint = own.endpoint.description
        if join, code.join == [endpoint] {
            throw .usage("This code is from \(endpoint) itself. Use one that another host prints.")
        }
        if !code.join.contains(endpoint), code.join.count < Self.joinMax { code.join.append(endpoint) }
        if let note = own.note { print(note) }
        let choices = HostSetup.Choices(
            region: region, advertise: own.advertise?.description, gossipHasIPv6: Resolver.supportsIPv6,
            httpHasIPv6: own.isIPv6)
        try setup.write(choices, code)
        return code
    }

    /// - Returns: nil for the default, so that older releases can read the configuration.
    private func chooseFailover(usual: String?) throws(Failure) -> String? {
        let question =
            "Failover when a host dies: standard (75 s) or fast (15 s, for bots with rollcall-discord)"
        let text = failover ?? usual ?? (maxShards == nil ? "standard" : answer(question, usual: "standard"))
        guard let mode = ShardSettings.FailoverMode(rawValue: text.lowercased()) else {
            throw .usage("--failover must be standard or fast, not '\(text)'. Nothing was written.")
        }
        return mode == .standard ? nil : mode.rawValue
    }

    private static func readCode() throws(Failure) -> JoinCode {
        print("Code from the other host: ", terminator: "")
        StandardOutput.flush()
        return try JoinCode(text: readLine() ?? "")
    }

    private func answer(_ question: String, usual: String) -> String {
        yes ? usual : Question(text: question, usual: usual).ask()
    }

    /// Asks the node on this host until all is well, for some seconds.
    private static func checkup(_ service: HostService) async throws(Failure) -> Checkup {
        var last: Result<Checkup, Failure> = .failure(
            .failed("The node has not started yet. `journalctl -u \(service.unit)` says why."))
        for _ in 0..<20 {
            try? await Task.sleep(for: .seconds(1))
            guard let access = LocalAccess(in: service.stateDirectory) else { continue }
            let client = NodeClient(access)
            do throws(Failure) { last = .success(try await Checkup.of(client)) } catch {
                last = .failure(error)
            }
            if case .success(let checkup) = last, checkup.isHealthy { break }
        }
        return try last.get()
    }

    /// - Parameters:
    ///   - node: of this host; nil if it does not run, or belongs to no mesh yet.
    ///   - invitation: with which this host joined, if its node is no voter.
    private func explain(_ setup: HostSetup, _ node: HostNode?, _ invitation: Invitation?) throws(Failure) {
        var code = try setup.joinCode()
        code.lineage = node?.lineage.description
        let others = node?.addresses.filter { !code.join.contains($0) } ?? []
        code.join += others.prefix(max(0, Self.joinMax - code.join.count))
        let invitation = node?.invitation ?? invitation
        code.invitation = invitation.map { String(decoding: Base64.encode($0.bytes), as: UTF8.self) }
        print(
            """

            To add a host, install Rollcall there, and run:

              sudo member-agent init --join

            It asks for this code, which contains the secrets of the mesh:

              \(try code.text())
            """)
        if invitation == nil || node?.isClosed == false {
            print(
                """

                When all hosts are there, choose which of them can become voters. Run this at a voter:

                  sudo member-agent admit NAME ...
                """)
        }
        print(
            """

            To connect an argus-dpy bot on this host, set these variables for it:

              ARGUS_FLEET_URL=\(try setup.botURL())
              ARGUS_FLEET_TOKEN=\(code.token.prefix { $0 != "," })
              ARGUS_FLEET_GROUP=\(try setup.region())
            """)
        if code.maxShards != nil { print("\nFor a shard, the bot also needs that token as SECRET_KEY.") }
    }
}
