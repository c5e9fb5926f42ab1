import GossipCore
import GossipRuntime
import Membership
package import Sharding

/// The settings of the shard pools (docs/internals/grants.md).
package struct ShardSettings: Sendable {
    /// The default application first, then those of `--application` by name.
    package var applications: [Application]
    package var withoutMajority: WithoutMajority
    package var failover: FailoverMode
    /// nil for an abstract name.
    package var lifelineSocket: String?
    package var growHours: HoursOfDay?
    package var discord: WebAddress

    /// A Discord application with its own shard pool and secrets.
    package struct Application: Sendable {
        package var name: String
        /// The secrets of its bots; several during a rotation. If no application has any, the routes are open.
        package var secrets: [Secret] = []
        /// nil for Discord's recommendation.
        package var shards: Int?
        package var buckets: Int?
        var growsTo: Int?
        var identifies: Int?
        /// For `GET /gateway/bot`.
        package var botToken: BotToken?

        /// The part for the roster, without secrets.
        package var plan: ShardApplication {
            ShardApplication(
                name: name, shards: shards, buckets: buckets, growsTo: growsTo, hasToken: botToken != nil,
                identifies: identifies)
        }
    }

    /// What bots do while no majority of the voters is in reach.
    package enum WithoutMajority: String, CaseIterable, Sendable {
        case stop
        /// Those under `exec` run on until Discord counts an identify.
        case witness
        /// They run on, and two of them may run one shard.
        case run
    }

    package enum FailoverMode: String, CaseIterable, Sendable {
        case standard
        /// Bots that ask for it get a `ShortLease`.
        case fast
    }

    package struct BotToken: Sendable {
        package var secret: Secret
        /// The variable that set it, for errors.
        package var origin: String
    }

    /// The id in the token of the default application.
    package var bot: UInt64? { applications[0].botToken.flatMap { DiscordToken($0.secret.text)?.bot } }

    package func warnings(_ reader: SettingsReader) -> [String] {
        var warnings: [String] = []
        if !discord.isSecure, !discord.isLoopback {
            warnings.append("\(discord) is not encrypted: others can read the bot tokens; use https://")
        }
        if applications[0].secrets.isEmpty, applications.count > 1 {
            warnings.append(
                "bots of the default application are refused: it has no secret; set ROLLCALL_SHARD_SECRET")
        }
        let known = Set(applications.flatMap { Self.botTokenVariables(of: $0.name) })
        for variable in reader.namedBotTokens.keys.sorted() where !known.contains(variable) {
            warnings.append("\(variable) has no effect: there is no application of that name")
        }
        return warnings
    }

    /// The variables for the bot token of an application, and for a file with it.
    static func botTokenVariables(of application: String) -> [String] {
        guard application != ShardApplication.defaultName else { return ["BOT_TOKEN", "BOT_TOKEN_FILE"] }
        let name = String(
            application.uppercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
        return ["BOT_TOKEN_" + name, "BOT_TOKEN_" + name + "_FILE"]
    }
}
