import GossipRuntime
import Membership

/// The numbers that an Argus control plane has given out, from its state file or its view.
struct ArgusNumbers: Equatable {
    /// A number and the cluster that has it. It has none if that cluster was removed, or is in another fleet now.
    struct Slot: Equatable {
        var fleet: String
        var number: Int
        var identity: String?
        /// A running bot does not register again, so it would not send these two.
        var version = ""
        var scrapeTarget = ""

        /// The identity to register: a placeholder if the number only has to stay taken.
        var holder: String {
            identity ?? "unused \(String(decoding: fleet.utf8.prefix(232), as: UTF8.self)) #\(number)"
        }

        var conflict: Failure {
            .failed(
                """
                \(holder) cannot get number \(number) in \(fleet), because other clusters registered there before. \
                Numbers can be taken over only by a new mesh.
                """)
        }
    }

    /// All numbers of a fleet from 1 on, one fleet after the other.
    private(set) var slots: [Slot] = []
    /// Clusters that moved to a fleet where another one has their number.
    private(set) var homeless: [String] = []

    /// The most numbers that are taken over: as many as a mesh has clusters.
    static let countMax = 5_000

    /// The file has the last snapshot of every cluster.
    private static let fileBytesMax = 1 << 30

    init(path: String) throws(Failure) {
        let file: [UInt8]
        do { file = try TypedText.read(path, bytesMax: Self.fileBytesMax) } catch {
            throw .failed("Cannot read \(path): \(error).")
        }
        try self.init(file, path: path)
    }

    init(_ file: [UInt8], path: String = "the file") throws(Failure) {
        let (counters, clusters): ([FleetName: Int], [(FleetName, Slot)])
        do { (counters, clusters) = try Self.read(TypedJSON.parse(file, skipping: ["last_snapshot"])) } catch
        {
            throw .failed("Cannot read \(path): \(error).")
        }
        var holders: [FleetName: [Int: Slot]] = counters.mapValues { _ in [:] }
        for (fleet, cluster) in clusters.sorted(by: { $0.1.holder < $1.1.holder }) where cluster.number > 0 {
            if holders[fleet]?[cluster.number] == nil {
                holders[fleet, default: [:]][cluster.number] = cluster
            } else {
                homeless.append(cluster.holder)
            }
        }
        for (fleet, holders) in holders.sorted(by: { $0.key < $1.key }) {
            let last = max(counters[fleet] ?? 0, holders.keys.max() ?? 0)
            guard last <= Self.countMax - slots.count else {
                throw .failed(
                    "\(path) has over \(Self.countMax) numbers. That many cannot be taken over: let the bots get new ones."
                )
            }
            slots += (0..<last).map { holders[$0 + 1] ?? Slot(fleet: fleet.text, number: $0 + 1) }
        }
    }

    private static func read(_ file: TypedJSON) throws(TypedText.Defect) -> (
        [FleetName: Int], [(FleetName, Slot)]
    ) {
        guard let counts = file["counters"]?.members, let entries = file["entries"]?.items else {
            guard let fleets = file["fleets"]?.items?.map({ $0["clusters"]?.items }),
                fleets.allSatisfy({ $0 != nil })
            else {
                throw .init(
                    cause: "it is neither the state file of an Argus control plane nor its /api/fleet/view")
            }
            return ([:], try fleets.flatMap { $0 ?? [] }.map(cluster))
        }
        var counters: [FleetName: Int] = [:]
        for (name, value) in counts {
            guard let fleet = FleetName(name), let count = value.integer else {
                throw .init(
                    line: value.line, cause: "a counter needs a fleet of 1 to 256 bytes and a whole number")
            }
            counters[fleet] = max(count, counters[fleet] ?? 0)
        }
        return (counters, try entries.map(cluster))
    }

    private static func cluster(_ entry: TypedJSON) throws(TypedText.Defect) -> (FleetName, Slot) {
        guard let identity = entry["identity"]?.text.flatMap({ ClusterIdentity($0) }),
            let fleet = entry["fleet"]?.text.flatMap({ FleetName($0) }), let number = entry["number"]?.integer
        else {
            throw .init(
                line: entry.line,
                cause: "a cluster needs an identity and a fleet of 1 to 256 bytes, and a whole number")
        }
        var slot = Slot(fleet: fleet.text, number: number, identity: identity.text)
        // The limits of a `Registration`.
        if let version = entry["version"]?.text, version.utf8.count <= 64 { slot.version = version }
        if let target = entry["scrape_target"]?.text, target.utf8.count <= 259 { slot.scrapeTarget = target }
        return (fleet, slot)
    }
}
