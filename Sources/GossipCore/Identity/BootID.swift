/// The random id of one run of a node, 16 bytes. It is the first part of every nonce, and names the sender's
/// run in the replay window (docs/internals/protocol.md, Datagram). The first half never changes during a run, the second half does.
@usableFromInline
package struct BootID: Hashable, Sendable {
    @usableFromInline package var high: UInt64
    @usableFromInline package var low: UInt64

    @inlinable
    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }
}
