/// What a running node takes from settings that were read again.
extension RunSettings {
    /// These settings with the tokens, shard secrets, group keys and certificate of `other`.
    ///
    /// An application that is only in `other` has no pool yet. One that is missing there still has its bots. So both
    /// need a restart.
    package func takingSecrets(of other: RunSettings) -> RunSettings {
        var settings = self
        settings.access.ingestTokens = other.access.ingestTokens
        settings.access.viewerTokens = other.access.viewerTokens
        settings.access.workerTokens = other.access.workerTokens
        settings.access.readTokens = other.access.readTokens
        settings.groupKey = other.groupKey
        settings.secretFiles = other.secretFiles
        if access.certificate != nil, let new = other.access.certificate { settings.access.certificate = new }
        for index in shards.applications.indices {
            let name = shards.applications[index].name
            guard let new = other.shards.applications.first(where: { $0.name == name }) else { continue }
            settings.shards.applications[index].secrets = new.secrets
        }
        for setting in Setting.allCases where setting.isReloadable {
            settings.given[setting] = other.given[setting]
        }
        return settings
    }

    /// The settings whose values differ, in the order of `Setting`.
    package func differences(from other: RunSettings) -> [Setting] {
        Setting.allCases.filter { given[$0] != other.given[$0] }
    }

    /// The flags of the settings that differ from `other` and need a restart, as an operator types them.
    package func needingRestart(toBecome other: RunSettings) -> [String] {
        var settings = differences(from: other).filter { !$0.isReloadable }.map(\.title)
        if shards.applications.map(\.name) != other.shards.applications.map(\.name) {
            settings.append(Setting.applications.title)
        }
        // Between HTTP and HTTPS.
        if (access.certificate == nil) != (other.access.certificate == nil) {
            settings.append(Setting.tlsCertificateFile.title)
        }
        return settings
    }
}
