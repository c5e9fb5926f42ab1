import Console
import FoundationEssentials
package import GossipCore
package import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The files with which a node starts on this host: its configuration, and the secrets beside it.
package struct HostSetup {
    package let directory: String
    /// The name of a further node on this host; nil for the first.
    package var instance: String?
    /// The node's state directory, if it is neither in the configuration nor that of the service.
    var givenStateDirectory: String?

    package init(directory: String, instance: String? = nil, givenStateDirectory: String? = nil) {
        self.directory = directory
        self.instance = instance
        self.givenStateDirectory = givenStateDirectory
    }

    package static let usualDirectory = "/etc/rollcall"

    /// The name of the node's service, configuration and state directory.
    package var unit: String { instance.map { "rollcall@\($0)" } ?? "rollcall" }
    package var configurationPath: String { "\(directory)/\(unit).json" }
    package var service: HostService { HostService(unit: unit) }

    /// For each setting that names a file with a secret: the file's name, and the setting for the secret itself.
    private static let secretFiles: [Setting: (name: String, direct: Setting)] = [
        .groupKeyFile: ("group.key", .groupKey), .tokenFile: ("token", .token),
        .workerTokenFile: ("worker.token", .workerToken), .readTokenFile: ("read.token", .readToken),
        .discordWebhookFile: ("discord-webhook.url", .discordWebhook),
        .webhookURLFile: ("webhook.url", .webhookURL),
    ]

    /// The user as which the service runs, if the package made one.
    private static let user = "rollcall"

    package var exists: Bool { FileAccess.exists(configurationPath) }

    /// Whether `init` of any version wrote this configuration for the first node of a host. Earlier versions left no mark,
    /// but all of them put a space before the colon, which neither the manual nor usual tools do.
    package static func wrote(_ path: String) -> Bool {
        guard path.split(separator: "/").last == "rollcall.json", let bytes = try? TypedText.read(path) else {
            return false
        }
        let text = String(decoding: bytes, as: UTF8.self)
        return text.contains(#""group_key_file" : ""#) && text.contains(#"/group.key""#)
    }

    package static func directory(ofConfiguration path: String) -> String {
        path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    }

    /// The settings that differ between fleets or hosts.
    package struct Choices {
        package var region: String
        /// At which other hosts reach this one; nil if the node finds that out itself.
        package var advertise: String?
        /// Whether the port is bound for IPv6 as well as IPv4.
        var gossipHasIPv6 = false
        /// Only where needed, because a firewall for IPv4 does not cover it.
        var httpHasIPv6 = false
        /// Whether this host founds the mesh.
        var founds = false
        package var mainRegion: String?

        package init(
            region: String, advertise: String? = nil, gossipHasIPv6: Bool = false, httpHasIPv6: Bool = false,
            founds: Bool = false, mainRegion: String? = nil
        ) {
            self.region = region
            self.advertise = advertise
            self.gossipHasIPv6 = gossipHasIPv6
            self.httpHasIPv6 = httpHasIPv6
            self.founds = founds
            self.mainRegion = mainRegion
        }
    }

    /// Empty while there is no configuration.
    package func settings() throws(Failure) -> [Setting: String] {
        try ConfigurationText(path: configurationPath).settings()
    }

    /// The secrets of a new mesh. Those that this host has already stay.
    package func newMesh(maxShards: Int?) throws(Failure) -> JoinCode {
        func token(_ setting: Setting) throws(Failure) -> String {
            let digits = SecureRandom.bytes(24).map {
                String($0 >> 4, radix: 16) + String($0 & 15, radix: 16)
            }
            return try secret(at: path(of: setting)) ?? digits.joined()
        }
        var code = JoinCode(
            join: [],
            groupKey: try secret(at: path(of: .groupKeyFile))
                ?? String(decoding: GroupKeyText.make(), as: UTF8.self),
            token: try token(.tokenFile), maxShards: maxShards)
        (code.workerToken, code.readToken) = (try token(.workerTokenFile), try token(.readTokenFile))
        return code
    }

    /// Sets this host up for the mesh of a code.
    /// - Parameter isReplacing: whether the files are of an attempt that led to no mesh.
    /// - Returns: the settings that changed.
    @discardableResult
    package func write(_ choices: Choices, _ code: JoinCode, isReplacing: Bool = false) throws(Failure)
        -> [Setting]
    {
        for (setting, secret) in [(Setting.groupKeyFile, code.groupKey), (.tokenFile, code.token)]
        where !isReplacing {
            guard let former = try self.secret(at: path(of: setting)), former != secret else { continue }
            throw .failed(
                "\(path(of: setting)) exists, and belongs to another mesh. Move it away to join this one.")
        }
        let former = try settings()
        let isSameMesh = try secret(.groupKeyFile, in: former) == code.groupKey
        let own: [Setting: String?] = [
            .advertise: choices.advertise, .region: choices.region, .join: code.join.joined(separator: ","),
            .mainRegion: choices.mainRegion ?? former[.mainRegion],
            .lineage: code.lineage, .bootstrapExpect: choices.founds ? "1" : nil,
            .gossip: former[.gossip] ?? (choices.gossipHasIPv6 ? "[::]:9189" : "0.0.0.0:9189"),
            .http: former[.http] ?? (choices.httpHasIPv6 ? "[::]:9190" : "0.0.0.0:9190"),
        ]
        let shared = code.shared.filter { $0.value != nil || !isSameMesh }
        return try change(own.merging(shared) { $1 }.merging(code.secrets) { $1 })
    }

    /// Changes settings, and leaves the rest of the configuration as it is.
    /// - Parameter values: nil removes a setting. For one that names a file with a secret, the value is the secret.
    /// - Returns: the settings that changed.
    @discardableResult
    package func change(_ values: [Setting: String?]) throws(Failure) -> [Setting] {
        var text = try ConfigurationText(path: configurationPath)
        let former = try text.settings()
        var (keys, secrets) = (values, [Setting: String]())
        for (setting, value) in values {
            guard let file = Self.secretFiles[setting] else { continue }
            keys.removeValue(forKey: setting)
            guard try secret(setting, in: former) != value else { continue }
            secrets[setting] = value
            keys.updateValue(value.map { _ in path(of: setting) }, forKey: setting)
            keys.updateValue(nil, forKey: file.direct)
        }
        if case let shards?? = values[.maxShards] {
            // Further applications keep their numbers.
            let others = SettingsReader.parts(former[.maxShards] ?? "").filter {
                $0.contains("=") && !$0.hasPrefix("default=")
            }
            keys[.maxShards] = ([shards] + others).joined(separator: ",")
        }
        let changed = Set(try text.set(keys)).union(secrets.keys)
        if !changed.isEmpty { try write(text, secrets: secrets) }
        return Setting.allCases.filter(changed.contains)
    }

    /// Writes the configuration of a further node: that of the first one, with a name and ports of its own.
    /// - Parameter lineage: of the mesh; nil if the first node does not run.
    package func writeLikeFirst(lineage: Lineage?) throws(Failure) {
        let first = HostSetup(directory: directory)
        guard first.exists else {
            throw .usage("This host has no node yet. Run `init` without --instance first.")
        }
        let usual = [Setting.gossip: Setting.gossip.defaultText, .http: Setting.http.defaultText]
        var settings = try first.settings().merging(usual) { own, _ in own }
        let port = try freePort()
        for (setting, port) in [(Setting.gossip, port), (.http, port + 1), (.advertise, port)] {
            guard let address = settings[setting].flatMap({ Endpoint($0) }) else { continue }
            settings[setting] = Endpoint(host: address.host, port: port).description
        }
        let host = RunSettings.Host.current(environment: [:]).name
        settings[.name] = "\(host.prefix(63 - unit.count))-\(instance ?? "")"
        settings[.stateDir] = nil
        // Only the first node founds the mesh.
        if settings[.bootstrapExpect] == "1" { settings[.bootstrapExpect] = nil }
        if let lineage { settings[.lineage] = lineage.description }
        var text = try ConfigurationText(path: configurationPath)
        _ = try text.set(settings)
        try write(text, secrets: [:])
    }

    /// A port that no configuration of this host uses, and neither the next one. The first node has 9189 and 9190, the
    /// second 9289 and 9290.
    private func freePort() throws(Failure) -> UInt16 {
        var used: Set<UInt16?> = []
        let files = (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? []
        for file in files where file.hasPrefix("rollcall") && file.hasSuffix(".json") {
            let settings = try SettingsFile.read(path: "\(directory)/\(file)")
            for setting in [Setting.gossip, .http] {
                used.insert(settings[setting].flatMap { Endpoint($0)?.port })
            }
        }
        var port: UInt16 = 9_289
        while used.contains(port) || used.contains(port + 1) { port += 100 }
        return port
    }

    /// The user of the node: the owner of its configuration, else the user of the service. nil for this user.
    package var owner: UInt32? {
        guard geteuid() == 0 else { return nil }
        if let owner = FileAccess.owners(configurationPath)?.file, owner != 0 { return owner }
        return getpwnam(Self.user)?.pointee.pw_uid
    }

    /// Writes the configuration last, so that a setup that was interrupted can be repeated.
    private func write(_ text: ConfigurationText, secrets: [Setting: String]) throws(Failure) {
        try makeDirectory(directory)
        let files = secrets.map { (path(of: $0.key), Array(($0.value + "\n").utf8)) }
        for (path, bytes) in files + [(configurationPath, text.bytes)] {
            do { try FileAccess.writeSecret(bytes, to: path, owner: owner) } catch { throw unwritable(error) }
        }
    }

    private func makeDirectory(_ path: String) throws(Failure) {
        guard !FileAccess.exists(path) else { return }
        do {
            try FileAccess.makeDirectory(path)
            if let owner { try FileAccess.setOwner(owner, of: path) }
        } catch {
            throw unwritable(error)
        }
    }

    private func unwritable(_ error: any Error) -> Failure {
        .failed("Cannot write to \(directory): \(error). Run this as root, or choose another --directory.")
    }

    package func stateDirectory() throws(Failure) -> String {
        let configured = try settings()[.stateDir]
        return givenStateDirectory ?? configured ?? service.stateDirectory
    }

    /// Whether the node has run.
    package func hasState() throws(Failure) -> Bool {
        FileAccess.exists(try stateDirectory() + "/state.sqlite")
    }

    package func meshNote() throws(Failure) -> MeshNote {
        MeshNote(stateDirectory: try stateDirectory(), configuration: configurationPath)
    }

    /// Makes room for the `MeshNote` beside the configuration. A node in a container can write neither to this directory
    /// nor beside its state.
    package func prepareMeshNote() throws(Failure) {
        if let place = try meshNote().directories.last { try makeDirectory(place) }
    }

    /// Binds this host to the mesh of its node, so that it founds no other if it loses its state.
    /// - Returns: whether that is new.
    package func record(_ lineage: Lineage) throws(Failure) -> Bool {
        var values: [Setting: String?] = [.lineage: lineage.description]
        if try settings()[.bootstrapExpect] == "1" { values.updateValue(nil, forKey: .bootstrapExpect) }
        return try !change(values).isEmpty
    }

    /// What the next host needs, from the files of this one.
    /// - Parameter stateDirectory: of the node, if its configuration names none; nil for that of its service.
    package func joinCode(stateDirectory: String? = nil) throws(Failure) -> JoinCode {
        let settings = try settings()
        guard let hosts = settings[.join], let groupKey = try currentGroupKey(settings, stateDirectory),
            let token = try secret(at: settings[.tokenFile] ?? "")
        else {
            throw .failed(
                """
                To add hosts, \(configurationPath) needs `join` with the address of the first host, `group_key_file` and \
                `token_file`.
                """)
        }
        let shards = SettingsReader.parts(settings[.maxShards] ?? "").compactMap { Int($0) }.first
        var code = JoinCode(
            join: SettingsReader.parts(hosts), groupKey: groupKey, token: token, maxShards: shards,
            profile: settings[.profile], failover: settings[.failover])
        code.withoutMajority = settings[.withoutMajority]
        code.workerToken = try secret(.workerTokenFile, in: settings)
        code.readToken = try secret(.readTokenFile, in: settings)
        code.discordWebhook = try secret(.discordWebhookFile, in: settings)
        code.webhookURL = try secret(.webhookURLFile, in: settings)
        code.webhookContent = settings[.webhookContent]
        return code
    }

    /// The key in the operator's file, or its successor if the mesh has changed it.
    private func currentGroupKey(
        _ settings: [Setting: String], _ stateDirectory: String?
    ) throws(Failure) -> String? {
        guard let path = settings[.groupKeyFile], let given = try secret(at: path) else { return nil }
        let state = givenStateDirectory ?? settings[.stateDir] ?? stateDirectory ?? service.stateDirectory
        guard let rotated = try RotatedKeys.read(in: state) else { return given }
        let keys = rotated.keys(insteadOf: try GroupKeyText.parse(Array(given.utf8), name: path))
        return keys.map { String(decoding: Base64.encode($0.bytes), as: UTF8.self) }.joined(separator: ",")
    }

    /// Where `init` writes the secret of a setting that names a file.
    private func path(of setting: Setting) -> String {
        guard let file = Self.secretFiles[setting] else { preconditionFailure("\(setting) names no secret") }
        return "\(directory)/\(file.name)"
    }

    /// The secret in the file that `setting` names, or in the configuration itself.
    private func secret(_ setting: Setting, in settings: [Setting: String]) throws(Failure) -> String? {
        if let path = settings[setting] { return try secret(at: path) }
        return Self.secretFiles[setting].flatMap { settings[$0.direct] }
    }

    /// - Returns: nil if there is no such file.
    private func secret(at path: String) throws(Failure) -> String? {
        guard FileAccess.exists(path) else { return nil }
        do {
            let text = try SecretText.read(path)
            return text.split(whereSeparator: \.isWhitespace).joined(separator: ",")
        } catch {
            throw .failed("Cannot read \(path): \(error). Run this as root.")
        }
    }

    package func region() throws(Failure) -> String {
        try settings()[.region] ?? "default"
    }

    /// Where bots on this host reach the node. With a certificate, the bot needs a name in that.
    package func botURL() throws(Failure) -> String {
        let settings = try settings()
        let address = settings[.http] ?? Setting.http.defaultText
        let endpoint = Endpoint(address)
        if settings[.tlsCertificateFile] != nil {
            return "https://NAME-IN-THE-CERTIFICATE:\(endpoint?.port ?? 9190)"
        }
        return "http://\(endpoint?.onThisHost.description ?? address)"
    }
}
