import Console
import GossipRuntime

/// Reads the text of settings from flags, the environment, the environment file or the configuration file.
/// `RunSettings` checks them.
package struct SettingsReader {
    package struct Value: Equatable {
        package var text: String
        package var source: SettingSource
    }

    package let file: String?
    /// The variables `BOT_TOKEN_NAME` and `BOT_TOKEN_NAME_FILE`. They are not in `Setting`, because NAME is the name of
    /// an application.
    let namedBotTokens: [String: String]
    package let environment: [String: String]
    package let envFile: EnvFile
    private let fileLines: [Setting: Int]
    private let values: [Setting: Value]

    /// - Parameters:
    ///   - environment: an empty variable counts as not set.
    ///   - file: the path of the configuration file, for errors.
    ///   - fileValues: the content of the file.
    package init(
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
        var values = fileValues.mapValues { Value(text: $0, source: .file) }
        for (setting, text) in envFile.values { values[setting] = Value(text: text, source: .envFile) }
        for setting in set.isEmpty ? [] : Setting.allCases {
            for (position, name) in setting.variables.enumerated().reversed() {
                if let text = set[name] {
                    values[setting] = Value(text: text, source: .environment(position))
                }
            }
        }
        for (setting, text) in flags { values[setting] = Value(text: text, source: .flag) }
        self.values = values
    }

    package subscript(setting: Setting) -> Value? { values[setting] }

    /// All settings that are set, to compare them later. A setting that names a file has the content of the file.
    package var given: [Setting: Secret] {
        var given: [Setting: Secret] = [:]
        for setting in Setting.allCases {
            guard let text = self[setting]?.text else { continue }
            let content = setting.namesFile ? try? FileAccess.read(text) : nil
            given[setting] = Secret(content.map { String(decoding: $0, as: UTF8.self) } ?? text)
        }
        return given
    }

    /// The flag, variable or key that set this value, for errors.
    package func name(_ setting: Setting, _ value: Value) -> String {
        let line = value.source == .file ? fileLines[setting].map { " (line \($0))" } : nil
        return value.source.name(of: setting, file: file, envFile: envFile) + (line ?? "")
    }
}
