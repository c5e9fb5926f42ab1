import Membership
import NIOHTTP1
import Sharding

/// The head of a request that passed all checks.
struct Call: Sendable {
    var route: Route
    var head: HTTPRequestHead
    var target: RequestTarget
    /// The key of the client address, for rate limits.
    var remoteKey: UInt64
    /// The application of the bot, on the routes of bots.
    var application: ApplicationID?

    /// The node, cluster or application in the path.
    var name: String? { route.name(in: target.path) }
}
