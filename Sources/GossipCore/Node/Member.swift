/// A member as this node sees it now.
package struct Member: Sendable {
    /// The member's record. Its state is `suspect` if the member is from the store and has not been heard in
    /// this run.
    package var record: MemberRecord
    /// When the member entered its state, as this node saw it.
    package var since: Instant
    package var sinceWall: WallTime
    /// Smoothed round trip of direct probes; nil before the first.
    package var roundTrip: Instant.Span?
}
