import Console
import GossipCore
package import GossipRuntime
import Logging
import Membership
import Sharding
import ViewerHTTP

extension RunSettings {
    /// The facts about this host that defaults depend on.
    package struct Host: Sendable {
        package var name: String
        /// `$HOME`; nil if not set.
        package var home: String?
        /// `$XDG_STATE_HOME`.
        var stateHome: String?

        package init(name: String, home: String? = nil, stateHome: String? = nil) {
            self.name = name
            self.home = home
            self.stateHome = stateHome
        }

        /// The default state directory; nil without a home.
        package var stateDirectory: String? {
            if let stateHome, stateHome.hasPrefix("/") { return stateHome + "/rollcall" }
            return home.map { $0 + "/.local/state/rollcall" }
        }
    }

    package init(_ reader: SettingsReader, host: Host) throws(Failure) {
        let nameBytesMax = Limits.nameBytesMax
        name = reader[.name] == nil ? host.name : try reader.text(.name, bytesMax: nameBytesMax)
        region = try reader.text(.region, bytesMax: nameBytesMax)
        if reader[.mainRegion] != nil {
            mainRegion = try reader.text(.mainRegion, bytesMax: nameBytesMax)
        }
        gossip = try reader.endpoint(.gossip) ?? .default(of: .gossip)
        advertise = try reader.endpoint(.advertise)
        let argus = ArgusSettings(reader)
        http = try argus.http(otherwise: reader.endpoint(.http) ?? .default(of: .http))
        argusStateFile = argus.stateFile
        join = try reader.endpoints(.join)
        bootstrapExpect = join.isEmpty ? 1 : nil
        if let value = reader[.bootstrapExpect] {
            bootstrapExpect = try reader.integer(.bootstrapExpect, value)
        }
        lineage = try reader.lineage(.lineage)
        mayVote = try !reader.bool(.noVote)
        groupKey = try Self.groupKey(reader)
        stateDirectory = try Self.stateDirectory(reader, host: host)
        profile = try reader.choice(.profile)
        modules = try ModuleSettings(reader)
        modules.http.namespace = try reader.text(.namespace, bytesMax: 64)
        log = LogSettings(
            format: try reader.choice(.logFormat),
            level: try reader.choice(.logLevel))
        prometheus = try PrometheusSettings(reader, namespace: modules.http.namespace)
        access = try AccessSettings(reader)
        shards = try ShardSettings(reader, lease: modules.roster.shardTerms.promise)
        notices = try NoticeSettings(reader)
        warnings = Self.warnings(reader) + shards.warnings(reader) + notices.warnings(reader)
        secretFiles = Setting.allCases.filter {
            $0.namesFile && $0 != .tlsCertificateFile && $0 != .prometheusCAFile
        }
        .compactMap { reader[$0]?.text }
        given = reader.given
    }

    private static func groupKey(_ reader: SettingsReader) throws(Failure) -> GroupKeySource {
        let text = reader[.groupKey]
        let file = reader[.groupKeyFile]
        switch (text, file) {
        case (let text?, let file?) where text.source == file.source:
            throw .usage(
                "Both \(reader.name(.groupKey, text)) and \(reader.name(.groupKeyFile, file)) are set; remove one of them."
            )
        case (let text?, let file) where file == nil || text.source < (file?.source ?? .file):
            return .text(SecretText.given(text.text), name: reader.name(.groupKey, text))
        case (_, let file?):
            return .file(path: file.text)
        default:
            return .stateDirectory
        }
    }

    private static func stateDirectory(_ reader: SettingsReader, host: Host) throws(Failure) -> String {
        let usual = reader[.stateDir]?.text ?? host.stateDirectory
        if let path = ArgusSettings(reader).stateDirectory(otherwise: usual) { return path }
        if reader[.stateDir] != nil {
            let path = try reader.text(.stateDir)
            return path.count > 1 && path.hasSuffix("/") ? String(path.dropLast()) : path
        }
        guard let path = host.stateDirectory else {
            throw .usage("No state directory: HOME is not set. Set --state-dir or ROLLCALL_STATE_DIR.")
        }
        return path
    }

    private static func warnings(_ reader: SettingsReader) -> [String] {
        var warnings = Variables.warnings(reader) + ArgusSettings(reader).warnings + reader.tokenWarnings
        for setting in Setting.allCases where reader[setting]?.source == .flag && setting.file != nil {
            warnings.append(
                "the secret in \(setting.flag) is visible to every user of this host in the process list; "
                    + "use \(setting.variables[0]) or --\(setting.rawValue)-file")
        }
        return warnings
    }
}

extension AccessSettings {
    package init(_ reader: SettingsReader) throws(Failure) {
        let shared = try reader.secrets(.token, file: .tokenFile)
        ingestTokens = try reader.secrets(.ingestToken, file: .ingestTokenFile) ?? shared ?? []
        viewerTokens = try reader.secrets(.viewerToken, file: .viewerTokenFile) ?? shared ?? []
        workerTokens = try reader.secrets(.workerToken, file: .workerTokenFile) ?? []
        readTokens = try reader.secrets(.readToken, file: .readTokenFile) ?? []
        // Browsers send an origin without a final slash.
        corsOrigins = SettingsReader.parts(reader[.corsOrigins]?.text ?? "").map { $0.trimming { $0 == "/" } }
        allowedHosts = reader[.allowedHosts].map { SettingsReader.parts($0.text) } ?? []
        trustedProxies = try Self.trustedProxies(reader)
        certificate = try Self.certificate(reader)
        isInsecure = try reader.bool(.insecure)
    }

    private static func certificate(_ reader: SettingsReader) throws(Failure) -> CertificateFiles? {
        switch (reader[.tlsCertificateFile], reader[.tlsKeyFile]) {
        case (let certificate?, let key?):
            return CertificateFiles(certificate: certificate.text, key: key.text)
        case (nil, nil): return nil
        case (let value?, nil): throw alone(.tlsCertificateFile, value, without: .tlsKeyFile)
        case (nil, let value?): throw alone(.tlsKeyFile, value, without: .tlsCertificateFile)
        }

        func alone(_ setting: Setting, _ value: SettingsReader.Value, without other: Setting) -> Failure {
            .usage(
                "\(reader.name(setting, value)) also needs \(other.flag): HTTPS takes a certificate and its key."
            )
        }
    }

    private static func trustedProxies(_ reader: SettingsReader) throws(Failure) -> TrustedProxies {
        guard let value = reader[.trustedProxy] else { return TrustedProxies() }
        // In Argus it is a switch.
        if ["1", "true", "yes", "on"].contains(value.text.lowercased()) { return .peers }
        if ["0", "false", "no", "off"].contains(value.text.lowercased()) { return TrustedProxies() }
        guard let proxies = TrustedProxies(SettingsReader.parts(value.text)) else {
            throw .usage(
                "\(reader.name(.trustedProxy, value)): \(value.text) is no address, and no range such as 10.0.0.0/8."
            )
        }
        return proxies
    }
}
