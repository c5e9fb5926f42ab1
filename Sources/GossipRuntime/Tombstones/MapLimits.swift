/// The sizes of a `Mesh`'s map. Tests use smaller ones.
struct MapLimits: Sendable {
    /// Keys that have a value. Releases before 0.6.0 count all entries against it.
    var keysMax = 65_536
    /// At this many tombstones, the older half is collected.
    var tombstonesMax = 8_192
    /// At more ranges in the ledger, the oldest quarter is dropped. A live key splits a range, and a tombstone of an earlier
    /// release takes two, so three quarters hold a full map of each. That makes 18,000 pages at most.
    var rangesMax = 262_144
    /// The ledger is not rewritten to save fewer pages than this.
    var sparePages = 32
}
