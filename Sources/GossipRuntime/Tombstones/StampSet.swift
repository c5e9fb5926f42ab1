import GossipCore

/// A set of writes, as ranges of their ticks. Ranges that touch are joined, so any number of consecutive writes take one.
struct StampSet: Equatable, Sendable {
    struct Range: Hashable, Comparable, Sendable {
        /// Whose writes these are: the low word of a writer's id, or the hash of a key.
        var subject: UInt64
        var first: UInt64
        var last: UInt64

        static func < (left: Range, right: Range) -> Bool {
            left.subject == right.subject ? left.first < right.first : left.subject < right.subject
        }
    }

    /// The year 6429. New writes are stamped above all ranges, which needs room.
    static let ticksMax: UInt64 = 1 << 63
    /// The range of this subject ends at the horizon.
    private static let horizonSubject: UInt64 = 0

    /// In order; no two touch.
    private(set) var ranges: [Range] = []
    /// Ranges that end before these ticks were dropped for lack of room.
    private(set) var horizon: UInt64 = 0

    init(_ parts: [Range] = []) {
        for part in parts where part.subject == Self.horizonSubject { horizon = max(horizon, part.last) }
        for part in parts.sorted() where part.last >= horizon {
            let end = ranges.count - 1
            if end >= 0, ranges[end].subject == part.subject, part.first <= ranges[end].last + 1 {
                ranges[end].last = max(ranges[end].last, part.last)
            } else {
                ranges.append(part)
            }
        }
    }

    func contains(_ range: Range) -> Bool {
        var (low, high) = (0, ranges.count)
        while low < high {
            let middle = (low + high) / 2
            if range < ranges[middle] { high = middle } else { low = middle + 1 }
        }
        return low > 0 && ranges[low - 1].subject == range.subject && ranges[low - 1].last >= range.last
    }

    /// Whether adding the range would change this set.
    func lacks(_ range: Range) -> Bool { range.last >= horizon && !contains(range) }

    /// The range that, once added, drops all but the newest `count` ranges.
    func horizon(keeping count: Int) -> Range {
        Range(subject: Self.horizonSubject, first: 0, last: ranges.map(\.last).sorted(by: >)[count - 1])
    }
}

extension StampSet.Range {
    init(_ stamp: Stamp) { self.init(subject: stamp.writer.low, first: stamp.ticks, last: stamp.ticks) }

    /// All earlier writes of a key.
    init(keyHash: UInt64, before stamp: Stamp) {
        self.init(subject: keyHash, first: 0, last: stamp.ticks - 1)
    }
}
