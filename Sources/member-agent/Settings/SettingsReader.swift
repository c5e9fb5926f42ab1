import Configuration
import GossipRuntime

/// Reads the text of settings from flags, the environment, the environment file or the configuration file.
/// `RunSettings` checks them.
struct SettingsReader {
    struct Value: Equatable {
        var text: String
        var source: SettingSource
    }

    let file: String?
    /// The variables `BOT_TOKEN_NAME` and `BOT_TOKEN_NAME_FILE`. They are not in `Setting`, because NAME is the name of
    /// an application.
    let namedBotTokens: [String: String]
    let environment: [String: String]
    let envFile: EnvFile
    private let fileLines: [Setting: Int]
    private let reader: ConfigReader
    /// The settings that some provider has. Asking five providers for each of the others would slow down the start.
    private let present: Set<Setting>
    private let recorder = SourceRecorder()

    /// - Parameters:
    ///   - environment: an empty variable counts as not set.
    ///   - file: the path of the configuration file, for errors.
    ///   - fileValues: the content of the file.
    init(
        flags: [Setting: String], environment: [String: String], file: String? = nil,
        fileValues: [Setting: String] = [:], fileLines: [Setting: Int] = [:], envFile: EnvFile = EnvFile()
    ) {
        self.file = file
        self.fileLines = fileLines
        self.environment = environment
        self.envFile = envFile
        namedBotTokens = envFile.assignments.mapValues(\.text).merging(environment) { $1.isEmpty ? $0 : $1 }
            .filter { $0.key.hasPrefix("BOT_TOKEN_") }.mapValues(TypedText.value).filter { !$0.value.isEmpty }
        let set = Variables.ofSettings(in: environment)
        let variables = EnvironmentVariablesProvider(environmentVariables: set)
        present = Set(Setting.allCases.filter { $0.variables.contains { set[$0] != nil } })
            .union(flags.keys).union(envFile.values.keys).union(fileValues.keys)
        reader = ConfigReader(
            providers: [
                InMemoryProvider(name: "flags", values: Self.inMemory(flags)),
                KeyMappingProvider(upstream: variables) { Self.variable(0, for: $0) },
                KeyMappingProvider(upstream: variables) { Self.variable(1, for: $0) },
                InMemoryProvider(name: "env-file", values: Self.inMemory(envFile.values)),
                InMemoryProvider(name: "file", values: Self.inMemory(fileValues)),
            ], accessReporter: recorder)
    }

    subscript(setting: Setting) -> Value? {
        guard present.contains(setting),
            let text = reader.string(forKey: ConfigKey([setting.rawValue]), isSecret: true)
        else {
            return nil
        }
        return Value(text: text, source: recorder.last)
    }

    /// All settings that are set, to compare them later. A setting that names a file has the content of the file.
    var given: [Setting: Secret] {
        var given: [Setting: Secret] = [:]
        for setting in Setting.allCases {
            guard let text = self[setting]?.text else { continue }
            let content = setting.namesFile ? try? FileAccess.read(text) : nil
            given[setting] = Secret(content.map { String(decoding: $0, as: UTF8.self) } ?? text)
        }
        return given
    }

    /// The flag, variable or key that set this value, for errors.
    func name(_ setting: Setting, _ value: Value) -> String {
        let line = value.source == .file ? fileLines[setting].map { " (line \($0))" } : nil
        return value.source.name(of: setting, file: file, envFile: envFile) + (line ?? "")
    }

    private static func inMemory(_ values: [Setting: String]) -> [AbsoluteConfigKey: ConfigValue] {
        var content: [AbsoluteConfigKey: ConfigValue] = [:]
        for (setting, text) in values {
            content[AbsoluteConfigKey([setting.rawValue])] = ConfigValue(.string(text), isSecret: true)
        }
        return content
    }

    /// The key of a setting's variable. A setting without a second variable gets a key that does not exist.
    private static func variable(_ position: Int, for key: AbsoluteConfigKey) -> AbsoluteConfigKey {
        guard let setting = Setting(rawValue: key.components.first ?? ""),
            setting.variables.indices.contains(position)
        else { return AbsoluteConfigKey(["", ""]) }
        return AbsoluteConfigKey([setting.variables[position].lowercased()])
    }
}
