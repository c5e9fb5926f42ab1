import GossipCore
import Membership
import Sharding

/// A future event of a run.
enum ShardEvent {
    case wake(host: Int, life: Int)
    case message(from: NodeID, to: Int, [UInt8])
    /// A decision takes effect. If `isTold` is false, the proposer does not learn of it.
    case decision(host: Int, life: Int, RegisterKey, RegisterChange, isTold: Bool)
    case outcome(host: Int, life: Int, RegisterKey, GossipCore.Outcome)
    /// `life` is set if a process already holds the request. Then a crash loses it.
    case request(host: Int, ShardInput, life: Int?)
    case response(bot: Int, request: UInt64, ShardAnswer, isLate: Bool)
    case bot(Int, turn: Int, ShardWorld.BotStep)
    case fault(ShardWorld.Fault)
    /// Output that a pause held back.
    case output(host: Int, life: Int, ShardOutbox)
}
