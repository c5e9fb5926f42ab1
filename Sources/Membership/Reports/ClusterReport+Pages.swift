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
        var pages: [[UInt8]] = [[Self.pageVersion, 0, 0]]
        pages[0].appendVarint(lastSeen.milliseconds)
        let values = [
            metrics.latencySeconds, metrics.shardsUp, metrics.guilds, metrics.cachedUsers,
            metrics.interactionsRate, metrics.durationP95Seconds, metrics.ratelimitsRate,
            metrics.uptimeSeconds, commandErrors, commands,
        ]
        pages[0] += [UInt8].packed(values, flag: !isMeasured)
        if isMeasured, sources != MetricSources() {
            let bits = UInt32(sources.prometheus.rawValue) << 16 | UInt32(sources.unreported.rawValue)
            Self.encode(
                DiscordShard(id: Self.sourcesID, isUp: true, latencySeconds: Double(bits)), into: &pages[0])
        }
        var encoded: [UInt8] = []
        for shard in shards.prefix(ShardList.countMax) {
            encoded.removeAll(keepingCapacity: true)
            Self.encode(shard, into: &encoded)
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
        var cursor = PageCursor(bytes)
        guard try cursor.byte() == pageVersion else { throw .unknownVersion }
        let index = Int(try cursor.byte())
        let count = Int(try cursor.byte())
        guard index < count else { throw .invalid }
        var page = ReportPage(index: index, count: count, summary: nil, shards: [])
        if index == 0 { page.summary = try decodeSummary(&cursor) }
        while !cursor.isAtEnd { page.shards.append(try decodeShard(&cursor)) }
        if page.shards.first?.id == sourcesID,
            let bits = page.shards.removeFirst().latencySeconds.flatMap(UInt32.init(exactly:))
        {
            page.summary?.sources.prometheus = MetricSet(rawValue: UInt16(bits >> 16))
            page.summary?.sources.unreported = MetricSet(rawValue: UInt16(truncatingIfNeeded: bits))
        }
        return page
    }

    private static func decodeSummary(_ cursor: inout PageCursor) throws(ReportPageError) -> ClusterReport {
        let lastSeen = WallTime(milliseconds: try cursor.varint())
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

    private static func encode(_ shard: DiscordShard, into page: inout [UInt8]) {
        let number = UInt32(shard.id).flatMap { String($0) == shard.id ? $0 : nil }
        let head = page.count
        page.append((shard.isUp ? 1 : 0) | (number == nil ? 0 : 8))
        if let number {
            page.appendVarint(UInt64(number))
        } else {
            let id = shard.id.utf8.prefix(ShardList.idBytesMax)
            page.append(UInt8(id.count))
            page += id
        }
        if let latency = shard.latencySeconds { page[head] |= page.appendValue(latency) << 1 }
    }

    private static func decodeShard(_ cursor: inout PageCursor) throws(ReportPageError) -> DiscordShard {
        let head = try cursor.byte()
        guard head < 16 else { throw .invalid }
        let id: String
        if head & 8 != 0 {
            guard let number = UInt32(exactly: try cursor.varint()) else { throw .invalid }
            id = String(number)
        } else {
            id = try cursor.text(bytesMax: ShardList.idBytesMax)
        }
        let form = head >> 1 & 3
        let latency = form == 0 ? nil : try cursor.value(form: form)
        return DiscordShard(id: id, isUp: head & 1 == 1, latencySeconds: latency)
    }
}
