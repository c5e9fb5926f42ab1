/// A cluster's number in its fleet: from 1, in order, never reused (INV-1, INV-2).
package struct ClusterNumber: Hashable, Comparable, Sendable {
    package var value: UInt32

    package init(_ value: UInt32) { self.value = value }

    package static func < (left: ClusterNumber, right: ClusterNumber) -> Bool { left.value < right.value }
}
