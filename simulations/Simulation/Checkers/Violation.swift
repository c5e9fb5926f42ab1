/// A report that an invariant did not hold.
package struct Violation: Sendable, Hashable, CustomStringConvertible {
    /// For example `INV-5`.
    package var invariant: String
    /// True nanoseconds since the run began.
    package var time: UInt64
    package var text: String

    package var description: String { "\(invariant) at \(Trace.seconds(time)) s: \(text)" }
}
