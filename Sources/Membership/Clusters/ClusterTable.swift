/// All clusters that the map knows, by identity. An index stays valid: a removed cluster
/// keeps its place as a forgotten one, until a new cluster takes it.
struct ClusterTable: Sendable {
    private var records: [ClusterRecord] = []
    private var indices: [ClusterIdentity: Int] = [:]

    private var vacant: [Int] = []
    /// Rises whenever an index gets another cluster.
    private(set) var additions = 0

    var count: Int { indices.count }
    var all: Range<Int> { records.indices }

    subscript(index: Int) -> ClusterRecord {
        _read { yield records[index] }
        _modify { yield &records[index] }
    }

    func index(of identity: ClusterIdentity) -> Int? { indices[identity] }

    /// - Parameter identity: of a forgotten cluster.
    mutating func remove(_ identity: ClusterIdentity) {
        if let index = indices.removeValue(forKey: identity) { vacant.append(index) }
    }

    /// - Parameter record: of an identity that is not in the table.
    mutating func add(_ record: ClusterRecord) -> Int {
        let index = vacant.popLast() ?? records.count
        if index == records.count { records.append(record) } else { records[index] = record }
        additions += 1
        indices[record.identity] = index
        return index
    }
}
