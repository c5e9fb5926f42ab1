import GossipCore
import GossipRuntime
package import Membership
package import ViewerHTTP

/// The settings of the roster and of the HTTP server, as far as declarations name their fields. `Agent` adds the rest.
package struct ModuleSettings: Sendable {
    package var roster = Settings()
    package var http = ViewerConfiguration(host: "", port: 0, version: Release.version)

    static let defaults = ModuleSettings()
}

extension ModuleSettings {
    init(_ reader: SettingsReader) throws(Failure) {
        self.init()
        for setting in Setting.allCases {
            guard let value = reader[setting] else { continue }
            switch setting.declaration.form {
            case .toggle(let field?): self[keyPath: field] = try reader.bool(setting)
            case .integer(let field?, _): self[keyPath: field] = try reader.integer(setting, value)
            case .number(let field, _): self[keyPath: field] = try reader.number(setting, value)
            case .seconds(let field, _): self[keyPath: field] = .seconds(try reader.number(setting, value))
            case .toggle, .integer, .text, .oneOf, .list, .perApplication, .withoutFlag: break
            }
        }
    }
}
