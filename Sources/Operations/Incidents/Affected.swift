import Membership

/// Some shards as the subject of a sentence: `asia #2 and #4`, or `Shard 3 of asia #2` where a shard differs from its cluster.
struct Affected {
    let name: Phrase
    private let isOne: Bool
    /// Those that it names whole.
    let clusters: [FleetPicture.Cluster]

    init(_ shards: [Int], of pool: ShardPool, among all: [FleetPicture.Cluster], byIdentity: Bool = false) {
        func names(_ some: [FleetPicture.Cluster]) -> Phrase {
            byIdentity ? .list(some.map { "\($0.identity)" }, shown: 6) : Self.numbers(some)
        }
        let wanted = Set(shards)
        clusters = all.filter { wanted.isSuperset(of: $0.shardIDs) }
        let rest = wanted.subtracting(clusters.flatMap(\.shardIDs))
        let owners = all.filter { !rest.isDisjoint(with: $0.shardIDs) }
        let ofOwners: Phrase = owners.isEmpty ? "" : " of \(names(owners))"
        name =
            if clusters.isEmpty { Evidence.shards(shards, of: pool) + ofOwners } else if rest.isEmpty {
                names(clusters)
            } else { "\(names(clusters)), and \(pool.name(of: rest.sorted()))\(ofOwners)" }
        isOne = clusters.count + rest.count == 1
    }

    var are: String { verb("is", "are") }
    func verb(_ one: String, _ many: String) -> String { isOne ? one : many }

    private static func numbers(_ clusters: [FleetPicture.Cluster]) -> Phrase {
        guard clusters.count <= 6 else { return "\(clusters.count) clusters" }
        return .list(
            clusters.enumerated().map { index, cluster in
                guard index > 0, clusters[index - 1].fleet == cluster.fleet, let number = cluster.number
                else { return "\(cluster: cluster)" }
                return "\(cluster: cluster, as: "#\(number.value)")"
            }, shown: 6)
    }
}

extension Evidence {
    func affected(_ shards: [Int], of pool: ShardPool) -> Affected {
        Affected(shards, of: pool, among: clusters(of: pool))
    }
}
