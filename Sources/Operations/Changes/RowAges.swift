/// For each row of a fleet the version of the picture in which it last changed, so that readers get only changed rows.
package struct RowAges: Sendable {
    /// Aligned with the fleet's clusters.
    package var changedIn: [UInt64]
    /// The version in which rows were last added, removed or reordered. Readers with an older one need all rows.
    package let reshapedIn: UInt64

    init(all count: Int, changedIn version: UInt64) {
        changedIn = Array(repeating: version, count: count)
        reshapedIn = version
    }
}
