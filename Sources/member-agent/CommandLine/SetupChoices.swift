import AgentClient
import AgentSettings
import ArgumentParser
import Console
import GossipCore
import GossipRuntime

/// The flags of `init` that become settings, and the questions that stand in for them on a new host.
struct SetupChoices: ParsableArguments {
    @Option(help: "Region of this host. [default: it asks, else default]")
    var region: String?

    @Option(
        help: .init(
            "With two regions, the one that gets the majority of the voters. One host with it is enough.",
            valueName: "region"))
    var mainRegion: String?

    @Option(
        help: .init(
            "Name or address at which other hosts reach this one. [default: it asks, else the address from which this host sends]",
            valueName: "host"))
    var address: String?

    @Option(
        help: .init(
            """
            Number of the bot's shards, if Rollcall is to give them out. Other hosts get it with the code. \
            [default: it asks, else none]
            """, valueName: "n"))
    var maxShards: Int?

    @Option(
        help: .init(
            """
            standard or fast: whether a spare replaces a dead host in about 75 or 15 seconds. Other hosts get it with the \
            code. [default: it asks if there are shards, else fast]
            """, valueName: "mode"))
    var failover: String?

    @Option(
        help: .init(
            """
            stop, witness or run: whether a host without a majority stops the bot, runs it until Discord shows a takeover, or \
            runs it regardless. Other hosts get it with the code. [default: it asks if there are shards, else witness]
            """, valueName: "mode"))
    var withoutMajority: String?

    @Flag(
        help:
            "Read the URL of a Discord webhook for alerts from standard input. Other hosts get it with the code."
    )
    var webhook = false

    @Flag(help: "Ask nothing, and use the defaults.")
    var yes = false

    var isEmpty: Bool {
        region == nil && mainRegion == nil && address == nil && maxShards == nil && failover == nil
            && withoutMajority == nil && !webhook
    }

    /// Takes the settings of the last `member-agent start` where no flag is given. The number of shards is in its state;
    /// as a setting it would contradict the next `resize`.
    mutating func inherit(_ started: StartedState.Settings) {
        region = region ?? started.region
        failover = failover ?? started.failover
        withoutMajority = withoutMajority ?? started.withoutMajority
    }

    /// Writes the files of a host that belongs to no mesh.
    /// - Parameter given: the code of the mesh to join; nil for a new mesh.
    /// - Parameter groupKey: of a new mesh that has a state already.
    /// - Returns: the settings that changed.
    @discardableResult
    func write(_ setup: HostSetup, joining given: JoinCode?, groupKey: String? = nil) throws(Failure)
        -> [Setting]
    {
        let former = try setup.settings()
        let asks = !yes && !setup.exists
        func answer(_ question: String, usual: String) -> String {
            asks ? Question(text: question, usual: usual).ask() : usual
        }
        var code = if let given { given } else { try setup.newMesh(maxShards: maxShards) }
        if let groupKey { code.groupKey = groupKey }
        let region = region ?? answer("Region of this host", usual: former[.region] ?? "default")
        let found = HostAddress.sending(towards: code.join)
        let usualHost = former[.advertise].flatMap { Endpoint($0)?.host } ?? found?.ip
        guard
            let host = address
                ?? usualHost.map({ answer("Address at which other hosts reach this one", usual: $0) })
        else { throw .usage("The address of this host cannot be determined. Set --address.") }
        let own = try HostAddress(host, found: found, port: Self.port(in: former))
        if given == nil, maxShards == nil, groupKey == nil {
            let text = answer("Number of shards to give out (none if the bot chooses its own)", usual: "none")
            code.maxShards = Int(text)
            guard code.maxShards != nil || text.lowercased() == "none" else {
                throw .usage(
                    "The number of shards must be a number or none, not '\(text)'. Nothing was written.")
            }
        }
        code.failover = failover ?? code.failover
        code.withoutMajority = withoutMajority ?? code.withoutMajority
        if given == nil {
            // A mesh that has run keeps its behaviour.
            let isNew = try !setup.hasState()
            let hasShards = code.maxShards != nil || groupKey != nil
            func mode(_ question: String, usual: String) -> String {
                hasShards ? answer(question, usual: usual) : usual
            }
            code.failover =
                failover
                ?? mode(
                    "Failover when a host dies: standard (75 s) or fast (15 s, for bots with an adapter or rollcall-discord)",
                    usual: isNew ? "fast" : "standard")
            code.withoutMajority =
                withoutMajority
                ?? mode(
                    "Without a majority: stop (never answers twice), witness (runs until Discord shows a takeover) or run",
                    usual: isNew ? "witness" : "stop")
        }
        code.failover = try code.failover.map(Self.failoverMode)
        code.withoutMajority = try code.withoutMajority.map(Self.modeWithoutMajority)
        // Without the default, older releases can read the configuration.
        if code.failover == "standard", former[.failover] == nil { code.failover = nil }
        if webhook {
            code.discordWebhook = Self.readWebhook()
        } else if given == nil {
            let text = answer("URL of a Discord webhook for alerts", usual: "none")
            code.discordWebhook = text.lowercased() == "none" ? nil : TypedText.value(text)
        }
        try check(region: region, maxShards: code.maxShards, webhook: code.discordWebhook)
        let endpoint = own.endpoint.description
        if given != nil, code.join == [endpoint] {
            throw .usage("This code is from \(endpoint) itself. Use one that another host prints.")
        }
        if !code.join.contains(endpoint), code.join.count < NextSteps.joinMax { code.join.append(endpoint) }
        if let note = own.note { print(note) }
        let choices = HostSetup.Choices(
            region: region, advertise: own.advertise?.description, gossipHasIPv6: Resolver.supportsIPv6,
            httpHasIPv6: own.isIPv6, founds: given == nil, mainRegion: mainRegion)
        return try setup.write(choices, code, isReplacing: setup.exists)
    }

    /// What the flags change on a host that is set up, for `HostSetup.change`.
    func changes(to setup: HostSetup) throws(Failure) -> [Setting: String?] {
        let hook = webhook ? Self.readWebhook() : nil
        try check(region: region, maxShards: maxShards, webhook: hook)
        let given: [Setting: String?] = [
            .region: region, .mainRegion: mainRegion, .maxShards: maxShards.map { String($0) },
            .failover: try failover.map(Self.failoverMode),
            .withoutMajority: try withoutMajority.map(Self.modeWithoutMajority),
            .discordWebhookFile: hook,
        ]
        var values = given.filter { $0.value != nil }
        guard let address else { return values }
        let former = try setup.settings()
        let join = SettingsReader.parts(former[.join] ?? "")
        let own = try HostAddress(
            address, found: HostAddress.sending(towards: join), port: Self.port(in: former))
        if let note = own.note { print(note) }
        values.updateValue(own.advertise?.description, forKey: .advertise)
        // The join code passes `join` on. Without `lineage`, a single entry is the first host itself.
        let endpoint = own.endpoint.description
        if former[.lineage] != nil, !join.contains(endpoint) {
            values[.join] = (join + [endpoint]).joined(separator: ",")
        } else if former[.lineage] == nil, join.count == 1, HostSetup.wrote(setup.configurationPath) {
            values[.join] = endpoint
        }
        for setting in [Setting.gossip, .http] where own.isIPv6 {
            guard let bound = former[setting].flatMap({ Endpoint($0) }), bound.host == "0.0.0.0" else {
                continue
            }
            values[setting] = Endpoint(host: "::", port: bound.port).description
        }
        return values
    }

    private static func port(in settings: [Setting: String]) -> UInt16 {
        (settings[.advertise] ?? settings[.gossip]).flatMap { Endpoint($0)?.port } ?? 9189
    }

    private static func failoverMode(_ text: String) throws(Failure) -> String {
        guard let mode = ShardSettings.FailoverMode(rawValue: text.lowercased()) else {
            throw .usage("--failover must be standard or fast, not '\(text)'. Nothing was written.")
        }
        return mode.rawValue
    }

    private static func modeWithoutMajority(_ text: String) throws(Failure) -> String {
        guard let mode = ShardSettings.WithoutMajority(rawValue: text.lowercased()) else {
            throw .usage(
                "--without-majority must be stop, witness or run, not '\(text)'. Nothing was written.")
        }
        return mode.rawValue
    }

    private static func readWebhook() -> String {
        print("URL of the Discord webhook: ", terminator: "")
        StandardOutput.flush()
        return TypedText.value(readLine() ?? "")
    }

    /// Refuses what would keep the node from starting.
    private func check(region: String?, maxShards: Int?, webhook: String?) throws(Failure) {
        var flags: [Setting: String] = [.stateDir: "unused"]
        flags[.region] = region
        flags[.mainRegion] = mainRegion
        flags[.maxShards] = maxShards.map { String($0) }
        _ = try RunSettings(SettingsReader(flags: flags, environment: [:]), host: .current(environment: [:]))
        if let webhook, WebAddress(webhook) == nil {
            throw .usage("The webhook must be a URL that begins with https://. Nothing was written.")
        }
    }
}
