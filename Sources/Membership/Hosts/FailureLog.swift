import GossipCore
import Sharding

/// The latest failures of each cluster, as the map has them.
///
/// They are not part of the registration, because its writer becomes the cluster's home. Each node has its own entry for a
/// cluster, so a late report from a former host overwrites nothing.
///
/// `key: node 16 | identity`, `payload: count varint | each ClusterFailure, oldest first`
package struct FailureLog: Sendable {
    static let space = Keyspace(rawValue: 4)
    /// Eight of the longest take 673 bytes, and fit into an entry.
    static let failuresMax = 8
    /// Failures must not take the map's room for registrations.
    private static let entriesMax = 4_096

    private var entries: [String: [NodeID: (stamp: Stamp, failures: [ClusterFailure])]] = [:]
    /// Rises with each change.
    package private(set) var revision = 0

    package init() {}

    init(_ restored: Restored) {
        for entry in restored.entries where entry.key.space == Self.space { take(entry) }
    }

    package var identities: [String] { entries.keys.sorted() }
    var stamps: [Stamp] { entries.values.flatMap { $0.values.map(\.stamp) } }

    /// Newest first.
    package subscript(identity: String) -> [ClusterFailure] {
        guard let lists = entries[identity] else { return [] }
        // If an answer was lost, `exec` may have told two nodes.
        var seen: Set<UInt64> = []
        return lists.values.flatMap(\.failures).sorted { ($0.at, $0.id, $0.node) > ($1.at, $1.id, $1.node) }
            .filter { seen.insert($0.id).inserted }
    }

    /// Writes the failures that are new to this node.
    func record(_ reports: [ProgramFailure], as own: NodeID, at wall: WallTime, into effects: inout Effects) {
        guard !reports.isEmpty else { return }
        let hasRoom = entries.values.reduce(0) { $0 + $1.count } < Self.entriesMax
        for (identity, reports) in Dictionary(grouping: reports, by: \.identity).sorted(by: {
            $0.key < $1.key
        })
        where ClusterIdentity(identity) != nil {
            let known = entries[identity]?[own]?.failures ?? []
            let news = reports.map { ClusterFailure($0, toldTo: own, at: wall) }.sorted { $0.at < $1.at }
                .suffix(Self.failuresMax).filter { new in !known.contains { $0.id == new.id } }
            guard !news.isEmpty, hasRoom || !known.isEmpty else { continue }
            var (key, payload) = (PayloadWriter(), PayloadWriter())
            key.node(own)
            key.fixed(Array(identity.utf8))
            payload.list(Array((known + news).suffix(Self.failuresMax))) { $1.write(to: &$0) }
            effects.append(
                .put(EntryKey(space: Self.space, bytes: key.bytes), payload: payload.bytes, token: nil))
        }
    }

    mutating func take(_ entry: Entry) {
        guard let (node, identity) = Self.subject(of: entry.key) else { return }
        var reader = PayloadReader(entry.payload)
        let failures = reader.list(max: Self.failuresMax) { ClusterFailure(from: &$0, node: node) }
        entries[identity, default: [:]][node] = (
            entry.stamp, node == entry.stamp.writer ? failures ?? [] : []
        )
        revision += 1
    }

    mutating func remove(_ key: EntryKey) {
        guard let (node, identity) = Self.subject(of: key) else { return }
        entries[identity]?[node] = nil
        if entries[identity]?.isEmpty == true { entries[identity] = nil }
        revision += 1
    }

    private static func subject(of key: EntryKey) -> (NodeID, String)? {
        var reader = PayloadReader(key.bytes)
        guard let node = reader.node(), let identity = String(validating: reader.tail(), as: UTF8.self) else {
            return nil
        }
        return (node, identity)
    }
}
