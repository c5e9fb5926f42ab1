import GossipCore

/// A part of a history of metrics, as a voter sends it. A whole history takes up to a dozen.
///
/// ```
/// subject | step varint | index 1 | count 1 | point ... to the end
/// subject   0 all | 1 fleet: varint length, UTF-8 | 2 identity: the same
/// point     at varint | clusters up varint | the nine metrics (PackedValues.swift)
/// ```
struct HistoryPart: Hashable, Sendable {
    var subject: HistorySubject
    /// Milliseconds between two points of a trend; 0 of a cluster.
    var step: UInt64
    var index: Int
    var count: Int
    var points: [Trend.Point]

    /// The bytes left for points after the kind, the longest subject, step, index and count.
    private static let pointBytesMax = Limits.messageBytesMax - 1 - 259 - 10 - 2

    private static let columns: [any WritableKeyPath<Metrics, Double> & Sendable] = [
        \.latencySeconds, \.shardsUp, \.guilds, \.cachedUsers, \.interactionsRate, \.errorRate,
        \.durationP95Seconds, \.ratelimitsRate, \.uptimeSeconds,
    ]

    /// A whole history in parts that fit a message each; without points it is one empty part.
    static func parts(of points: [Trend.Point], _ subject: HistorySubject, step: UInt64) -> [HistoryPart] {
        var pieces: [[Trend.Point]] = [[]]
        var room = pointBytesMax
        for point in points {
            let size = encoded(point).count
            if size > room {
                pieces.append([])
                room = pointBytesMax
            }
            pieces[pieces.count - 1].append(point)
            room -= size
        }
        return pieces.enumerated().map { index, points in
            HistoryPart(subject: subject, step: step, index: index, count: pieces.count, points: points)
        }
    }

    private static func encoded(_ point: Trend.Point) -> [UInt8] {
        var writer = PayloadWriter()
        writer.varint(point.at.milliseconds)
        writer.varint(UInt64(max(0, point.clustersUp)))
        writer.packed(columns.map { point.metrics[keyPath: $0] })
        return writer.bytes
    }

    func write(to writer: inout PayloadWriter) {
        subject.write(to: &writer)
        writer.varint(step)
        writer.byte(UInt8(index))
        writer.byte(UInt8(count))
        for point in points { writer.fixed(Self.encoded(point)) }
    }

    private static func point(_ cursor: inout PayloadReader) throws(ReportPageError) -> Trend.Point {
        let at = WallTime(milliseconds: try cursor.require { $0.varint(max: .max) })
        var point = Trend.Point(
            at: at, clustersUp: Int(clamping: try cursor.require { $0.varint(max: .max) }), metrics: Metrics()
        )
        for (column, value) in zip(columns, try cursor.values(columns.count).values) {
            point.metrics[keyPath: column] = value
        }
        return point
    }
}

extension HistoryPart {
    init?(from reader: inout PayloadReader) {
        guard let subject = HistorySubject(from: &reader), let step = reader.varint(),
            let index = reader.byte(), let count = reader.byte(), index < count
        else { return nil }
        self.init(subject: subject, step: step, index: Int(index), count: Int(count), points: [])
        while reader.remaining > 0 {
            guard let point = try? Self.point(&reader) else { return nil }
            points.append(point)
        }
    }
}

extension HistorySubject {
    func write(to writer: inout PayloadWriter) {
        switch self {
        case .all: writer.byte(0)
        case .fleet(let name):
            writer.byte(1)
            writer.bytes(name.utf8)
        case .cluster(let identity):
            writer.byte(2)
            writer.bytes(identity.utf8)
        }
    }

    init?(from reader: inout PayloadReader) {
        switch reader.byte() {
        case 0: self = .all
        case 1:
            guard let name = reader.bytes(max: FleetName.bytesMax).flatMap(FleetName.init(utf8:)) else {
                return nil
            }
            self = .fleet(name)
        case 2:
            guard
                let identity = reader.bytes(max: ClusterIdentity.bytesMax)
                    .flatMap(ClusterIdentity.init(utf8:))
            else { return nil }
            self = .cluster(identity)
        default: return nil
        }
    }
}
