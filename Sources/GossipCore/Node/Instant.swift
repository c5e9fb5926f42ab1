/// A reading of the driver's monotonic clock, in nanoseconds since an origin that the driver chose. The clock
/// must also run while the host is suspended. The core never reads a clock itself.
@usableFromInline
package struct Instant: Hashable, Comparable, Sendable {
    @usableFromInline package var nanoseconds: UInt64

    @inlinable
    package init(nanoseconds: UInt64) { self.nanoseconds = nanoseconds }

    @usableFromInline package static let zero = Instant(nanoseconds: 0)

    @inlinable
    package static func < (left: Instant, right: Instant) -> Bool { left.nanoseconds < right.nanoseconds }

    /// Saturates at both ends of the clock instead of trapping.
    @inlinable
    package static func + (instant: Instant, span: Span) -> Instant {
        let (sum, overflow) = instant.nanoseconds.addingReportingOverflow(
            UInt64(bitPattern: span.nanoseconds))
        if span.nanoseconds >= 0 { return Instant(nanoseconds: overflow ? .max : sum) }
        return Instant(nanoseconds: overflow ? sum : 0)
    }

    @inlinable
    package static func - (later: Instant, earlier: Instant) -> Span {
        Span(nanoseconds: Int64(truncatingIfNeeded: later.nanoseconds &- earlier.nanoseconds))
    }

    /// The earlier of two deadlines; nil means never.
    @inlinable
    package static func earlier(_ one: Instant?, _ other: Instant?) -> Instant? {
        guard let one, let other else { return one ?? other }
        return min(one, other)
    }

    /// A length of time in nanoseconds. It takes a machine word, because timers are on the hot path, and
    /// `Swift.Duration` takes two.
    @usableFromInline
    package struct Span: Hashable, Comparable, Sendable {
        @usableFromInline package var nanoseconds: Int64

        @inlinable
        package init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

        @usableFromInline package static let zero = Span(nanoseconds: 0)

        @inlinable package static func milliseconds(_ count: Int) -> Span { Span(count, of: 1_000_000) }
        @inlinable package static func seconds(_ count: Int) -> Span { Span(count, of: 1_000_000_000) }

        /// A number that does not fit saturates, because it may come from another host.
        @inlinable
        init(_ count: Int, of nanosecondsEach: Int64) {
            let (product, isOver) = Int64(count).multipliedReportingOverflow(by: nanosecondsEach)
            nanoseconds = isOver ? (count < 0 ? .min : .max) : product
        }
        /// - Parameter count: seconds. A number that does not fit saturates, and NaN gives zero.
        package static func seconds(_ count: Double) -> Span {
            let nanoseconds = count * 1e9
            if nanoseconds.isNaN { return .zero }
            if nanoseconds >= 9.2e18 { return Span(nanoseconds: .max) }
            if nanoseconds <= -9.2e18 { return Span(nanoseconds: .min) }
            return Span(nanoseconds: Int64(nanoseconds))
        }
        package var seconds: Double { Double(nanoseconds) / 1e9 }

        @inlinable package static func < (left: Span, right: Span) -> Bool {
            left.nanoseconds < right.nanoseconds
        }
        @inlinable package static func + (left: Span, right: Span) -> Span {
            Span(nanoseconds: left.nanoseconds &+ right.nanoseconds)
        }
        @inlinable package static func - (left: Span, right: Span) -> Span {
            Span(nanoseconds: left.nanoseconds &- right.nanoseconds)
        }
        @inlinable package static func * (span: Span, factor: Int) -> Span {
            Span(nanoseconds: span.nanoseconds &* Int64(factor))
        }
        @inlinable package static func / (span: Span, divisor: Int) -> Span {
            Span(nanoseconds: span.nanoseconds / Int64(divisor))
        }
    }
}
