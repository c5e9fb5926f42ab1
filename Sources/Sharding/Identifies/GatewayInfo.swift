package import GossipCore

/// Discord's answer to `GET /gateway/bot`.
package struct GatewayInfo: Hashable, Sendable {
    package var recommendedShards: Int
    /// `max_concurrency`: identify buckets.
    package var buckets: Int
    /// `session_start_limit`: how many identifies a day has, how many are left, and when they are counted
    /// anew.
    package var identifiesTotal: UInt64
    package var identifiesLeft: UInt64
    package var resetAt: WallTime
    /// When Discord was asked. Identifies that were permitted later are not yet subtracted from
    /// `identifiesLeft`.
    package var askedAt: WallTime

    package init(
        recommendedShards: Int, buckets: Int, identifiesTotal: UInt64, identifiesLeft: UInt64,
        resetAt: WallTime,
        askedAt: WallTime
    ) {
        self.recommendedShards = min(max(recommendedShards, 0), PoolSize.shardsMax)
        self.buckets = min(max(buckets, 1), PoolSize.bucketsMax)
        self.identifiesTotal = identifiesTotal
        self.identifiesLeft = identifiesLeft
        self.resetAt = resetAt
        self.askedAt = askedAt
    }
}

extension GatewayInfo {
    /// Begins the next day without an answer from Discord, a minute late in case the clocks differ.
    mutating func refill(at time: WallTime) {
        let day: UInt64 = 86_400_000
        // `reset_after: 0` says that no day is running. It begins with the next identify.
        let end = resetAt > askedAt ? resetAt.milliseconds : askedAt.milliseconds + day
        guard time.milliseconds >= end + 60_000 else { return }
        identifiesLeft = identifiesTotal
        resetAt = WallTime(milliseconds: time.milliseconds + day)
    }

    func write(to writer: inout PayloadWriter) {
        for number in [
            UInt64(recommendedShards), UInt64(buckets), identifiesTotal, identifiesLeft, resetAt.milliseconds,
            askedAt.milliseconds,
        ] { writer.varint(number) }
    }

    init?(from reader: inout PayloadReader) {
        guard let recommended = reader.varint(), recommended <= PoolSize.shardsMax,
            let buckets = reader.varint(), buckets <= PoolSize.bucketsMax, let total = reader.varint(),
            let left = reader.varint(), let reset = reader.varint(), let asked = reader.varint()
        else { return nil }
        self.init(
            recommendedShards: Int(recommended), buckets: Int(buckets), identifiesTotal: total,
            identifiesLeft: left, resetAt: WallTime(milliseconds: reset),
            askedAt: WallTime(milliseconds: asked))
    }
}
