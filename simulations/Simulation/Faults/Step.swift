package import GossipCore

/// An action of a plan, and when it happens.
package struct Step: Sendable {
    package var at: Instant.Span
    package var action: Action

    package init(_ at: Instant.Span, _ action: Action) {
        self.at = at
        self.action = action
    }
}

/// An action that a plan can take on hosts, bots and the network.
package enum Action: Sendable {
    case start(Int)
    case crash(Int)
    /// Makes a backup of the host's disk.
    case backUp(Int)
    /// Deletes the state database of a host that is down. `loseIdentity` also deletes the node's key.
    case loseState(Int)
    case loseIdentity(Int)
    case rollBack(Int)
    /// Copies the whole state directory of one host, with its key, to another one that is down.
    case copyState(from: Int, to: Int)
    case pause(Int, for: Instant.Span)
    /// Delays everything that the host handles. Zero ends this.
    case slow(Int, by: Instant.Span)
    case leave(Int)
    /// An operator at the host `by` forgets the other host.
    case forget(Int, by: Int)
    /// An operator changes the group key of the mesh at the first voter.
    case rotateKey
    /// Restarts the host with another address.
    case move(Int)
    /// From its next start on, the host has the group key of another mesh, or the right one again.
    case rekey(Int, isForeign: Bool)
    /// From its next start on, the host runs a release with this feature level.
    case install(Int, level: UInt8)
    /// Sends datagrams of a hostile member to the host.
    case attack(Int, Attack, count: Int)
    case stepWall(Int, milliseconds: Int64)
    /// The shares of datagrams that are lost on the way out of one host, and into it.
    case lose(Int, out: Double, into: Double)
    case conditions(NetworkConditions)
    /// Puts each host on a side, 0 to 7, and blocks the links between sides.
    case partition(sides: [UInt8], blocked: [Link])
    case heal
    case addBot(identity: String, fleet: String, home: Int)
    case moveBot(Int, to: Int)
    case stopBot(Int)
    case startBot(Int)

    /// The direction from one side of a partition to another.
    package struct Link: Sendable, Hashable {
        package var from: UInt8
        package var to: UInt8

        package init(from: UInt8, to: UInt8) {
            self.from = from
            self.to = to
        }
    }
}

extension Action {
    /// Cuts the first `count` hosts off from the rest, in both directions.
    package static func split(_ hosts: Int, first count: Int) -> Action {
        .partition(
            sides: (0..<hosts).map { $0 < count ? 0 : 1 },
            blocked: [Link(from: 0, to: 1), Link(from: 1, to: 0)])
    }
}
