import Console
import GossipCore
package import GossipRuntime
import Membership
import Sharding

extension ShardSettings {
    static let applicationsMax = 64
    static let nameBytesMax = 64

    init(_ reader: SettingsReader, lease: Instant.Span) throws(Failure) {
        applications = try Self.applications(reader)
        withoutMajority = try reader.choice(.withoutMajority)
        failover = try reader.choice(.failover)
        if failover == .fast, lease <= ShortLease.promise, let value = reader[.maxSeconds] {
            throw reader.wrong(
                .maxSeconds, value, "must be above 10 with --failover fast, which gives leases of 10 seconds")
        }
        if let value = reader[.lifelineSocket] {
            // It is sent to bots in a header.
            guard value.text.hasPrefix("/"), value.text.utf8.count <= 100,
                value.text.utf8.allSatisfy({ (32...126).contains($0) })
            else {
                throw reader.wrong(
                    .lifelineSocket, value, "must be an absolute path of up to 100 ASCII characters")
            }
            lifelineSocket = value.text
        }
        if let value = reader[.growHours] {
            guard let hours = HoursOfDay(value.text) else {
                throw reader.wrong(
                    .growHours, value, "must be two hours of the day, for example 2-6, not '\(value.text)'")
            }
            growHours = hours
        }
        discord = try reader.webAddress(.discordURL, mayHaveQuery: false) ?? .discord
        let shards = try Self.numbers(.maxShards, of: applications, reader)
        let buckets = try Self.numbers(.maxConcurrency, of: applications, reader)
        let growsTo = try Self.numbers(.growTo, of: applications, reader)
        let identifies = try Self.numbers(
            .identifiesPerDay, of: applications, reader)
        for index in applications.indices {
            applications[index].identifies = identifies[applications[index].name]
            applications[index].growsTo = growsTo[applications[index].name]
            applications[index].shards = shards[applications[index].name]
            applications[index].buckets = buckets[applications[index].name]
        }
    }

    private static func applications(_ reader: SettingsReader) throws(Failure) -> [Application] {
        var found = [Application(name: ShardApplication.defaultName, secrets: try secrets(reader))]
        if let (text, origin) = try reader.secretText(.applications, file: .applicationsFile) {
            for (position, part) in SettingsReader.parts(text).enumerated() {
                let (name, secret) = try pair(part, position: position, origin)
                let secrets = SecretText.accepted(secret.text).map { Secret($0) }
                if let index = found.firstIndex(where: { $0.name == name }) {
                    found[index].secrets += secrets
                } else {
                    found.append(Application(name: name, secrets: secrets))
                }
            }
            guard found.count <= applicationsMax else {
                throw .usage(
                    "\(origin) has too many applications: at most \(applicationsMax - 1) are allowed.")
            }
            try checkSecrets(found, origin)
        }
        try readBotTokens(of: &found, reader)
        return [found[0]] + found.dropFirst().sorted { $0.name < $1.name }
    }

    /// The secrets for bots of the default application.
    package static func secrets(_ reader: SettingsReader) throws(Failure) -> [Secret] {
        // Without a shard secret, the token of the bots protects the shards as well.
        var own = try reader.secrets(.shardSecret, file: .shardSecretFile)
        if own == nil { own = try reader.secrets(.token, file: .tokenFile) }
        if own == nil { own = try reader.secrets(.ingestToken, file: .ingestTokenFile) }
        let ofWorkers = try reader.secrets(.workerToken, file: .workerTokenFile) ?? []
        return ((own ?? []) + ofWorkers).map { Secret($0) }
    }

    /// Reads `NAME=SECRET`. Errors do not show the text, which may be a secret without a name.
    private static func pair(_ part: String, position: Int, _ origin: String) throws(Failure) -> (
        String, Secret
    ) {
        guard let sign = part.firstIndex(of: "="), part.index(after: sign) < part.endIndex else {
            throw .usage(
                "\(origin) must be a list of NAME=SECRET, separated by commas; entry \(position + 1) is not.")
        }
        let name = TypedText.value(String(part[..<sign]))
        guard isName(name) else {
            throw .usage(
                "\(origin) has an invalid name in entry \(position + 1): use 1 to \(nameBytesMax) letters, digits, "
                    + "dashes or underscores.")
        }
        guard name != ShardApplication.defaultName else {
            throw .usage(
                "\(origin) must not contain the default application; set its secret with --shard-secret.")
        }
        return (name, Secret(String(part[part.index(after: sign)...])))
    }

    private static func isName(_ name: String) -> Bool {
        (1...nameBytesMax).contains(name.utf8.count)
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
    }

    /// Checks that no two applications share a secret: it tells which application a bot belongs to.
    private static func checkSecrets(_ applications: [Application], _ origin: String) throws(Failure) {
        var owners: [Secret: String] = [:]
        for application in applications {
            for secret in application.secrets {
                if let other = owners.updateValue(application.name, forKey: secret), other != application.name
                {
                    throw .usage(
                        "\(origin): the applications \(other) and \(application.name) have the same secret. Give each "
                            + "its own: the secret tells their bots apart.")
                }
            }
        }
    }

    private static func readBotTokens(
        of applications: inout [Application], _ reader: SettingsReader
    ) throws(Failure) {
        if let (text, origin) = try reader.secretText(.botToken, file: .botTokenFile) {
            applications[0].botToken = try botToken(
                text, reader.environment[DiscordToken.originVariable] ?? origin)
        }
        var owners: [String: String] = [:]
        for index in applications.indices {
            let name = applications[index].name
            let variables = botTokenVariables(of: name)
            for variable in variables {
                if let other = owners.updateValue(name, forKey: variable) {
                    throw .usage(
                        "The applications \(other) and \(name) both use the variable \(variable); rename one of them."
                    )
                }
            }
            guard index > 0 else { continue }
            switch (reader.namedBotTokens[variables[0]], reader.namedBotTokens[variables[1]]) {
            case (_?, _?):
                throw .usage("Both \(variables[0]) and \(variables[1]) are set; remove one of them.")
            case (let text?, nil):
                applications[index].botToken = try botToken(text, variables[0])
            case (nil, let path?):
                let text = try SettingsReader.secretText(in: path, of: variables[1])
                applications[index].botToken = try botToken(text, variables[1])
            case (nil, nil): break
            }
        }
    }

    /// Checks a bot token. It is sent in a header, so it must be visible ASCII.
    private static func botToken(_ text: String, _ origin: String) throws(Failure) -> BotToken {
        guard let token = DiscordToken(text) else {
            throw .usage(
                "\(origin) does not contain a bot token: it must be one word of visible ASCII characters.")
        }
        return BotToken(secret: token.secret, origin: origin)
    }

    /// Reads a list of numbers: `N` for the default application, `NAME=N` for another.
    private static func numbers(
        _ setting: Setting, of applications: [Application], _ reader: SettingsReader
    ) throws(Failure) -> [String: Int] {
        guard let value = reader[setting] else { return [:] }
        var numbers: [String: Int] = [:]
        for part in SettingsReader.parts(value.text) {
            let sign = part.lastIndex(of: "=")
            let name = sign.map { String(part[..<$0]) } ?? ShardApplication.defaultName
            let digits = sign.map { String(part[part.index(after: $0)...]) } ?? part
            guard let number = Int(digits), setting.allows(Double(number)) else {
                throw reader.wrong(
                    setting, value,
                    "must be N or NAME=N with a whole number from \(setting.limits), "
                        + "not '\(part)'")
            }
            guard applications.contains(where: { $0.name == name }) else {
                throw reader.wrong(
                    setting, value, "names the unknown application '\(name)'; add it with --application")
            }
            guard numbers.updateValue(number, forKey: name) == nil else {
                throw reader.wrong(setting, value, "must not contain the application '\(name)' twice")
            }
        }
        return numbers
    }
}
