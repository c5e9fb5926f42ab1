import GossipCore

// A page, at most `ReportPage.bytesMax` bytes. Numbers are little-endian, varints LEB128.
//
//   page      version 1 | index 1 | count 1 | summary (index 0 only) | shard ... to the end
//   summary   last seen, ms: varint | ten packed values (PackedValues.swift); their flag: the bot has sent no
//             snapshot to this home
//   values    latency, shards up, guilds, cached users, interactions rate, p95, ratelimits rate,
//             uptime, command errors, commands; the error rate follows from the last two
//   shard     head 1 | id | latency
//   head      bit 0 up | bits 1-2 form of the latency: 0 none, 1 varint, 2 eight bytes |
//             bit 3 the id is a number | bits 4-7 zero
//   id        a number: varint under 2^32; else length 1 (0 to 64) | UTF-8
//
// Page 0 may begin with a shard whose id is one NUL, which older releases skip. Its "latency" has the sources: 16 bits for
// the unreported metrics, and above them those from Prometheus.
//
// A cluster of 16 shards takes about 230 bytes.
extension ClusterReport {
    static let pageVersion: UInt8 = 1
    private static let sourcesID = "\0"

    /// The report's pages, page 0 first: one for up to some fifty shards.
    package func encode() -> [[UInt8]] {
        var first = PayloadWriter()
        first.fixed([Self.pageVersion, 0, 0])
        first.varint(lastSeen.milliseconds)
        let values = [
            metrics.latencySeconds, metrics.shardsUp, metrics.guilds, metrics.cachedUsers,
            metrics.interactionsRate, metrics.durationP95Seconds, metrics.ratelimitsRate,
            metrics.uptimeSeconds, commandErrors, commands,
        ]
        first.packed(values, flag: !isMeasured)
        if isMeasured, sources != MetricSources() {
            let bits = UInt32(sources.prometheus.rawValue) << 16 | UInt32(sources.unreported.rawValue)
            first.fixed(
                Self.encoded(DiscordShard(id: Self.sourcesID, isUp: true, latencySeconds: Double(bits))))
        }
        var pages = [first.bytes]
        for shard in shards.prefix(ShardList.countMax) {
            let encoded = Self.encoded(shard)
            if pages[pages.count - 1].count + encoded.count > ReportPage.bytesMax {
                pages.append([Self.pageVersion, UInt8(pages.count), 0])
            }
            pages[pages.count - 1] += encoded
        }
        // 1,024 shards of 75 bytes: at most 128 pages.
        for index in pages.indices { pages[index][2] = UInt8(pages.count) }
        return pages
    }

    /// Reads one page. Total: any bytes give a page or an error, and nothing is allocated from a
    /// length that they claim.
    package static func decode(page bytes: [UInt8]) throws(ReportPageError) -> ReportPage {
        guard bytes.count <= ReportPage.bytesMax else { throw .tooLong }
        var cursor = PayloadReader(bytes)
        guard try cursor.require({ $0.byte() }) == pageVersion else { throw .unknownVersion }
        let index = Int(try cursor.require { $0.byte() })
        let count = Int(try cursor.require { $0.byte() })
        guard index < count else { throw .invalid }
        var page = ReportPage(index: index, count: count, summary: nil, shards: [])
        if index == 0 { page.summary = try decodeSummary(&cursor) }
        while cursor.remaining > 0 { page.shards.append(try decodeShard(&cursor)) }
        if page.shards.first?.id == sourcesID,
            let bits = page.shards.removeFirst().latencySeconds.flatMap(UInt32.init(exactly:))
        {
            page.summary?.sources.prometheus = MetricSet(rawValue: UInt16(bits >> 16))
            page.summary?.sources.unreported = MetricSet(rawValue: UInt16(truncatingIfNeeded: bits))
        }
        return page
    }

    private static func decodeSummary(_ cursor: inout PayloadReader) throws(ReportPageError) -> ClusterReport
    {
        let lastSeen = WallTime(milliseconds: try cursor.require { $0.varint(max: .max) })
        let (values, isUnmeasured) = try cursor.values(10)
        var metrics = Metrics()
        metrics.latencySeconds = values[0]
        metrics.shardsUp = values[1]
        metrics.guilds = values[2]
        metrics.cachedUsers = values[3]
        metrics.interactionsRate = values[4]
        metrics.durationP95Seconds = values[5]
        metrics.ratelimitsRate = values[6]
        metrics.uptimeSeconds = values[7]
        return ClusterReport(
            metrics: metrics, commandErrors: values[8], commands: values[9], shards: [], lastSeen: lastSeen,
            isMeasured: !isUnmeasured)
    }

    private static func encoded(_ shard: DiscordShard) -> [UInt8] {
        let number = UInt32(shard.id).flatMap { String($0) == shard.id ? $0 : nil }
        let form = shard.latencySeconds?.form ?? 0
        var writer = PayloadWriter()
        writer.byte((shard.isUp ? 1 : 0) | form << 1 | (number == nil ? 0 : 8))
        if let number {
            writer.varint(UInt64(number))
        } else {
            writer.text(shard.id, max: ShardList.idBytesMax)
        }
        if let latency = shard.latencySeconds { writer.value(latency) }
        return writer.bytes
    }

    private static func decodeShard(_ cursor: inout PayloadReader) throws(ReportPageError) -> DiscordShard {
        let head = try cursor.require { $0.byte() }
        guard head < 16 else { throw .invalid }
        let id: String
        if head & 8 != 0 {
            id = String(try cursor.require { $0.varint(max: UInt64(UInt32.max)) })
        } else {
            id = try cursor.require { $0.text(max: ShardList.idBytesMax) }
        }
        let form = head >> 1 & 3
        let latency = form == 0 ? nil : try cursor.value(form: form)
        return DiscordShard(id: id, isUp: head & 1 == 1, latencySeconds: latency)
    }
}
