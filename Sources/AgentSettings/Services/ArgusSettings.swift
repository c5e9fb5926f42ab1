import Console
package import GossipRuntime

/// The variables of an Argus control plane that do not map to one of our settings: its address and its state file.
/// Our own settings win over them, except for the values that our container image presets.
package struct ArgusSettings {
    private let reader: SettingsReader

    private static let imagePresets: [Setting: String] = [
        .http: "0.0.0.0:9190", .stateDir: "/var/lib/rollcall",
    ]

    package init(_ reader: SettingsReader) { self.reader = reader }

    private var isInImage: Bool { reader.environment["ROLLCALL_IN_IMAGE"] == "1" }

    /// Whether the value comes from the image and not from the operator.
    func isPreset(_ setting: Setting) -> Bool {
        isInImage && reader[setting]?.source == .environment(0)
            && reader[setting]?.text == Self.imagePresets[setting]
    }

    private func isChosen(_ setting: Setting) -> Bool { reader[setting] != nil && !isPreset(setting) }

    private func variable(_ name: String) -> (text: String, origin: String)? {
        // For a service named argus-fleet, Kubernetes sets ARGUS_FLEET_PORT=tcp://...
        if let text = reader.environment[name].map(TypedText.value), !text.isEmpty, !text.hasPrefix("tcp://")
        {
            return (text, name)
        }
        return reader.envFile[name].map { ($0, reader.envFile.origin(of: name)) }
    }

    /// The HTTP address, given the one without Argus's variables.
    package func http(otherwise usual: Endpoint) throws(Failure) -> Endpoint {
        if isChosen(.http) { return usual }
        var endpoint = usual
        if let (text, origin) = variable("ARGUS_FLEET_HOST") {
            let isBareIPv6 = text.count { $0 == ":" } > 1 && !text.hasPrefix("[")
            guard !text.contains("/"), let named = Endpoint(isBareIPv6 ? "[\(text)]:0" : "\(text):0") else {
                throw .usage("\(origin) must be a host name or an IP address without a port, not '\(text)'.")
            }
            endpoint.host = named.host
        }
        if let (text, origin) = variable("ARGUS_FLEET_PORT") {
            guard let port = UInt16(text) else {
                throw .usage("\(origin) must be a port from 0 to 65535, not '\(text)'.")
            }
            endpoint.port = port
        }
        return endpoint
    }

    /// Where Argus kept its numbers. The file need not exist.
    var stateFile: String? {
        variable("ARGUS_FLEET_STATE")?.text ?? (isInImage ? "/data/argus-fleet-state.json" : nil)
    }

    /// A state directory beside Argus's file, which is the place that the operator persists.
    /// - Returns: nil if the node uses the `usual` one.
    package func stateDirectory(otherwise usual: String?) -> String? {
        guard !isChosen(.stateDir), let file = stateFile else { return nil }
        let beside = file.dropLast(file.hasSuffix(".json") ? 5 : 0) + ".rollcall"
        let hasUsualState = usual.map(Self.hasState) ?? false
        if isInImage { return !hasUsualState && Self.isOnVolume(file) ? String(beside) : nil }
        return Self.hasState(String(beside)) || !hasUsualState ? String(beside) : nil
    }

    package var warnings: [String] {
        guard isChosen(.http), let http = reader[.http] else { return [] }
        return ["ARGUS_FLEET_HOST", "ARGUS_FLEET_PORT"].compactMap(variable).map {
            "\($0.origin) has no effect, because \(reader.name(.http, http)) is set"
        }
    }

    package static func hasState(_ directory: String) -> Bool { FileAccess.exists(directory + "/node.key") }

    /// Whether a directory above the file is a writable mount. Anything else is lost with the container.
    private static func isOnVolume(_ file: String) -> Bool {
        let table = (try? FileAccess.read("/proc/self/mounts", bytesMax: 1 << 20)) ?? []
        return String(decoding: table, as: UTF8.self).split(separator: "\n").contains { line in
            guard let point = line.split(separator: " ").dropFirst().first else { return false }
            let path = String(point).replacing("\\040", with: " ")
            return file.hasPrefix(path + "/") && !FileAccess.isOnReadOnlyMount(path)
        }
    }
}
