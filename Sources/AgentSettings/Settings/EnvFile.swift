import Console
package import GossipRuntime

/// The variables of `--env-file`.
package struct EnvFile {
    package private(set) var path = ""
    private(set) var assignments: [String: DotEnv.Assignment] = [:]
    package private(set) var warnings: [String] = []

    /// shardman's names that count only in this file. In a process's environment they may belong to any program.
    static let aliases: [Setting: String] = [.shardSecret: "SECRET", .corsOrigins: "CORS_ORIGINS"]

    package init() {}

    /// Reads the file that the flag or the environment names, if any.
    package init(flag: String?, environment: [String: String]) throws(Failure) {
        let own = flag ?? Variables.path(environment["ROLLCALL_ENV_FILE"])
        guard let path = own ?? Variables.path(environment["ARGUS_FLEET_ENV_FILE"]) else { return }
        self.path = path
        // Argus starts without it, too.
        if own == nil, !FileAccess.exists(path) {
            warnings = ["ARGUS_FLEET_ENV_FILE names \(path), which does not exist"]
            return
        }
        do throws(TypedText.Defect) {
            assignments = try DotEnv.parse(TypedText.read(path), environment: environment)
            for (name, assignment) in assignments.sorted(by: { $0.value.line < $1.value.line }) {
                if let cause = assignment.defect, Variables.isRead(name) {
                    throw TypedText.Defect(line: assignment.line, cause: cause)
                }
                if let advice = Variables.advice(on: name, isInFile: true) {
                    warnings.append("\(origin(of: name)) has no effect; \(advice)")
                }
            }
        } catch {
            throw .usage("Cannot read the environment file \(path): \(error).")
        }
    }

    package subscript(name: String) -> String? {
        assignments[name].flatMap { $0.text.isEmpty ? nil : $0.text }
    }

    /// The variable that sets a setting here.
    package func variable(of setting: Setting) -> String? {
        (setting.variables + [Self.aliases[setting]].compactMap(\.self)).first { self[$0] != nil }
    }

    package var values: [Setting: String] {
        Setting.allCases.reduce(into: [:]) { values, setting in
            values[setting] = variable(of: setting).flatMap { self[$0] }
        }
    }

    /// The variable with its file and line, for messages.
    package func origin(of name: String) -> String {
        assignments[name].map { "\(name) (\(path), line \($0.line))" } ?? name
    }
}
