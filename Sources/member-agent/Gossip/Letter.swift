import GossipCore
import GossipRuntime
import Membership
import Sharding

/// Where the answer goes; nil if the node stops before there is one.
typealias Reply = CheckedContinuation<Answer?, Never>

/// What other threads tell the `RosterMachine`. Of all inputs only a datagram borrows memory, and `tell` refuses that.
enum Letter: DriverLetter, @unchecked Sendable {
    case input(RosterInput)
    /// Without a reply, nobody waits for the answer.
    case request(RosterRequest, Reply?)
    case shards([ShardRequest], HostAnswers.Reply)
    case persisted([PersistToken])
    case advertise(Address)
    /// A reader waits for the next picture.
    case paint(then: @Sendable () -> Void)

    static var leave: Letter { .input(.leave) }

    static func diskError(_ reason: String?) -> Letter { .input(.diskError(reason)) }

    static func seeds(_ addresses: [Address], isFirstSeed: Bool) -> Letter {
        .input(.gossip(.command(.seeds(addresses, isFirstSeed: isFirstSeed))))
    }

    func cancel() {
        if case .paint(let done) = self { done() }
        if case .request(_, let reply) = self { reply?.resume(returning: nil) }
        if case .shards(_, let reply) = self { reply.resume(returning: []) }
    }
}

extension Mailbox<Letter> {
    func tell(_ input: RosterInput) {
        if case .gossip(.datagram) = input { preconditionFailure("a datagram cannot change threads") }
        post(.input(input))
    }
}
