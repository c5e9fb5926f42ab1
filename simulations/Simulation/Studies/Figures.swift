/// A set of measured values, for tables.
package struct Figures: Sendable {
    private var values: [Double] = []

    package init() {}

    package mutating func add(_ value: Double) { values.append(value) }

    package var count: Int { values.count }
    package var median: Double { quantile(0.5) }
    package var worst: Double { values.max() ?? .nan }

    /// The smallest value that is at least as large as this share of all values.
    package func quantile(_ share: Double) -> Double {
        guard !values.isEmpty else { return .nan }
        let sorted = values.sorted()
        return sorted[min(sorted.count - 1, Int(share * Double(sorted.count)))]
    }

    /// The value with two decimals, or a dash if nothing was measured.
    package static func text(_ value: Double) -> String {
        guard value.isFinite else { return "-" }
        let hundredths = Int((value * 100).rounded())
        let fraction = hundredths % 100
        return "\(hundredths / 100)." + (fraction < 10 ? "0" : "") + "\(fraction)"
    }
}
