package import GossipCore

/// The answer to a bot.
package enum ShardAnswer: Hashable, Sendable {
    /// 200 to `/connect`. `handover` is JSON that the former bot left. A standby handles no events yet.
    case connected(
        SessionID, shard: Int, shards: Int, sleepSeconds: Double, promise: Instant.Span,
        handover: [UInt8] = [], isStandby: Bool = false)
    /// To a claim.
    case claimed(ClusterGrant)
    /// 204 to `/beat`: run on for so long from the moment that the beat was sent. `restShare` is as in `RestShares`.
    case renewed(
        promise: Instant.Span, Switching.Order? = nil, restShare: Int? = nil, mandate: Mandate? = nil)
    /// 204 to `/disconnect`.
    case done
    /// 503 with `Retry-After`, in seconds.
    case unavailable(retryAfter: Int)
    /// 404.
    case notFound
    /// 401.
    case noShards
    /// 200 to `/identify`: identify within so many seconds.
    case permit(seconds: Double)
    /// To a host: the turn to identify is so far away.
    case inLine(milliseconds: UInt64)
    /// To an operator who wants another number of shards.
    case resize(ResizeReply)
}
