import Console
import GossipCore
package import GossipRuntime

/// Typed reads. Errors name the flag, variable or key at fault.
extension SettingsReader {
    package func text(_ setting: Setting, bytesMax: Int = 4_096) throws(Failure) -> String {
        guard let value = self[setting] else { return setting.defaultText }
        guard !value.text.isEmpty else { throw wrong(setting, value, "must not be empty") }
        guard value.text.utf8.count <= bytesMax else {
            throw wrong(setting, value, "must not be longer than \(bytesMax) bytes")
        }
        guard !value.text.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F }) else {
            throw wrong(setting, value, "must not contain control characters")
        }
        return value.text
    }

    package func endpoint(_ setting: Setting) throws(Failure) -> Endpoint? {
        guard let value = self[setting] else { return nil }
        // The node and its commands share ROLLCALL_HTTP, so both take a URL.
        if setting == .http, let node = Endpoint.ofNode(value.text),
            !node.isSecure || self[.tlsCertificateFile] != nil
        {
            return node.endpoint
        }
        guard let endpoint = Endpoint(TypedText.value(value.text)) else {
            throw notAnEndpoint(setting, value, value.text)
        }
        return endpoint
    }

    /// Where a command finds a node: HOST:PORT, or https://HOST:PORT.
    package func node(_ setting: Setting) throws(Failure) -> (endpoint: Endpoint, isSecure: Bool)? {
        guard let value = self[setting], !ArgusSettings(self).isPreset(setting) else { return nil }
        guard let node = Endpoint.ofNode(value.text) else { throw notAnEndpoint(setting, value, value.text) }
        return node
    }

    /// A list, separated by commas.
    func endpoints(_ setting: Setting) throws(Failure) -> [Endpoint] {
        guard let value = self[setting] else { return [] }
        var endpoints: [Endpoint] = []
        for part in Self.parts(value.text) {
            guard let endpoint = Endpoint(part), endpoint.port != 0 else {
                throw notAnEndpoint(setting, value, part)
            }
            endpoints.append(endpoint)
        }
        return endpoints
    }

    package func integer(_ setting: Setting, _ value: Value) throws(Failure) -> Int {
        let days =
            setting == .retentionDays
            ? TypedText.seconds(value.text).flatMap { Int(exactly: $0 / 86_400) } : nil
        guard let number = Int(TypedText.value(value.text)) ?? days, setting.allows(Double(number)) else {
            throw wrong(setting, value, "must be a whole number from \(setting.limits), not '\(value.text)'")
        }
        return number
    }

    package func number(_ setting: Setting, _ value: Value) throws(Failure) -> Double {
        let number =
            if case .seconds = setting.declaration.form { TypedText.seconds(value.text) } else {
                Double(TypedText.value(value.text))
            }
        guard let number, setting.allows(number) else {
            throw wrong(setting, value, "must be a number from \(setting.limits), not '\(value.text)'")
        }
        return number
    }

    /// The id of a mesh.
    package func lineage(_ setting: Setting) throws(Failure) -> Lineage? {
        guard let value = self[setting] else { return nil }
        guard let lineage = Lineage(value.text) else {
            throw wrong(setting, value, "must have 32 hexadecimal digits, not '\(value.text)'")
        }
        return lineage
    }

    func bool(_ setting: Setting) throws(Failure) -> Bool {
        guard let value = self[setting] else { return false }
        switch TypedText.value(value.text).lowercased() {
        case "true", "yes", "1", "on": return true
        case "false", "no", "0", "off": return false
        default: throw wrong(setting, value, "must be true or false, not '\(value.text)'")
        }
    }

    func choice<Choice: RawRepresentable<String>>(_ setting: Setting) throws(Failure) -> Choice {
        let value = self[setting] ?? Value(text: setting.defaultText, source: .flag)
        guard let choice = Choice(rawValue: TypedText.value(value.text).lowercased()) else {
            throw wrong(setting, value, "must be one of \(setting.limits), not '\(value.text)'")
        }
        return choice
    }

    /// Reads a list of secrets, given directly or in a file. The source with the higher precedence wins.
    /// - Returns: nil if neither is set.
    package func secrets(_ direct: Setting, file: Setting) throws(Failure) -> [String]? {
        guard let (text, origin) = try verbatimSecret(direct, file: file) else { return nil }
        let secrets = SecretText.accepted(text)
        guard !secrets.isEmpty else {
            throw .usage("\(origin) does not contain a token. A line that begins with # is a comment.")
        }
        return secrets
    }

    /// Reads a secret, given directly or in a file.
    /// - Returns: the text without comments and quotes, and the name of its source for errors, which must not show the text.
    func secretText(_ direct: Setting, file: Setting) throws(Failure) -> (text: String, origin: String)? {
        try verbatimSecret(direct, file: file).map { (TypedText.value($0.text), $0.origin) }
    }

    /// The same with the quotes, if there are any.
    func verbatimSecret(_ direct: Setting, file: Setting) throws(Failure) -> (text: String, origin: String)? {
        let directValue = self[direct]
        let fileValue = self[file]
        if let directValue, let fileValue, directValue.source == fileValue.source {
            throw .usage(
                "Both \(name(direct, directValue)) and \(name(file, fileValue)) are set; remove one of them.")
        }
        if let fileValue, fileValue.source < directValue?.source ?? .file || directValue == nil {
            let origin = name(file, fileValue)
            return (try Self.secretText(in: fileValue.text, of: origin), origin)
        }
        return directValue.map { (SecretText.given($0.text), name(direct, $0)) }
    }

    /// Reads a file with a secret.
    /// - Parameter origin: the flag or variable that names the file.
    static func secretText(in path: String, of origin: String) throws(Failure) -> String {
        do {
            return try SecretText.read(path)
        } catch {
            throw .failed("Cannot read the file \(path), set by \(origin): \(error).")
        }
    }

    func wrong(_ setting: Setting, _ value: Value, _ reason: String) -> Failure {
        .usage("\(name(setting, value)) \(reason).")
    }

    package static func parts(_ text: String) -> [String] { TypedText.list(text) }

    private func notAnEndpoint(_ setting: Setting, _ value: Value, _ text: String) -> Failure {
        wrong(setting, value, "must be HOST:PORT (IPv6 addresses in brackets), not '\(text)'")
    }
}
