package import GossipCore

/// Some hours of each day, by UTC. `22-4` is from 22:00 until 4:00.
package struct HoursOfDay: Hashable, Sendable {
    private let begin: UInt64
    private let end: UInt64

    /// - Returns: nil unless the text is two different hours, such as `22-4`.
    package init?(_ text: String) {
        let hours = text.split(separator: "-", omittingEmptySubsequences: false).map { UInt64($0) }
        guard hours.count == 2, let begin = hours[0], let end = hours[1], begin < 24, end <= 24, begin != end
        else { return nil }
        (self.begin, self.end) = (begin, end)
    }

    package func contains(_ time: WallTime) -> Bool {
        let hour = time.milliseconds / 3_600_000 % 24
        return begin < end ? begin..<end ~= hour : hour >= begin || hour < end
    }
}
