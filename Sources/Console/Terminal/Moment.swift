package import FoundationEssentials

/// The time at a node. Ages of its data are measured against its own clock, since this host's may differ.
package struct Moment {
    private let now: Date?

    /// - Parameter generatedAt: the node's time in its answer, RFC 3339.
    package init(generatedAt: String) { now = Self.date(generatedAt) }

    /// For answers that do not say when they were made.
    package init(_ now: Date) { self.now = now }

    /// The time since then, or a dash if unknown.
    package func age(of time: String?) -> String { seconds(since: time).map(Figures.age) ?? "-" }

    package func seconds(since time: String?) -> Double? {
        time.flatMap(Self.date).flatMap { now?.timeIntervalSince($0) }
    }

    /// The time until then, or a dash if unknown.
    package func time(until time: String?) -> String {
        guard let now, let then = time.flatMap(Self.date) else { return "-" }
        return Figures.age(then.timeIntervalSince(now))
    }

    private static func date(_ text: String) -> Date? {
        let seconds = text.prefix { $0 != "." && $0 != "Z" && $0 != "+" } + "Z"
        return try? Date(String(seconds), strategy: .iso8601)
    }
}
