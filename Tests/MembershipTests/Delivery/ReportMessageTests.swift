import GossipCore
import Testing

@testable import Membership

@Suite("Messages about reports")
struct ReportMessageTests {
    private func point(_ second: Int) -> Trend.Point {
        var metrics = Metrics()
        metrics.guilds = Double(second)
        metrics.errorRate = 1 / Double(second + 3)
        metrics.latencySeconds = 0.1 * Double(second)
        return Trend.Point(
            at: WallTime(milliseconds: 1_795_251_492_000 + UInt64(second) * 1_000), clustersUp: second,
            metrics: metrics)
    }

    private func row(_ name: String, page: Int) throws -> ReportRow {
        let version = ReportVersion(
            claim: Stamp(ticks: .max, writer: NodeID(high: 1, low: 2)), sequence: PayloadReader.numberMax)
        return ReportRow(
            identity: try #require(ClusterIdentity(name)), version: version,
            page: [UInt8](repeating: 7, count: page))
    }

    @Test("Rows share messages, the largest fits one, and all come back")
    func rows() throws {
        var rows = try (0..<100).map { try row("bot-\($0)", page: 30 + $0) }
        rows.append(try row(String(repeating: "x", count: 256), page: ReportPage.bytesMax))
        let messages = ReportMessage.packed(rows).map(\.encoded)
        #expect(messages.count < 20)
        #expect(messages.allSatisfy { $0.count <= Limits.messageBytesMax && MessageKind(of: $0) == .reports })
        let back = messages.flatMap { message -> [ReportRow] in
            guard case .reports(let rows)? = ReportMessage(decoding: message) else { return [] }
            return rows
        }
        #expect(back == rows)
        #expect(rows.allSatisfy { $0.encoded.count <= FollowMessage.rowBytesMax })
    }

    @Test("A history travels in parts that fit, and comes back to the bit")
    func histories() throws {
        let name = try #require(FleetName(String(repeating: "f", count: 256)))
        for count in [0, 1, 120] {
            let points = (0..<count).map(point)
            let parts = HistoryPart.parts(of: points, .fleet(name), step: 60_000)
            #expect(parts.count <= 12)
            let messages = parts.map { ReportMessage.part($0).encoded }
            #expect(messages.allSatisfy { $0.count <= Limits.messageBytesMax })
            let back = messages.flatMap { message -> [Trend.Point] in
                guard case .part(let part)? = ReportMessage(decoding: message) else { return [] }
                #expect(part.subject == .fleet(name) && part.step == 60_000 && part.count == parts.count)
                return part.points
            }
            #expect(back == points)
        }
    }

    @Test("Any bytes decode to a message or to nothing (INV-10)")
    func garbage() throws {
        var random = SeededGenerator(seed: 4)
        let identity = try #require(ClusterIdentity("bot"))
        let messages: [ReportMessage] = [
            .reports([try row("bot", page: 3)]), .history(of: .cluster(identity)), .history(of: .all),
            .part(HistoryPart(subject: .all, step: 5, index: 0, count: 1, points: [point(1), point(2)])),
        ]
        for message in messages {
            #expect(ReportMessage(decoding: message.encoded) == message)
            for _ in 0..<5_000 {
                var bytes = message.encoded
                bytes[random.below(bytes.count)] = UInt8(truncatingIfNeeded: random.next())
                guard let read = ReportMessage(decoding: bytes) else { continue }
                #expect(ReportMessage(decoding: read.encoded) == read)
            }
        }
    }
}
