/// Rates sets of voters by the regions whose loss they would not survive (docs/operating/regions.md).
package struct RegionSpread: Sendable {
    /// The region that should have the majority if one must.
    var main: String?

    /// The regions without which the voters have no majority, in order.
    /// - Parameters:
    ///   - regions: the region of each voter that votes.
    ///   - size: of the voter set.
    package static func critical(_ regions: [String], of size: Int) -> [String] {
        Set(regions).filter { region in regions.count { $0 != region } * 2 <= size }.sorted()
    }

    /// Zero if any region may fail. The main region weighs less than another.
    func exposure(_ regions: [String], of size: Int? = nil) -> Int {
        Self.critical(regions, of: size ?? regions.count).reduce(0) { $0 + ($1 == main ? 1 : 2) }
    }

    /// Whether a voter should move between these regions.
    /// - Parameter regions: the region of each voter.
    func isBetter(_ target: String, than source: String, among regions: [String]) -> Bool {
        var moved = regions
        if let place = moved.firstIndex(of: source) { moved[place] = target }
        // A move between regions that differ by one evens nothing out.
        return exposure(moved) < exposure(regions)
            || regions.count { $0 == source } >= regions.count { $0 == target } + 2
    }

    /// The places of three voters that would be less exposed than the whole set; nil if there are none.
    func saferThree(of regions: [String], size: Int) -> [Int]? {
        let choices = regions.indices.dropFirst().flatMap { second in
            regions.indices.dropFirst(second + 1).map { [0, second, $0] }
        }
        func rate(_ places: [Int]) -> Int { exposure(places.map { regions[$0] }) }
        return choices.filter { rate($0) < exposure(regions, of: size) }.min { rate($0) < rate($1) }
    }
}
