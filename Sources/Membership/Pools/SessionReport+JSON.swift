import GossipCore
package import Sharding

/// Between nodes, `extra` is JSON of up to `extraBytesMax`, or `0` if it was dropped, or `1 | digest 8` if it stays at its
/// bot's node (`LargeExtras`). The last two are no JSON, so earlier releases pass them on and show nothing.
extension SessionReport {
    /// The most that a bot may send.
    package static let largeExtraBytesMax = 16 << 10

    /// `extra` as one JSON value, to be written into a document as it is. It is nil where there is none, and
    /// where another member sent what is no JSON: then it must not spoil the document.
    package var extraJSON: [UInt8]? {
        extra.count <= Self.largeExtraBytesMax
            ? JSONText.compacted(extra, bytesMax: Self.largeExtraBytesMax) : nil
    }

    package var isExtraDropped: Bool { extra == [0] }

    var extraDigest: UInt64? {
        guard extra.first == 1 else { return nil }
        var reader = PayloadReader(Array(extra.dropFirst()))
        return reader.word64()
    }

    mutating func dropExtra() { extra = [0] }

    mutating func replaceExtra(byDigest digest: UInt64) {
        var writer = PayloadWriter(kind: 1)
        writer.word64(digest)
        extra = writer.bytes
    }
}
