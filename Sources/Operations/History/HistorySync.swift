import Membership
import Sharding
package import GossipCore

/// Copies the logbooks of other nodes, and lets them copy this node's.
package struct HistorySync: Sendable {
    package typealias Message = (to: NodeID, bytes: [UInt8])

    private struct Source: Sendable {
        var retry = Retry(timeouts: timeout...timeout)
        /// When it last answered, or became a source.
        var heardAt: Instant
        /// Whether its last answer held all that this node lacked.
        var isExhausted = false
        /// The pages that have overtaken an earlier one, by where they begin.
        var early: [UInt64: [UInt8]] = [:]
    }

    /// Up to which position each node's logbook was copied.
    package private(set) var cursors: [NodeID: UInt64]
    private var sources: [NodeID: Source] = [:]
    private var sent = (second: UInt64(0), pages: 0)
    /// The last question of each reader that was answered with records.
    private var served: [NodeID: UInt64] = [:]

    static let period = Instant.Span.seconds(2)
    private static let timeout = Instant.Span.milliseconds(400)
    /// After this silence, readers no longer wait for a source.
    private static let patience = Instant.Span.seconds(3)
    private static let pagesPerAnswer = 32
    /// 300 KB a second. Beats share the node's quota for messages, which is 1 MiB or more.
    private static let pagesPerSecond = 512
    private static let cursorsMax = 64

    init(cursors: [NodeID: UInt64]) { self.cursors = cursors }

    /// Whether this node has all records of the sources that answer.
    /// - Parameter isKeeper: whether its own copy is enough if none does.
    func isComplete(isKeeper: Bool, at now: Instant) -> Bool {
        let answering = sources.values.filter { now - $0.heardAt < Self.patience }
        return answering.allSatisfy(\.isExhausted) && (isKeeper || !answering.isEmpty)
    }

    /// Asks those of `nodes` that are due, and stops copying from all others.
    /// - Parameter isRead: otherwise a new source is first asked after a period. After a cut the nodes return one by one, so
    ///   others stand in as keepers for a moment, and would copy each other's whole logbooks.
    mutating func follow(_ nodes: [NodeID], isRead: Bool, at now: Instant) -> [Message] {
        sources = Dictionary(nodes.map { ($0, sources[$0] ?? Source(heardAt: now)) }) { first, _ in first }
        if cursors.count > Self.cursorsMax { cursors = cursors.filter { sources[$0.key] != nil } }
        return nodes.compactMap { node in
            guard let source = sources[node],
                isRead || source.retry.attempts > 0 || now - source.heardAt >= Self.period
            else { return nil }
            let isBusy = !source.isExhausted && now - source.heardAt < Self.patience
            sources[node]?.retry.wait = isBusy ? Self.timeout : Self.period
            let due = sources[node]?.retry.askIfDue([node], at: now)
            return due.map(question)
        }
    }

    mutating func receive(
        _ bytes: [UInt8], from sender: NodeID, _ book: inout Logbook, time: WallTime, at now: Instant
    ) -> [Message] {
        switch HistoryMessage(encoded: bytes) {
        case .ask(let after, let readsPacks):
            // A question that comes again may have a path that drops large datagrams.
            let weight = readsPacks && served[sender] != after ? 2 : 1
            if served[sender] == nil, served.count >= Self.cursorsMax { served = [:] }
            if after < book.newest { served[sender] = after }
            return answer(after, book, isPacked: readsPacks, weight: weight, at: now).map {
                (sender, $0.encoded)
            }
        case .page(let after, let until, let rest, let records, _):
            // After a lost page, the next request starts at the gap.
            guard let waiting = sources[sender]?.early.count else { return [] }
            guard after == cursors[sender] ?? 0 else {
                if after > cursors[sender] ?? 0, waiting < Self.pagesPerAnswer {
                    sources[sender]?.early[after] = bytes
                }
                return []
            }
            for record in records.compactMap(HistoryRecord.init) { book.merge(record, at: time) }
            cursors[sender] = until
            sources[sender]?.heardAt = now
            sources[sender]?.isExhausted = rest == .nothing
            if rest != .furtherPages { sources[sender]?.early = [:] }
            if let next = sources[sender]?.early.removeValue(forKey: until) {
                return receive(next, from: sender, &book, time: time, at: now)
            }
            guard rest == .onRequest, let source = sources[sender]?.retry.ask([sender], at: now) else {
                return []
            }
            return [question(to: source)]
        case nil: return []
        }
    }

    private func question(to node: NodeID) -> Message {
        (node, HistoryMessage.ask(after: cursors[node] ?? 0, readsPacks: true).encoded)
    }

    /// - Parameter weight: how many small pages each page replaces.
    private mutating func answer(
        _ cursor: UInt64, _ book: Logbook, isPacked: Bool, weight: Int, at now: Instant
    )
        -> [HistoryMessage]
    {
        let second = now.nanoseconds / 1_000_000_000
        if sent.second != second { sent = (second, 0) }
        // The reader knew a former logbook of this node.
        guard cursor <= book.newest else { return [.page(after: cursor, until: 0, .onRequest, [])] }
        // A first page always leaves, so that one large copy does not starve the others.
        let pagesMax = max(1, min(Self.pagesPerAnswer, Self.pagesPerSecond - sent.pages) / weight)
        var pages: [HistoryMessage] = []
        var (after, until, records, size) = (cursor, cursor, [[UInt8]](), 0)
        var pack = Pack()
        defer { sent.pages += pages.count * weight }
        for entry in book.entries(after: cursor) {
            let bytes = entry.record.encoded
            let fits =
                isPacked
                ? pack.add(bytes, bytesMax: HistoryMessage.pageBytes * weight)
                : size + bytes.count + 2 <= HistoryMessage.pageBytes
            if !fits {
                let isLast = pages.count + 1 == pagesMax
                // Over the quota, the reader is left to its retry.
                let isInvited = isLast && pagesMax == Self.pagesPerAnswer / weight
                pages.append(
                    .page(
                        after: after, until: until, isInvited ? .onRequest : .furtherPages, records,
                        isPacked: isPacked))
                if isLast { return pages }
                (after, records, size, pack) = (until, [], 0, Pack())
                pack.add(bytes)
            }
            records.append(bytes)
            (until, size) = (entry.position, size + bytes.count + 2)
        }
        pages.append(.page(after: after, until: until, .nothing, records, isPacked: isPacked))
        return pages
    }
}
