package import GossipCore

/// A rollup over time, in at most `pointsMax` points. When they are full, every second one is dropped and the
/// step between them doubles, up to `stepMax`. From then on the oldest one is dropped.
package struct Trend: Sendable {
    package struct Point: Hashable, Sendable {
        package var at: WallTime
        package var clustersUp: Int
        package var metrics: Metrics

        package init(at: WallTime, clustersUp: Int, metrics: Metrics) {
            self.at = at
            self.clustersUp = clustersUp
            self.metrics = metrics
        }
    }

    /// Two minutes apart at most, so a long run shows its last four hours.
    package static let pointsMax = 120
    static let stepMax: UInt64 = 120_000

    /// Oldest first.
    package private(set) var points: [Point] = []
    /// Milliseconds between two points.
    private(set) var step: UInt64

    /// - Parameter step: milliseconds between the first points.
    package init(step: UInt64 = 15_000) { self.step = Self.bounded(step) }

    private static func bounded(_ step: UInt64) -> UInt64 { min(max(step, 1_000), stepMax) }

    func isDue(at time: WallTime) -> Bool {
        guard let last = points.last, last.at <= time else { return true }
        return time.milliseconds - last.at.milliseconds >= step
    }

    package mutating func record(_ point: Point) {
        guard isDue(at: point.at) else { return }
        // A clock that was set back must not stop the trend.
        if let last = points.last, last.at > point.at { points.removeAll() }
        points.append(point)
        guard points.count > Self.pointsMax else { return }
        if step < Self.stepMax {
            step = min(step * 2, Self.stepMax)
            // The newest stays.
            let kept = points.indices.filter { ($0 - points.count) % 2 != 0 }
            points = kept.map { points[$0] }
        } else {
            points.removeFirst()
        }
    }

    /// Takes the trend of a node that saw all of it, and adds the newer points of this one.
    mutating func learn(_ learned: [Point], step: UInt64) {
        guard let last = learned.last else { return }
        let newer = points.filter { $0.at > last.at }
        (points, self.step) = (Array(learned.suffix(Self.pointsMax)), Self.bounded(step))
        for point in newer { record(point) }
    }
}
