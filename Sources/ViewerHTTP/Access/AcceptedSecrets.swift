import Membership
import Sharding
import Synchronization

/// The tokens and shard secrets that requests are checked against. They can change while the server runs.
final class AcceptedSecrets: Sendable {
    struct Values: Sendable {
        /// For `/fleet/...`.
        let ingest: Tokens
        /// For `Permission.read`: the viewer tokens and the read tokens.
        let readers: Tokens
        /// For `Permission.operate`.
        let viewer: Tokens
        /// For `Permission.host`.
        let host: Tokens
        /// The applications in the order of the configuration, each with its shard secrets.
        let bots: [(tokens: Tokens, application: ApplicationID)]

        fileprivate init(_ configuration: ViewerConfiguration) {
            ingest = Tokens(configuration.ingestTokens)
            readers = Tokens(configuration.viewerTokens + configuration.readTokens)
            viewer = Tokens(configuration.viewerTokens)
            host = Tokens([configuration.hostToken])
            var applications: [ApplicationID] = []
            for (_, application) in configuration.shardSecrets where !applications.contains(application) {
                applications.append(application)
            }
            bots = applications.map { application in
                let own = configuration.shardSecrets.filter { $0.application == application }
                return (Tokens(own.map(\.secret)), application)
            }
        }
    }

    /// Counts wrong secrets by client address.
    private let guesses = RateLimiter(perMinute: ViewerLimits.wrongSecretsMax)
    private let values: Mutex<Values>

    init(_ configuration: ViewerConfiguration) { values = Mutex(Values(configuration)) }

    var current: Values { values.withLock { $0 } }

    func countWrong(from remoteKey: UInt64) { _ = guesses.take(remoteKey, now: Clocks.nanoseconds()) }

    /// Whether somebody at this address seems to guess secrets.
    func isGuessing(_ remoteKey: UInt64) -> Bool {
        guesses.wait(remoteKey, now: Clocks.nanoseconds()) != nil
    }

    /// Accepts the secrets of `configuration` from now on, and no others.
    func replace(with configuration: ViewerConfiguration) {
        let new = Values(configuration)
        values.withLock { $0 = new }
    }
}
