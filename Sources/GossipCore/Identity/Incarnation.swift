/// The version of a member's record. Only the member itself raises it (SWIM, section 4.2). It survives
/// restarts, and no observer ever sees it fall (INV-5).
@usableFromInline
package struct Incarnation: Hashable, Comparable, Sendable {
    @usableFromInline package var number: UInt64

    @inlinable
    package init(_ number: UInt64) { self.number = number }

    @inlinable
    package static func < (left: Incarnation, right: Incarnation) -> Bool { left.number < right.number }

    /// The incarnation that follows. It saturates, because a forged maximum must not crash the program.
    @inlinable
    package var next: Incarnation { Incarnation(number == .max ? .max : number + 1) }
}
