/// Where the value of a setting came from, highest precedence first. Errors name it.
package enum SettingSource: Hashable, Comparable, Sendable {
    case flag
    /// A variable, by its position in `Setting.variables`.
    case environment(Int)
    case envFile
    case file

    /// The name of the place for errors: `--ttl-factor`, `ROLLCALL_TTL_FACTOR` or a key in a file.
    package func name(of setting: Setting, file: String?, envFile: EnvFile) -> String {
        switch self {
        case .flag: setting.flag
        case .environment(let position): setting.variables[position]
        case .envFile: envFile.origin(of: envFile.variable(of: setting) ?? setting.variables[0])
        case .file: "\(setting.key) in \(file ?? "the configuration file")"
        }
    }
}
