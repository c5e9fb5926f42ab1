import Membership
import NIOHTTP1
import Sharding

/// Checks the secret of a bot, and finds its application (docs/reference/http.md).
///
/// The header is required even if no secret is set. Pages of other sites cannot send it without a preflight, so they
/// cannot take shards through the browser of a visitor.
struct ShardGate: Sendable {
    private let secrets: AcceptedSecrets
    private let protectsStatus: Bool

    static let defaultApplication = ApplicationID(name: ShardApplication.defaultName)

    init(_ configuration: ViewerConfiguration, _ secrets: AcceptedSecrets) {
        self.secrets = secrets
        protectsStatus = configuration.protectsStatus
    }

    enum Verdict {
        case application(ApplicationID)
        /// No secret is set, so everybody may ask.
        case open
        case refused(Reply)
    }

    /// - Parameter header: the value of `Authorization`.
    func verdict(on header: String?, _ route: Route, remoteKey: UInt64) -> Verdict {
        let applications = secrets.current.bots
        guard let header else {
            if route == .shardStatus, !protectsStatus {
                return applications.isEmpty ? .open : .application(Self.defaultApplication)
            }
            return .refused(.unprocessable([.missingSecret]).refusing(.shardSecret))
        }
        // HTTP clients make such a header from `http://user:password@host`, so the author of a URL could supply it.
        if applications.isEmpty, route == .shardStatus || !header.hasPrefix("Basic ") { return .open }
        // Compare with all secrets, so that the time does not reveal which application matched.
        let (bare, bearer) = (Credentials.trimmed(header[...].utf8), Credentials.bearerToken(in: header))
        var found: ApplicationID?
        for (tokens, application) in applications {
            let isBare = tokens.accept(bare)
            let isBearer = bearer.map { tokens.accept($0) } ?? false
            if found == nil, isBare || isBearer { found = application }
        }
        if let found { return .application(found) }
        secrets.countWrong(from: remoteKey)
        return .refused(.detail("Invalid Token", .forbidden).refusing(.shardSecret))
    }
}
