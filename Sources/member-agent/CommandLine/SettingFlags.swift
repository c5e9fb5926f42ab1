import AgentSettings
import ArgumentParser

/// The argument parser tells the groups of its help apart by their types.
protocol FlagGroup: Sendable {
    static var section: Setting.Section { get }
}

/// The flags of one section of `Setting`. The argument parser finds flags by reflection and fills them by decoding, so this
/// type does both from the declarations.
struct SettingFlags<Group: FlagGroup>: ParsableArguments, CustomReflectable {
    private(set) var values: [Setting: String] = [:]

    private static var settings: [Setting] {
        Setting.allCases.filter { $0.hasFlag && $0.declaration.section == Group.section }
    }

    init() {}

    init(from decoder: any Decoder) throws {
        let flags = try decoder.container(keyedBy: Key.self)
        for setting in Self.settings {
            let key = Key(stringValue: setting.rawValue)
            switch setting.declaration.form {
            case .toggle:
                if try flags.decode(Flag<Bool>.self, forKey: key).wrappedValue { values[setting] = "true" }
            case .list, .perApplication:
                let parts = try flags.decode(Option<[String]>.self, forKey: key).wrappedValue
                if !parts.isEmpty { values[setting] = parts.joined(separator: ",") }
            case .integer, .number, .seconds, .text, .oneOf, .withoutFlag:
                values[setting] = try flags.decode(Option<String?>.self, forKey: key).wrappedValue
            }
        }
    }

    var customMirror: Mirror {
        Mirror(self, children: Self.settings.map { (label: $0.rawValue, value: $0.argument) as Mirror.Child })
    }

    private struct Key: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }
}

extension Setting {
    fileprivate var argument: Any {
        let name = NameSpecification.customLong(String(flag.dropFirst(2)))
        func one(_ value: String) -> Any { Option<String?>(name: name, help: .init(help, valueName: value)) }
        func many(_ value: String) -> Any {
            Option<[String]>(wrappedValue: [], name: name, help: .init(help, valueName: value))
        }
        return switch declaration.form {
        case .toggle: Flag<Bool>(wrappedValue: false, name: name, help: .init(help))
        case .integer, .number: one("n")
        case .seconds: one("seconds")
        case .oneOf: one("choice")
        case .text(let value, _): one(value)
        case .list(let value): many(value)
        case .perApplication: many("n")
        case .withoutFlag: preconditionFailure("\(key) has no flag")
        }
    }

    private var help: String {
        var sources = variables.joined(separator: ", ")
        if namesFile, let secret = Setting(rawValue: String(rawValue.dropLast("-file".count))),
            !secret.hasFlag
        {
            sources += ", or the secret itself in " + secret.variables.joined(separator: ", ")
        }
        let fallback = declaration.otherwise ?? defaultText
        let notes = [sources, limits, fallback.isEmpty ? "" : "default: " + fallback].filter { !$0.isEmpty }
        return "\(declaration.help) [\(notes.joined(separator: "; "))]"
    }
}
