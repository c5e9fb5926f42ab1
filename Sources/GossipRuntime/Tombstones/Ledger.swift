import GossipCore

/// The replicated record of retired writes (docs/internals/formats.md). It is the union of its pages, which are entries of the map.
/// Each page is true by itself, so pages may arrive in any order, and any member may write one.
struct Ledger: Sendable {
    static let space = Keyspace(rawValue: 65)
    /// With its key, stamp and signature, such a page fits into the 548 bytes that every path carries.
    private static let pageBytesMax = 320

    private var pages: [EntryKey: (stamp: Stamp, ranges: [StampSet.Range])] = [:]
    /// As of the last `settle`.
    private(set) var retired = StampSet()
    /// The pages from this stamp on hold all of `retired`.
    private var oldestNeeded: Stamp?

    var pageCount: Int { pages.count }

    var newestTicks: UInt64 { min(StampSet.ticksMax, pages.values.map(\.stamp.ticks).max() ?? 0) }

    mutating func add(_ page: Entry) { pages[page.key] = (page.stamp, Self.ranges(in: page.payload)) }

    mutating func remove(_ key: EntryKey) { pages[key] = nil }

    /// Brings `retired` up to date.
    /// - Returns: the oldest pages, as far as newer ones repeat them.
    mutating func settle() -> [EntryKey] {
        let sorted = pages.sorted { ($0.value.stamp, $0.key) < ($1.value.stamp, $1.key) }
        func union(from start: Int) -> StampSet { StampSet(sorted[start...].flatMap(\.value.ranges)) }
        retired = union(from: 0)
        var (enough, tooFew) = (0, sorted.count)
        while enough + 1 < tooFew {
            // Usually all pages are needed, which the first try shows.
            let start = enough == 0 ? 1 : (enough + tooFew) / 2
            if union(from: start) == retired { enough = start } else { tooFew = start }
        }
        oldestNeeded = sorted.isEmpty ? nil : sorted[enough].value.stamp
        return sorted[..<enough].map(\.key)
    }

    /// Whether newer pages repeat this one.
    func supersedes(_ page: Entry) -> Bool {
        guard let oldestNeeded, page.stamp < oldestNeeded else { return false }
        return !Self.ranges(in: page.payload).contains(where: retired.lacks)
    }

    // MARK: Format

    /// A range begins with its distance from the end of the one before, or with 0, its subject and its first tick. Then
    /// comes its length less one.
    static func payloads(of set: StampSet) -> [[UInt8]] {
        let rangeBytesMax = 1 + 8 + 9 + 9
        var (payloads, page) = ([[UInt8]](), PayloadWriter())
        var previous: StampSet.Range?
        for range in set.ranges {
            if let previous, previous.subject == range.subject {
                page.varint(range.first - previous.last)
            } else {
                page.varint(0)
                page.word64(range.subject)
                page.varint(range.first)
            }
            page.varint(range.last - range.first)
            previous = range
            if page.bytes.count + rangeBytesMax > pageBytesMax {
                payloads.append(page.bytes)
                (page, previous) = (PayloadWriter(), nil)
            }
        }
        return previous == nil ? payloads : payloads + [page.bytes]
    }

    /// - Returns: nothing if the payload is malformed.
    static func ranges(in payload: [UInt8]) -> [StampSet.Range] {
        let limit = StampSet.ticksMax
        var (reader, ranges) = (PayloadReader(payload), [StampSet.Range]())
        while reader.remaining > 0 {
            let previous = ranges.last
            guard let distance = reader.varint(max: limit - (previous?.last ?? 0)),
                let subject = distance == 0 ? reader.word64() : previous?.subject,
                let first = distance == 0 ? reader.varint(max: limit) : previous.map({ $0.last + distance }),
                let length = reader.varint(max: limit - first)
            else { return [] }
            ranges.append(StampSet.Range(subject: subject, first: first, last: first + length))
        }
        return ranges
    }
}
