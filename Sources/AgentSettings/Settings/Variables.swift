import Console
import GossipRuntime

/// The environment variables that a node reads, and advice on those that look as if it did.
enum Variables {
    private static let read = Set(
        Setting.allCases.flatMap(\.variables) + EnvFile.aliases.values + [
            "ROLLCALL_CONFIG", "ROLLCALL_ENV_FILE", "ROLLCALL_IN_IMAGE", "ARGUS_FLEET_ENV_FILE",
            "ARGUS_FLEET_HOST",
            "ARGUS_FLEET_PORT", "ARGUS_FLEET_STATE", DiscordToken.originVariable,
        ])

    /// Bots and their node may share an environment.
    private static let ofBots: Set = [
        "ARGUS_FLEET_URL", "ARGUS_FLEET_ID", "ARGUS_FLEET_SCRAPE_TARGET", "ARGUS_FLEET_STATE_DIR",
        "ROLLCALL_URL",
        "ROLLCALL_INSTANCE", "ROLLCALL_EXEC", "ROLLCALL_HANDOVER", "ROLLCALL_SHARDS_PER_PROCESS",
        "ROLLCALL_FIRST_IDENTIFY", "ROLLCALL_REST_LIMIT", "ROLLCALL_VERSION",
    ]

    static func isRead(_ name: String) -> Bool { read.contains(name) || name.hasPrefix("BOT_TOKEN_") }

    /// The variables of all settings that are set. `docker run --env-file` passes quotes on, and a shell passes on a CR.
    static func ofSettings(in environment: [String: String]) -> [String: String] {
        var found: [String: String] = [:]
        for setting in Setting.allCases {
            for name in setting.variables {
                guard let text = environment[name] else { continue }
                if setting.namesFile || setting == .stateDir {
                    found[name] = path(text)
                } else if setting.file != nil {
                    // `SecretText` needs a secret as it was written.
                    found[name] = text.trimming { $0 == "\r" }
                } else {
                    found[name] = TypedText.value(text)
                }
            }
        }
        return found.filter { !$0.value.isEmpty }
    }

    /// The path in a variable. Quotes and blanks are part of it only if such a file exists.
    static func path(_ text: String?) -> String? {
        text.map { FileAccess.exists($0) ? $0 : TypedText.value($0) }.flatMap { $0.isEmpty ? nil : $0 }
    }

    /// - Returns: nil unless the variable has no effect, and seems to be meant for the node.
    static func advice(on name: String, isInFile: Bool) -> String? {
        guard !isRead(name), !ofBots.contains(name) else { return nil }
        // Kubernetes sets these for a service named rollcall.
        if name.contains("_SERVICE_") || name.contains("_PORT_") { return nil }
        let upper = name.uppercased()
        let isOurs = upper.hasPrefix("ROLLCALL_")
        // Most variables of an environment are unrelated, and comparing spellings is slow.
        guard isInFile || ["ROL", "CAL", "ARG", "FLEET"].contains(where: { upper.contains($0) }) else {
            return nil
        }
        if let meant = Spelling.nearest(to: upper, among: read.sorted()),
            isInFile || meant.hasPrefix("ROLLCALL_") || meant.hasPrefix("ARGUS_FLEET_")
        {
            return "did you mean \(meant)?"
        }
        if upper.hasPrefix("ARGUS_FLEET_") { return "docs/start/from-argus-or-shardman.md says what to use" }
        return isOurs ? "`member-agent run --help` lists the variables" : nil
    }

    static func warnings(_ reader: SettingsReader) -> [String] {
        let names = reader.environment.filter { !$0.value.isEmpty && !$0.value.hasPrefix("tcp://") }.keys
            .sorted()
        return reader.envFile.warnings
            + names.compactMap { name in
                if let setting = EnvFile.aliases.first(where: { $0.value == name })?.key,
                    reader[setting] == nil
                {
                    return
                        "\(name) is read only from --env-file; in the environment, use \(setting.variables[0])"
                }
                return advice(on: name, isInFile: false).map { "\(name) has no effect; \($0)" }
            }
    }
}
