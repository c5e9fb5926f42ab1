package import GossipCore

/// What a `Driver` runs: a `Node`, alone or below a domain. All calls come on one event loop, and must not block it.
package protocol StateMachine: AnyObject {
    associatedtype Letter: DriverLetter

    /// When to hand in `.wake` at the latest.
    var nextDeadline: Instant? { get }

    func handle(_ input: Input, into outbox: inout Outbox)

    func read(_ letter: Letter, into outbox: inout Outbox)

    /// Carries out the rest of what the last input or letter led to. Its datagrams have left.
    /// - Returns: nil while the node goes on, success when it has said goodbye, and a failure if it must stop at once.
    func react() -> Result<Void, Failure>?

    /// A batch of inputs has ended.
    func finish()

    /// The node has ended. No request that is still open will get an answer.
    func cancelRequests()
}

/// What other threads tell a state machine. The runtime posts the letters below; an enum has them as cases.
package protocol DriverLetter: Sendable {
    static func persisted(_ tokens: [PersistToken]) -> Self
    static func seeds(_ addresses: [Address], isFirstSeed: Bool) -> Self
    /// The address of this node has changed.
    static func advertise(_ address: Address) -> Self
    /// Why the disk takes no writes; nil when it does again.
    static func diskError(_ reason: String?) -> Self
    static var leave: Self { get }

    /// Ends the request of an unread letter without an answer, because the node stops.
    func cancel()
}
