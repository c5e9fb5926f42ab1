/// The name of one attempt of a proposer (CASPaxos: ballot number). A ballot proposes at most one value for a
/// register, so it also tells which request an answer belongs to.
///
/// No ballot is used twice. The round rises within a run, and `boot` is random at each start. A stored
/// counter would repeat if a disk was restored or cloned.
///
/// The epoch comes first in the order. A new voter may have taken over a value that was never decided. That
/// value must not outweigh a decision of the new epoch, even if its round is higher (docs/internals/voting.md, Epochs).
package struct Ballot: Hashable, Comparable, Sendable {
    package var epoch: Epoch
    package var round: UInt64
    package var node: NodeID
    /// The `BootID.low` of the proposer's run.
    package var boot: UInt64

    package init(epoch: Epoch, round: UInt64, node: NodeID, boot: UInt64) {
        self.epoch = epoch
        self.round = round
        self.node = node
        self.boot = boot
    }

    /// Lower than every ballot of a proposer. It means that nothing was promised or accepted.
    package static let zero = Ballot(epoch: Epoch(0), round: 0, node: NodeID(high: 0, low: 0), boot: 0)

    package static func < (left: Ballot, right: Ballot) -> Bool {
        (left.epoch, left.round, left.node, left.boot) < (right.epoch, right.round, right.node, right.boot)
    }
}
