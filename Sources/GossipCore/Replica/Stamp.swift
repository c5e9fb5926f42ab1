/// The version of an entry: the reading of a hybrid logical clock (Kulkarni et al. 2014), and the writer.
/// Stamps are ordered by ticks, then by writer.
@usableFromInline
package struct Stamp: Hashable, Comparable, Sendable {
    /// Wall-clock milliseconds since 1970 in the upper 48 bits, a count in the lower 16.
    @usableFromInline package var ticks: UInt64
    @usableFromInline package var writer: NodeID

    @inlinable
    package init(ticks: UInt64, writer: NodeID) {
        self.ticks = ticks
        self.writer = writer
    }

    @inlinable
    package static func < (left: Stamp, right: Stamp) -> Bool {
        left.ticks == right.ticks ? left.writer < right.writer : left.ticks < right.ticks
    }

    /// The wall-clock part. It is as wrong as the writer's clock was.
    package var wall: WallTime { WallTime(milliseconds: ticks >> 16) }
}
