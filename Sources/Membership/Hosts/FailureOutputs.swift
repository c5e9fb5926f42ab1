import GossipCore
import Sharding

/// The last lines of each cluster's latest failure. They may hold users' data, so they stay in the memory of the node that
/// `exec` told. Another node fetches them for one request of an operator, and keeps no copy.
///
/// ```
/// 184 ask    failure 8
/// 185 piece  failure 8 | index 1 | count 1, zero if the node has none | bytes: varint length, bytes
/// ```
struct FailureOutputs: Sendable {
    private struct Question: Sendable {
        var failure: ClusterFailure
        var requests: [RequestID]
        var dueAt: Instant
        var asks = 0
        /// By index. They are kept from one ask to the next, so that losses do not add up.
        var pieces: [UInt8: [UInt8]] = [:]
    }

    /// 1 MiB.
    static let countMax = 256
    private static let (ask, piece): (UInt8, UInt8) = (184, 185)
    private static let pieceBytesMax = Limits.messageBytesMax - 20
    private static let piecesMax = ProgramFailure.outputBytesMax / pieceBytesMax + 1
    private static let patience = Instant.Span.milliseconds(400)
    private static let asksMax = 8
    /// 128 KiB, which leaves a node's rate for messages to beats and reports.
    private static let answersPerSecond = 32

    private let own: NodeID
    /// Oldest first.
    private var kept: [(identity: String, id: UInt64, at: Int64, bytes: [UInt8])] = []
    private var questions: [Question] = []
    private var answers = (count: 0, since: Instant.zero)

    init(own: NodeID) { self.own = own }

    static func owns(_ message: [UInt8]) -> Bool { message.first == ask || message.first == piece }

    var nextDeadline: Instant? { questions.lazy.map(\.dueAt).min() }

    mutating func keep(_ report: ProgramFailure, at moment: Moment) {
        let id = ClusterFailure(report, toldTo: own, at: moment.wall).id
        // Monotonic milliseconds. A failure can be older than this run of the node.
        let time = Int64(moment.now.nanoseconds / 1_000_000) - Int64(clamping: report.ageMilliseconds)
        guard !kept.contains(where: { $0.identity == report.identity && $0.at > time }) else { return }
        kept.removeAll { $0.identity == report.identity }
        kept.append(
            (report.identity, id, time, Array(report.output.utf8.suffix(ProgramFailure.outputBytesMax))))
        if kept.count > Self.countMax { kept.removeFirst() }
    }

    mutating func fetch(
        _ failure: ClusterFailure, for request: RequestID, at now: Instant, into effects: inout Effects
    ) {
        if failure.node == own {
            effects.append(.answer(request, .output(Self.answer(bytes(of: failure.id)))))
        } else if let open = questions.firstIndex(where: { $0.failure == failure }) {
            questions[open].requests.append(request)
        } else {
            questions.append(Question(failure: failure, requests: [request], dueAt: now))
        }
    }

    mutating func wake(at now: Instant, into effects: inout Effects) {
        for index in questions.indices.reversed() where questions[index].dueAt <= now {
            guard questions[index].asks < Self.asksMax else {
                close(index, with: .noAnswer, into: &effects)
                continue
            }
            questions[index].asks += 1
            questions[index].dueAt = now + Self.patience
            var writer = PayloadWriter(kind: Self.ask)
            writer.word64(questions[index].failure.id)
            effects.append(.send(to: questions[index].failure.node, writer.bytes))
        }
    }

    mutating func receive(_ message: [UInt8], from node: NodeID, at now: Instant, into effects: inout Effects)
    {
        var reader = PayloadReader(message)
        guard let kind = reader.byte(), let id = reader.word64() else { return }
        if kind == Self.ask { return send(id, to: node, at: now, into: &effects) }
        guard kind == Self.piece, let index = reader.byte(), let count = reader.byte(), index < max(count, 1),
            count <= Self.piecesMax, let bytes = reader.bytes(max: Self.pieceBytesMax),
            let open = questions.firstIndex(where: { $0.failure.id == id && $0.failure.node == node })
        else { return }
        questions[open].pieces[index] = bytes
        let pieces = (0..<count).compactMap { questions[open].pieces[$0] }
        guard pieces.count == count else { return }
        close(open, with: Self.answer(count == 0 ? nil : Array(pieces.joined())), into: &effects)
    }

    private mutating func send(_ id: UInt64, to node: NodeID, at now: Instant, into effects: inout Effects) {
        if now - answers.since >= .seconds(1) { answers = (0, now) }
        guard answers.count < Self.answersPerSecond else { return }
        answers.count += 1
        let bytes = bytes(of: id)
        let count = bytes.map { $0.count / Self.pieceBytesMax + 1 } ?? 0
        for index in 0..<max(count, 1) {
            var writer = PayloadWriter(kind: Self.piece)
            writer.word64(id)
            writer.fixed([UInt8(index), UInt8(count)])
            writer.bytes(
                Array((bytes ?? []).dropFirst(index * Self.pieceBytesMax).prefix(Self.pieceBytesMax)))
            effects.append(.send(to: node, writer.bytes))
        }
    }

    private mutating func close(_ index: Int, with answer: Answer.Output, into effects: inout Effects) {
        for request in questions.remove(at: index).requests {
            effects.append(.answer(request, .output(answer)))
        }
    }

    private func bytes(of id: UInt64) -> [UInt8]? { kept.first { $0.id == id }?.bytes }

    private static func answer(_ bytes: [UInt8]?) -> Answer.Output {
        bytes.map { .lines(String(decoding: $0, as: UTF8.self)) } ?? .notKept
    }
}
