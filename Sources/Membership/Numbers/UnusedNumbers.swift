import GossipCore

/// Numbers that an import has to pass over. The voters give out numbers in order, so each goes to a placeholder. These
/// have no registration: they are no clusters, and their numbers expire like those of forgotten ones (docs/reference/limits.md).
package struct UnusedNumbers: Hashable, Sendable {
    /// In one request.
    package static let countMax = 1_000
    /// With the 30,000 registrations that a mesh may have, and their numbers, the map is then 84 % full.
    package static let totalMax = 50_000

    package let range: ClosedRange<Int>

    package init?(first: Int, last: Int) {
        guard 1 <= first, first <= last, last - first < Self.countMax, last <= Int(UInt32.max) else {
            return nil
        }
        range = first...last
    }

    /// Reads `FIRST-LAST`.
    package init?(_ text: String) {
        let ends = text.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) }
        guard ends.count == 2, let first = ends[0], let last = ends[1] else { return nil }
        self.init(first: first, last: last)
    }

    package var text: String { "\(range.lowerBound)-\(range.upperBound)" }

    package static func placeholder(_ number: Int, in fleet: String) -> String {
        "\(prefix)\(String(decoding: fleet.utf8.prefix(232), as: UTF8.self)) #\(number)"
    }

    private static let prefix = "unused "

    enum Progress {
        case done
        /// Another cluster has one of them.
        case conflict
        case needs([NumberRequest])
    }

    func progress(in fleet: FleetName, _ book: NumberBook) -> Progress {
        let complete = Int(book.completeUpTo(in: fleet))
        guard complete < range.upperBound else { return .done }
        // The numbers before them must be in the map first.
        guard complete + 1 >= range.lowerBound else { return .needs([]) }
        if range.contains(complete),
            let holder = book.holder(of: NumberKey(fleet: fleet, number: ClusterNumber(UInt32(complete)))),
            !holder.utf8.starts(with: Self.prefix.utf8)
        {
            return .conflict
        }
        return .needs(
            range.compactMap { ClusterIdentity(Self.placeholder($0, in: fleet.text)) }
                .filter { book.number(of: $0, in: fleet) == nil }.map {
                    NumberRequest(fleet: fleet, identity: $0)
                })
    }
}
