import GossipCore

/// All numbers in the map, by fleet, and the clusters that hold them.
///
/// A voter signed each of them. Voters never give one cluster two numbers in a fleet. If the map
/// has two, the lower one counts, and the other stays taken.
struct NumberBook: Sendable {
    private var pages: [FleetName: Page] = [:]

    private(set) var retired = RetiredNumbers()

    private struct Page {
        var holders: [ClusterNumber: ClusterIdentity] = [:]
        /// Ascending.
        var numbers: [ClusterIdentity: [ClusterNumber]] = [:]
        var highest: ClusterNumber?
        var completeUpTo: UInt32 = 0
    }

    /// In no order.
    var fleets: [FleetName] { Array(pages.keys) }

    /// In no order. O(n).
    var all: [(key: NumberKey, holder: ClusterIdentity)] {
        pages.flatMap { fleet, page in page.holders.map { (NumberKey(fleet: fleet, number: $0), $1) } }
    }

    /// Whether the map says who has this number, or that it is retired.
    func accounts(for key: NumberKey) -> Bool { holder(of: key) != nil || retired.contains(key) }

    /// The map accounts for every number up to this one.
    func completeUpTo(in fleet: FleetName) -> UInt32 { pages[fleet]?.completeUpTo ?? 0 }

    mutating func take(retired entry: Entry) {
        retired.take(entry)
        for (fleet, number) in retired.highest {
            let highest = ClusterNumber(max(number, highest(of: fleet)?.value ?? 0))
            pages[fleet, default: Page()].highest = highest
            advance(fleet)
        }
    }

    /// The map has removed a retired number.
    /// - Returns: its holder.
    mutating func remove(_ key: NumberKey) -> ClusterIdentity? {
        guard let holder = pages[key.fleet]?.holders.removeValue(forKey: key.number) else { return nil }
        let rest = pages[key.fleet]?.numbers[holder]?.filter { $0 != key.number } ?? []
        pages[key.fleet]?.numbers[holder] = rest.isEmpty ? nil : rest
        return holder
    }

    private mutating func advance(_ fleet: FleetName) {
        var number = completeUpTo(in: fleet)
        while accounts(for: NumberKey(fleet: fleet, number: ClusterNumber(number + 1))) { number += 1 }
        pages[fleet]?.completeUpTo = number
    }

    func number(of identity: ClusterIdentity, in fleet: FleetName) -> ClusterNumber? {
        pages[fleet]?.numbers[identity]?.first
    }

    func holder(of key: NumberKey) -> ClusterIdentity? { pages[key.fleet]?.holders[key.number] }

    /// The highest number of a fleet that is known here; nil without any.
    func highest(of fleet: FleetName) -> ClusterNumber? { pages[fleet]?.highest }

    /// Takes what the map says of a number.
    /// - Returns: the identities whose number in this fleet may be another now.
    mutating func take(_ key: NumberKey, holder: ClusterIdentity) -> [ClusterIdentity] {
        var page = pages.removeValue(forKey: key.fleet) ?? Page()
        defer {
            pages[key.fleet] = page
            advance(key.fleet)
        }
        let former = page.holders.updateValue(holder, forKey: key.number)
        if former == holder { return [] }
        if let former {
            page.numbers[former]?.removeAll { $0 == key.number }
            if page.numbers[former]?.isEmpty ?? false { page.numbers[former] = nil }
        }
        var numbers = page.numbers[holder] ?? []
        numbers.append(key.number)
        numbers.sort()
        page.numbers[holder] = numbers
        page.highest = max(page.highest ?? key.number, key.number)
        return [former, holder].compactMap(\.self)
    }
}
