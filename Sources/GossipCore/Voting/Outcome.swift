/// How a proposal ended.
package enum Outcome: Hashable, Sendable {
    /// This value is decided. It is nil if the register was empty and stayed so.
    case decided([UInt8]?)
    /// No majority answered in time. The change may have been made, or may still be made.
    case unknown
    /// The voters have no room for another register, or the value is too long.
    case full
}
