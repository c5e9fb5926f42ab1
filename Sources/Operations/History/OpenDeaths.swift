import GossipCore
import Membership

/// Ends the deaths in the book whose end no keeper saw. A keeper that hears nothing records all other nodes as dead, and may
/// be no keeper any more when it hears them again.
struct OpenDeaths: Sendable {
    /// The ids of the records, by the name of their node.
    private var open: [String: [UInt64]] = [:]
    private var position: UInt64?

    /// How many refutations may lie between a death and the look that ends it.
    private static let incarnationsMax: UInt64 = 64

    /// - Returns: the returns that the book lacks: their nodes have refuted the death in the same run.
    mutating func returns(in picture: FleetPicture, after book: Logbook, at time: WallTime) -> [HistoryRecord]
    {
        for entry in book.entries(after: position ?? book.newest)
        where entry.record.kind == .node && entry.record.what == HistoryChange.dead.rawValue {
            open[entry.record.node, default: []].append(entry.record.id)
        }
        position = book.newest
        guard !open.isEmpty else { return [] }
        var returns: [HistoryRecord] = []
        for node in picture.members.lazy.map(\.record) where node.state == .alive {
            guard var deaths = open[node.name] else { continue }
            let number = UInt64(node.incarnation.number)
            for former in number - min(number, Self.incarnationsMax)..<number {
                let death = MeshRecorder.event(.dead, of: node, at: time, "\(former)")
                guard deaths.contains(death.id) else { continue }
                deaths.removeAll { $0 == death.id }
                returns.append(MeshRecorder.event(.back, of: node, at: time, "\(former)"))
            }
            // The record can arrive before the accusation. Later than this, it is of a former run.
            deaths.removeAll { book[$0].map { time.age(of: $0.start) > 60_000 } ?? true }
            open[node.name] = deaths.isEmpty ? nil : deaths
        }
        return returns.filter { book[$0.id] == nil }
    }
}
