import Console
package import GossipRuntime
package import Membership

/// The numbers that an Argus control plane has given out, from its state file or its view.
package struct ArgusNumbers: Equatable {
    /// A number and the cluster that has it. It has none if that cluster was removed, or is in another fleet now.
    package struct Slot: Equatable {
        package var fleet: String
        package var number: Int
        package var identity: String?
        /// A running bot does not register again, so it would not send these two.
        package var version = ""
        package var scrapeTarget = ""
        /// The numbers right before it that no cluster has either. Only a slot without a cluster has them, so that a node
        /// that ignores them gives no cluster a wrong number.
        package var unused: UnusedNumbers?

        package var count: Int { 1 + (unused?.range.count ?? 0) }

        /// The identity to register: a placeholder if the number only has to stay taken.
        package var holder: String {
            identity ?? UnusedNumbers.placeholder(number, in: fleet)
        }

        package var conflict: Failure {
            .failed(
                """
                \(holder) cannot get number \(number) in \(fleet), because other clusters registered there before. \
                Numbers can be taken over only by a new mesh.
                """)
        }
    }

    /// With their `unused`, all numbers of a fleet from 1 on, one fleet after the other.
    package private(set) var slots: [Slot] = []
    /// Clusters that moved to a fleet where another one has their number.
    package private(set) var homeless: [String] = []

    /// How many numbers there are, used or not.
    package var count: Int { slots.reduce(0) { $0 + $1.count } }

    /// The most clusters that are taken over: as many as a mesh has.
    static let countMax = 5_000

    /// The file has the last snapshot of every cluster.
    private static let fileBytesMax = 1 << 30

    package init(path: String) throws(Failure) {
        let file: [UInt8]
        do { file = try TypedText.read(path, bytesMax: Self.fileBytesMax) } catch {
            throw .failed("Cannot read \(path): \(error).")
        }
        try self.init(file, path: path)
    }

    package init(_ file: [UInt8], path: String = "the file") throws(Failure) {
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
        let count = holders.values.reduce(0) { $0 + $1.count }
        guard count <= Self.countMax else {
            throw .failed(
                "\(path) has \(count) clusters, and only \(Self.countMax) can be taken over. Let the bots get new numbers."
            )
        }
        var room = UnusedNumbers.totalMax
        for (fleet, holders) in holders.sorted(by: { $0.key < $1.key }) {
            let last = max(counters[fleet] ?? 0, holders.keys.max() ?? 0)
            guard last - holders.count <= room else {
                throw .failed(
                    """
                    In \(path), the numbers of \(fleet.text) go up to \(last). An import can pass over \
                    \(UnusedNumbers.totalMax) unused numbers in all fleets together. Let the bots get new numbers.
                    """)
            }
            room -= last - holders.count
            var next = 1
            for cluster in holders.values.sorted(by: { $0.number < $1.number }) {
                slots += Self.gap(next..<cluster.number, in: fleet) + [cluster]
                next = cluster.number + 1
            }
            slots += Self.gap(next..<last + 1, in: fleet)
        }
    }

    private static func gap(_ numbers: Range<Int>, in fleet: FleetName) -> [Slot] {
        stride(from: numbers.lowerBound, to: numbers.upperBound, by: UnusedNumbers.countMax).map { first in
            let last = min(first + UnusedNumbers.countMax, numbers.upperBound) - 1
            return Slot(fleet: fleet.text, number: last, unused: UnusedNumbers(first: first, last: last - 1))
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
