import Configuration
import Synchronization

/// Where the value of a setting came from, highest precedence first. Errors name it.
enum SettingSource: Hashable, Comparable, Sendable {
    case flag
    /// A variable, by its position in `Setting.variables`.
    case environment(Int)
    case envFile
    case file

    /// The order in which `SettingsReader` asks its providers.
    static let layers: [SettingSource] = [.flag, .environment(0), .environment(1), .envFile, .file]

    /// The name of the place for errors: `--ttl-factor`, `ROLLCALL_TTL_FACTOR` or a key in a file.
    func name(of setting: Setting, file: String?, envFile: EnvFile) -> String {
        switch self {
        case .flag: setting.flag
        case .environment(let position): setting.variables[position]
        case .envFile: envFile.origin(of: envFile.variable(of: setting) ?? setting.variables[0])
        case .file: "\(setting.key) in \(file ?? "the configuration file")"
        }
    }
}

/// Records which provider answered the last read. swift-configuration tells this only to reporters.
final class SourceRecorder: AccessReporter {
    private let providersAsked = Mutex(0)

    func report(_ event: AccessEvent) {
        providersAsked.withLock { $0 = event.providerResults.count }
    }

    /// Providers are asked in order until one has a value.
    var last: SettingSource {
        SettingSource.layers[max(0, providersAsked.withLock { $0 } - 1)]
    }
}
