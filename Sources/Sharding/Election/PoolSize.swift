import GossipCore

/// How many shards an application has, as the fleet agreed.
package struct PoolSize: Hashable, Sendable {
    /// The largest bots have some 16,000 shards. A session names its shard in 16 bits.
    package static let shardsMax = 16_384
    /// Discord gives its largest bots 16 to 64.
    package static let bucketsMax = 1_024

    package enum Source: UInt8, Sendable {
        /// `--max-shards`.
        case setting = 1
        /// `GET /gateway/bot`.
        case discord
    }

    package var shards: Int
    /// `max_concurrency`: identifies of different buckets may run side by side.
    package var buckets: Int
    package var source: Source

    /// - Returns: nil outside the limits.
    package init?(shards: Int, buckets: Int, source: Source) {
        guard (1...Self.shardsMax).contains(shards), (1...Self.bucketsMax).contains(buckets) else {
            return nil
        }
        self.shards = shards
        self.buckets = buckets
        self.source = source
    }

    func write(to writer: inout PayloadWriter) {
        writer.varint(UInt64(shards))
        writer.varint(UInt64(buckets))
        writer.byte(source.rawValue)
    }

    init?(from reader: inout PayloadReader) {
        guard let shards = reader.varint(), let buckets = reader.varint(),
            let source = reader.byte().flatMap(Source.init(rawValue:))
        else { return nil }
        self.init(shards: Int(clamping: shards), buckets: Int(clamping: buckets), source: source)
    }
}
