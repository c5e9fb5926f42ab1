import FoundationEssentials

/// The numbers that an Argus control plane has given out, from its state file or its view.
struct ArgusNumbers: Equatable {
    /// A number and the cluster that has it. It has none if that cluster was removed, or is in another fleet now.
    struct Slot: Equatable {
        var fleet: String
        var number: Int
        var identity: String?
    }

    /// All numbers of a fleet from 1 on, one fleet after the other.
    private(set) var slots: [Slot] = []
    /// Clusters that moved to a fleet where another one has their number.
    private(set) var homeless: [String] = []

    /// The most numbers that are taken over: as many as a mesh has clusters.
    static let countMax = 5_000

    private struct Cluster: Decodable {
        var identity: String
        var fleet: String
        var number: Int
    }

    private struct StateFile: Decodable {
        var counters: [String: Int]
        var entries: [Cluster]
    }

    private struct View: Decodable {
        struct Fleet: Decodable { var clusters: [Cluster] }
        var fleets: [Fleet]
    }

    init(_ file: [UInt8]) throws(Failure) {
        let decoder = JSONDecoder()
        let counters: [String: Int]
        let clusters: [Cluster]
        if let state = try? decoder.decode(StateFile.self, from: Data(file)) {
            (counters, clusters) = (state.counters, state.entries)
        } else if let view = try? decoder.decode(View.self, from: Data(file)) {
            (counters, clusters) = ([:], view.fleets.flatMap(\.clusters))
        } else {
            throw .failed("This is neither the state file of an Argus control plane nor its /api/fleet/view.")
        }
        var holders: [String: [Int: String]] = [:]
        for fleet in counters.keys { holders[fleet] = [:] }
        for cluster in clusters.sorted(by: { $0.identity < $1.identity }) where cluster.number > 0 {
            if holders[cluster.fleet]?[cluster.number] == nil {
                holders[cluster.fleet, default: [:]][cluster.number] = cluster.identity
            } else {
                homeless.append(cluster.identity)
            }
        }
        for (fleet, holders) in holders.sorted(by: { $0.key < $1.key }) {
            let last = max(counters[fleet] ?? 0, holders.keys.max() ?? 0)
            guard last <= Self.countMax - slots.count else {
                throw .failed(
                    "Argus has given out over \(Self.countMax) numbers. That many cannot be taken over: let the bots get new ones."
                )
            }
            slots += (0..<last).map { Slot(fleet: fleet, number: $0 + 1, identity: holders[$0 + 1]) }
        }
    }
}
