/// The version of the voter set. It rises by one with each change of the set.
package struct Epoch: Hashable, Comparable, Sendable {
    package var number: UInt64

    package init(_ number: UInt64) { self.number = number }

    package static func < (left: Epoch, right: Epoch) -> Bool { left.number < right.number }

    /// The epoch that follows. It saturates, and nothing can be decided in the last one.
    package var next: Epoch { Epoch(number == .max ? .max : number + 1) }
}
