import GossipCore

/// The last growth of a pool whose event loops lagged, until it is seen to have helped. The pool's register keeps it.
struct GrowthTrial: Hashable, Sendable {
    var shards: UInt64
    /// It has helped if the delay falls below this many microseconds: by half as much as the guilds of a shard.
    var delayMax: UInt64
    /// With more guilds than this, another growth is worth a try.
    var guildsMax: UInt64
    var hasFailed = false
}

/// `shards, delay, guilds varint | failed 1`
extension GrowthTrial {
    init(from former: Int, to shards: Int, delay: UInt64, guilds: UInt64) {
        let (delay, guilds) = (UInt64(UInt32(clamping: delay)), UInt64(UInt32(clamping: guilds)))
        self.init(
            shards: UInt64(shards), delayMax: delay * UInt64(former + shards) / UInt64(2 * shards),
            guildsMax: guilds * UInt64(shards) / UInt64(former))
    }

    func write(to writer: inout PayloadWriter) {
        for number in [shards, delayMax, guildsMax] { writer.varint(number) }
        writer.byte(hasFailed ? 1 : 0)
    }

    init?(from reader: inout PayloadReader) {
        guard let shards = reader.varint(), let delay = reader.varint(), let guilds = reader.varint(),
            let hasFailed = reader.flag()
        else { return nil }
        self.init(shards: shards, delayMax: delay, guildsMax: guilds, hasFailed: hasFailed)
    }
}
