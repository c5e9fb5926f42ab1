package import GossipCore

/// Byte strings that travel together, each written as its difference from the one before. The beats, answers and rows of a
/// cluster's shards differ in a few bytes, so a host's fit into a datagram or two.
///
/// ```
/// item   bytes at the end that are as before, varint | runs varint | each run
/// run    bytes that are as before at this place, varint | other bytes: count varint, then they
/// ```
package struct Pack: Sendable {
    package private(set) var bytes: [UInt8] = []
    private var last: [UInt8] = []

    /// A further run costs two bytes, so fewer equal ones than this are written out.
    private static let equalMin = 3

    package init() {}

    /// - Returns: false if the pack would then have over `bytesMax`, and stays as it is.
    @discardableResult
    package mutating func add(_ item: [UInt8], bytesMax: Int = .max) -> Bool {
        var tail = 0
        while tail < min(item.count, last.count), item[item.count - 1 - tail] == last[last.count - 1 - tail] {
            tail += 1
        }
        var (runs, count, place) = (PayloadWriter(), UInt64(0), 0)
        let end = item.count - tail
        while place < end {
            let same = equalBytes(of: item, in: place..<end)
            var next = place + same
            while next < end, equalBytes(of: item, in: next..<min(next + Self.equalMin, end)) < Self.equalMin
            {
                next += 1
            }
            runs.varint(UInt64(same))
            runs.bytes(Array(item[place + same..<next]))
            (count, place) = (count + 1, next)
        }
        var writer = PayloadWriter()
        writer.varint(UInt64(tail))
        writer.varint(count)
        writer.fixed(runs.bytes)
        guard writer.bytes.count <= bytesMax - bytes.count else { return false }
        bytes += writer.bytes
        last = item
        return true
    }

    private func equalBytes(of item: [UInt8], in range: Range<Int>) -> Int {
        var place = range.lowerBound
        while place < min(range.upperBound, last.count), item[place] == last[place] { place += 1 }
        return place - range.lowerBound
    }

    /// Reads to the end.
    /// - Returns: nil if that is no pack, or an item is longer than a message.
    package static func items(from reader: inout PayloadReader) -> [[UInt8]]? {
        var items: [[UInt8]] = []
        while reader.remaining > 0 {
            let last = items.last ?? []
            guard let tail = reader.varint(max: UInt64(last.count)), let runs = reader.varint() else {
                return nil
            }
            var item: [UInt8] = []
            for _ in 0..<runs {
                guard let same = reader.varint(max: UInt64(max(last.count - item.count, 0))),
                    let other = reader.bytes(max: Limits.messageBytesMax)
                else { return nil }
                item += last.dropFirst(item.count).prefix(Int(same))
                item += other
            }
            item += last.suffix(Int(tail))
            guard item.count <= Limits.messageBytesMax else { return nil }
            items.append(item)
        }
        return items
    }
}
