import GossipCore
import Membership
import Sharding

/// Decides whether a process may begin a deploy of its bot. The shard secret is not enough: it must show the session of a shard.
///
/// Other nodes than the coordinator know no sessions. But `exec --processes` names a process by a hash of its first session.
struct RestartGuard: Sendable {
    /// The hash has 32 bits, so guesses must be slow.
    private static let pause = Instant.Span.seconds(1)

    private var pausedUntil: [ApplicationID: Instant] = [:]

    /// - Returns: the name of the application to restart.
    mutating func check(_ session: String, in pool: ShardPool?, at now: Instant) throws(Fault) -> String {
        guard let pool, let id = SessionID(session),
            let holder = pool.holders.first(where: { $0.since == id.madeAt && $0.shard == id.shard }),
            holder.state == .held
        else { throw Fault(.failed, "Only a process that holds a shard can restart the bot.") }
        guard now >= pausedUntil[pool.application] ?? .zero else {
            throw Fault(.busy, "A restart has just been refused. Try again in a second.")
        }
        guard holder.report.process == Shards.tag(String(Shards.hash(session), radix: 36)) else {
            pausedUntil[pool.application] = now + Self.pause
            throw Fault(.invalid, "This is not the first session of a process under `exec --processes`.")
        }
        return pool.name
    }
}
