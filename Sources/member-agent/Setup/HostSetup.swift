import FoundationEssentials
import GossipCore
import GossipRuntime

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The files with which a node starts on this host: its configuration, the group key and the token.
struct HostSetup {
    let directory: String
    /// The name of a further node on this host; nil for the first.
    var instance: String?

    /// The name of the node's service, configuration and state directory.
    var unit: String { instance.map { "rollcall@\($0)" } ?? "rollcall" }
    var configurationPath: String { "\(directory)/\(unit).json" }
    private var groupKeyPath: String { directory + "/group.key" }
    private var tokenPath: String { directory + "/token" }

    /// The user as which the service runs, if the package made one.
    private static let user = "rollcall"

    var exists: Bool { FileAccess.exists(configurationPath) }

    /// The settings that differ between fleets or hosts.
    struct Choices {
        var region: String
        /// At which other hosts reach this one; nil if the node finds that out itself.
        var advertise: String?
        /// Whether the port is bound for IPv6 as well as IPv4.
        var gossipHasIPv6 = false
        /// Only where needed, because a firewall for IPv4 does not cover it.
        var httpHasIPv6 = false
    }

    private struct Document: Encodable {
        var advertise: String?
        var failover: String?
        var gossip = "0.0.0.0:9189"
        var groupKeyFile: String
        var http = "0.0.0.0:9190"
        var join: [String]
        var lineage: String?
        var maxShards: Int?
        var profile: String?
        var region: String
        var tokenFile: String
    }

    /// The secrets of a new mesh. Those that this host has already stay.
    func newMesh(maxShards: Int?) throws(Failure) -> JoinCode {
        let digits = SecureRandom.bytes(24).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }
        return JoinCode(
            join: [],
            groupKey: try secret(at: groupKeyPath) ?? String(decoding: GroupKeyText.make(), as: UTF8.self),
            token: try secret(at: tokenPath) ?? digits.joined(), maxShards: maxShards)
    }

    /// Writes the configuration last, so that a setup that was interrupted can be repeated.
    func write(_ choices: Choices, _ code: JoinCode) throws(Failure) {
        for (path, secret) in [(groupKeyPath, code.groupKey), (tokenPath, code.token)] {
            guard let former = try self.secret(at: path), former != secret else { continue }
            throw .failed("\(path) exists, and belongs to another mesh. Remove it to join this one.")
        }
        var document = Document(
            advertise: choices.advertise, groupKeyFile: groupKeyPath, join: code.join, lineage: code.lineage,
            maxShards: code.maxShards, profile: code.profile, region: choices.region, tokenFile: tokenPath)
        document.failover = code.failover
        if choices.gossipHasIPv6 { document.gossip = "[::]:9189" }
        if choices.httpHasIPv6 { document.http = "[::]:9190" }
        try write(document, secrets: [groupKeyPath: code.groupKey, tokenPath: code.token])
    }

    /// Writes the configuration of a further node: that of the first one, with a name and ports of its own.
    /// - Parameter lineage: of the mesh; nil if the first node does not run.
    func writeLikeFirst(lineage: Lineage?) throws(Failure) {
        let first = HostSetup(directory: directory)
        guard first.exists else {
            throw .usage("This host has no node yet. Run `init` without --instance first.")
        }
        let usual = [Setting.gossip: "127.0.0.1:9189", .http: "127.0.0.1:9190"]
        var settings = try SettingsFile.read(path: first.configurationPath).merging(usual) { own, _ in own }
        let port = try freePort()
        for (setting, port) in [(Setting.gossip, port), (.http, port + 1), (.advertise, port)] {
            guard let address = settings[setting].flatMap({ Endpoint($0) }) else { continue }
            settings[setting] = Endpoint(host: address.host, port: port).description
        }
        let host = RunSettings.Host.current(environment: [:]).name
        settings[.name] = "\(host.prefix(63 - unit.count))-\(instance ?? "")"
        settings[.stateDir] = nil
        if let lineage { settings[.lineage] = lineage.description }
        try write(Dictionary(uniqueKeysWithValues: settings.map { ($0.key.key, $0.value) }), secrets: [:])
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

    /// - Parameter secrets: by their path.
    private func write(_ document: some Encodable, secrets: [String: String]) throws(Failure) {
        let encoder = JSONEncoder()
        encoder.keyEncodingStrategy = .convertToSnakeCase
        encoder.outputFormatting = [.sortedKeys, .prettyPrinted, .withoutEscapingSlashes]
        guard let configuration = try? encoder.encode(document) else {
            throw .failed("The configuration cannot be written.")
        }
        let owner = geteuid() == 0 ? getpwnam(Self.user)?.pointee.pw_uid : nil
        do {
            if !FileAccess.exists(directory) {
                try FileAccess.makeDirectory(directory)
                if let owner { try FileAccess.setOwner(owner, of: directory) }
            }
            for (path, secret) in secrets {
                try FileAccess.writeSecret(Array((secret + "\n").utf8), to: path, owner: owner)
            }
            try FileAccess.writeSecret(Array(configuration) + [0x0A], to: configurationPath, owner: owner)
        } catch {
            throw .failed(
                "Cannot write to \(directory): \(error). Run this as root, or choose another --directory.")
        }
    }

    /// Of the node: that of its service, unless the configuration names another one.
    func stateDirectory() throws(Failure) -> String {
        try SettingsFile.read(path: configurationPath)[.stateDir] ?? HostService(unit: unit).stateDirectory
    }

    /// What the next host needs, from the files of this one.
    /// - Parameter stateDirectory: of the node, if its configuration names none; nil for that of its service.
    func joinCode(stateDirectory: String? = nil) throws(Failure) -> JoinCode {
        let settings = try SettingsFile.read(path: configurationPath)
        guard let hosts = settings[.join], let groupKey = try currentGroupKey(settings, stateDirectory),
            let token = try secret(at: settings[.tokenFile] ?? "")
        else {
            throw .failed(
                """
                To add hosts, \(configurationPath) needs `join` with the address of the first host, `group_key_file` and \
                `token_file`.
                """)
        }
        return JoinCode(
            join: hosts.split(separator: ",").map(String.init), groupKey: groupKey, token: token,
            maxShards: settings[.maxShards].flatMap { Int($0) }, profile: settings[.profile],
            failover: settings[.failover])
    }

    /// The key in the operator's file, or its successor if the mesh has changed it.
    private func currentGroupKey(
        _ settings: [Setting: String], _ stateDirectory: String?
    ) throws(Failure) -> String? {
        guard let path = settings[.groupKeyFile], let given = try secret(at: path) else { return nil }
        let state = settings[.stateDir] ?? stateDirectory ?? HostService(unit: unit).stateDirectory
        guard let rotated = try RotatedKeys.read(in: state) else { return given }
        let keys = rotated.keys(insteadOf: try GroupKeyText.parse(Array(given.utf8), name: path))
        return keys.map { String(decoding: Base64.encode($0.bytes), as: UTF8.self) }.joined(separator: ",")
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

    func region() throws(Failure) -> String {
        try SettingsFile.read(path: configurationPath)[.region] ?? "default"
    }

    /// Where bots on this host reach the node. With a certificate, the bot needs a name in that.
    func botURL() throws(Failure) -> String {
        let settings = try SettingsFile.read(path: configurationPath)
        let address = settings[.http] ?? "127.0.0.1:9190"
        let endpoint = Endpoint(address)
        if settings[.tlsCertificateFile] != nil {
            return "https://NAME-IN-THE-CERTIFICATE:\(endpoint?.port ?? 9190)"
        }
        return "http://\(endpoint?.onThisHost.description ?? address)"
    }
}
