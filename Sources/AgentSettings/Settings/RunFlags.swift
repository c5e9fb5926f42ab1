package import GossipRuntime

/// What the command line of `run` says, as text.
package struct RunFlags: Equatable {
    package var config: String?
    package var envFile: String?
    package var values: [Setting: String] = [:]

    package init(config: String? = nil, envFile: String? = nil, values: [Setting: String] = [:]) {
        self.config = config
        self.envFile = envFile
        self.values = values
    }

    /// Reads the settings from the flags, the environment and the configuration file.
    package func settings(environment: [String: String]) throws(Failure) -> RunSettings {
        let variables = try EnvFile(flag: envFile, environment: environment)
        let path = config ?? Variables.path(environment["ROLLCALL_CONFIG"]) ?? variables["ROLLCALL_CONFIG"]
        let file = try path.map { path throws(Failure) in try SettingsFile(path: path) }
        let reader = SettingsReader(
            flags: values, environment: environment, file: path, fileValues: file?.values ?? [:],
            fileLines: file?.lines ?? [:], envFile: variables)
        var settings = try RunSettings(reader, host: .current(environment: environment))
        settings.warnings += file?.warnings ?? []
        settings.configuration = path.map { ($0, HostSetup.wrote($0)) }
        return settings
    }
}

extension RunFlags {
    /// Reads a plain command line without the argument parser, whose reflection would be a fifth of the start.
    /// - Returns: nil unless each flag is known, given once, and has a value that cannot be taken for a flag.
    package init?(plain arguments: some Sequence<String>) {
        var (rest, seen) = (arguments.makeIterator(), Set<String>())
        while let argument = rest.next() {
            let flag = String(argument.prefix { $0 != "=" })
            guard flag.hasPrefix("--"), seen.insert(flag).inserted else { return nil }
            let setting = Setting(rawValue: String(flag.dropFirst(2))).flatMap {
                $0.hasFlag && $0.flag == flag ? $0 : nil
            }
            if let setting, setting.isSwitch {
                guard flag == argument else { return nil }
                values[setting] = "true"
                continue
            }
            guard let value = flag == argument ? rest.next() : String(argument.dropFirst(flag.count + 1)),
                !value.isEmpty, !value.hasPrefix("-")
            else { return nil }
            switch (setting, flag) {
            case (let setting?, _): values[setting] = value
            case (_, "--config"): config = value
            case (_, "--env-file"): envFile = value
            default: return nil
            }
        }
    }
}
