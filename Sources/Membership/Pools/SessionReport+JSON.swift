package import Sharding

extension SessionReport {
    /// `extra` as one JSON value, to be written into a document as it is. It is nil where there is none, and
    /// where another member sent what is no JSON: then it must not spoil the document.
    package var extraJSON: [UInt8]? {
        extra.count <= Self.extraBytesMax ? JSONText.compacted(extra, bytesMax: Self.extraBytesMax) : nil
    }
}
