import GossipCore

/// What a node with `--prometheus-url` says about it in its notice. The texts contain no secret.
package struct PrometheusStatus: Hashable, Sendable {
    /// Longer texts are cut. Release 0.4.0 reads no longer ones.
    package static let textBytesMax = 100

    /// Why it gives no values; empty if it does.
    package var failure = ""
    /// Some values of the label `cluster` that match no identity.
    package var unmatched = ""
    /// Whether a running cluster has no values there meanwhile, so that one of these labels is probably meant for it.
    package var isMismatch = false
    /// Whether the failure is that several bots have the same label. The other clusters then still get their values.
    package var isAmbiguous = false

    package init() {}

    /// Whether the node gets no values at all.
    package var isFailing: Bool { !failure.isEmpty && !isAmbiguous }

    /// `failure, unmatched: varint length, UTF-8 | flags: 1 mismatch, 2 ambiguous`
    func write(to writer: inout PayloadWriter) {
        for text in [failure, unmatched] { writer.text(text, max: Self.textBytesMax) }
        writer.byte((isMismatch ? 1 : 0) | (isAmbiguous ? 2 : 0))
    }

    init?(from reader: inout PayloadReader) {
        guard let failure = reader.text(max: Self.textBytesMax),
            let unmatched = reader.text(max: Self.textBytesMax), let flags = reader.byte()
        else { return nil }
        (self.failure, self.unmatched, isMismatch) = (failure, unmatched, flags & 1 != 0)
        isAmbiguous = flags & 2 != 0
    }
}
