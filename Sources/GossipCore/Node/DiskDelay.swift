/// A disk that takes too long.
package enum DiskDelay: Hashable, Sendable {
    /// The typical time of the last writes.
    case slow(milliseconds: Int)
    case hung
}
