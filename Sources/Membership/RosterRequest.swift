package import GossipCore

/// Makes an input that the roster answers.
package typealias RosterRequest = @Sendable (RequestContext) -> RosterInput

/// What the driver of a roster supplies for each request.
package struct RequestContext {
    package let id: RequestID
    package let wall: WallTime
    /// Returns so many new random bytes, up to 32.
    package let random: (Int) -> [UInt8]

    package init(id: RequestID, wall: WallTime, random: @escaping (Int) -> [UInt8]) {
        (self.id, self.wall, self.random) = (id, wall, random)
    }
}
