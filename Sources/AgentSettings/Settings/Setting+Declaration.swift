package import GossipCore

extension Setting {
    package struct Declaration {
        package let section: Section
        package let form: Form
        package let help: String
        /// What happens without a value, if the form has no default.
        package let otherwise: String?
        /// The variable of Argus or shardman, so that their users can keep their environment.
        let alias: String?
        /// Whether a running node takes a new value when it reads its settings again. All others need a restart.
        let isReloadable: Bool

        init(
            _ section: Section, _ form: Form, _ help: String = "", otherwise: String? = nil,
            alias: String? = nil,
            isReloadable: Bool = false
        ) {
            (self.section, self.form, self.help) = (section, form, help)
            (self.otherwise, self.alias, self.isReloadable) = (otherwise, alias, isReloadable)
        }
    }

    package enum Section { case node, access, clusters, shards, webhooks, prometheus }

    /// The type and limits of a value. With a field, the value is checked and stored there, and the field's initial value is
    /// the default. `RunSettings` reads the others.
    package enum Form {
        package typealias Field<Value> = WritableKeyPath<ModuleSettings, Value>

        case toggle(Field<Bool>? = nil)
        case integer(Field<Int>?, ClosedRange<Int>)
        case number(Field<Double>, ClosedRange<Double>)
        case seconds(Field<Instant.Span>, ClosedRange<Double>)
        /// The first value is its placeholder in the help.
        case text(String, default: String? = nil)
        case oneOf([String], default: String)
        case list(String)
        /// A list of `N` for the default application, and `NAME=N` for others.
        case perApplication(ClosedRange<Int>)
        /// A secret that must not appear in the process list.
        case withoutFlag

        package static var path: Form { .text("path") }

        static func choice<Choice: RawRepresentable<String> & CaseIterable>(default choice: Choice) -> Form {
            .oneOf(Choice.allCases.map(\.rawValue), default: choice.rawValue)
        }
    }

    /// The flag as it is typed on the command line.
    package var flag: String { self == .applications ? "--application" : "--" + rawValue }

    package var hasFlag: Bool { if case .withoutFlag = declaration.form { false } else { true } }

    /// Whether the flag takes no value.
    var isSwitch: Bool { if case .toggle = declaration.form { true } else { false } }

    /// The flag, or the key in the configuration file if there is no flag.
    package var title: String { hasFlag ? flag : key }

    /// Whether the value is the path of a file that holds the actual value.
    package var namesFile: Bool { rawValue.hasSuffix("-file") }

    /// For a secret, the setting that names a file with it.
    package var file: Setting? { Setting(rawValue: rawValue + "-file") }

    var isReloadable: Bool { declaration.isReloadable }

    /// The key in the configuration file.
    package var key: String {
        String(
            decoding: rawValue.utf8.map { $0 == UInt8(ascii: "-") ? UInt8(ascii: "_") : $0 }, as: UTF8.self)
    }

    /// The environment variables; the first that is set wins.
    package var variables: [String] {
        ["ROLLCALL_" + key.uppercased(), declaration.alias].compactMap(\.self)
    }

    /// The default as a user would type it; empty if it is no fixed value.
    package var defaultText: String {
        switch declaration.form {
        case .integer(let field?, _): "\(ModuleSettings.defaults[keyPath: field])"
        case .number(let field, _): Self.text(ModuleSettings.defaults[keyPath: field])
        case .seconds(let field, _): Self.text(ModuleSettings.defaults[keyPath: field].seconds)
        case .text(_, let text?), .oneOf(_, let text): text
        case .toggle, .integer, .text, .list, .perApplication, .withoutFlag: ""
        }
    }

    /// The values that it takes, for the help and for errors; empty if its form does not limit them.
    package var limits: String {
        switch declaration.form {
        case .integer(_, let range), .perApplication(let range): "\(range.lowerBound) to \(range.upperBound)"
        case .number(_, let range), .seconds(_, let range):
            "\(Self.text(range.lowerBound)) to \(Self.text(range.upperBound))"
        case .oneOf(let names, _): names.joined(separator: ", ")
        case .toggle, .text, .list, .withoutFlag: ""
        }
    }

    package func allows(_ number: Double) -> Bool {
        switch declaration.form {
        case .integer(_, let range), .perApplication(let range):
            Int(exactly: number).map(range.contains) ?? false
        case .number(_, let range), .seconds(_, let range): range.contains(number)
        case .toggle, .text, .oneOf, .list, .withoutFlag: false
        }
    }

    private static func text(_ number: Double) -> String { Int(exactly: number)?.description ?? "\(number)" }
}
