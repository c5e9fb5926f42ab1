import GossipCore

/// Where the hosts of a world are. Round trips between the three regions take 90, 180 and 280 ms.
struct Geography {
    static let regions = ["asia", "europe", "america"]
    /// One way, by the sum of the places of two regions.
    private static let milliseconds: [Int: UInt64] = [1: 140, 2: 90, 3: 45]

    /// The place in `regions` of each host's region.
    let sites: [Int]
    /// `--main-region`.
    let main: String?

    init(sites: [Int], main: String?) { (self.sites, self.main) = (sites, main) }

    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed &* 3)
        let layouts = [
            [1, 1, 1], [2, 1, 1], [3, 1, 1], [2, 2, 1], [2, 2, 1], [3, 3, 1], [2, 2, 2], [3, 3, 3],
            [2, 1, 0], [3, 2, 0],
            [3, 3, 0],
        ]
        let counts = layouts[random.below(layouts.count)].shuffled(using: &random)
        sites = counts.indices.flatMap { repeatElement($0, count: counts[$0]) }.shuffled(using: &random)
        let large = counts.indices.filter { counts[$0] >= 2 }
        main = counts.contains(0) ? large.randomElement(using: &random).map { Self.regions[$0] } : nil
    }

    var names: [String] { Set(sites).sorted().map { Self.regions[$0] } }

    func hosts(in region: String) -> [Int] { sites.indices.filter { Self.regions[sites[$0]] == region } }

    /// Call it before the hosts start.
    func place(_ hosts: inout [Host]) {
        for (host, site) in sites.enumerated() {
            hosts[host].region = Self.regions[site]
            for other in Self.regions.indices where other != site {
                hosts[host].distances[Self.regions[other]] =
                    Self.milliseconds[site + other, default: 0] * 1_000_000
            }
        }
    }
}
