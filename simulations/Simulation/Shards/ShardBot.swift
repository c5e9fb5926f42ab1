import GossipCore
import Membership
import Sharding

/// A bot that obeys its answers. It runs a shard from the answer to `/connect` until it is told to stop, or until the
/// promise of its last 204 ends on its own clock. Then it takes a moment to close its connection. If its sidecar does
/// not answer, it sends its beats to other nodes.
struct ShardBot {
    enum State {
        /// The process does not run.
        case down
        case idle
        case connecting
        case running
        /// It has to stop, and its connection is still closing.
        case closing
        /// It has stopped, but waits for the answer to a beat that it sent in time. A 204 lets it run on.
        case waiting
    }

    var clock: VirtualClock
    /// The host that it runs on. It first asks the sidecar there.
    var host: Int
    var instance: String?
    /// Whether it calls `/identify` and waits for the answer. Other bots sleep for as long as `/connect` says.
    var hasHook: Bool
    /// Whether it calls `/disconnect` after it was told to stop. The shard is then free at once.
    var disconnectsWhenStopped: Bool
    var state = State.down
    var session: SessionID?
    var shard: ShardChecker.Shard?
    /// The end of the promise, on the bot's clock.
    var promiseEnd = Instant.zero
    /// The host that it sends requests to: its own, or another one if that does not answer.
    var target: Int
    /// Rises to cancel the steps that are scheduled for the bot.
    var turn = 0
    /// The request that it waits for, or 0, and when it was sent on the bot's clock.
    var request: UInt64 = 0
    var sentAt = Instant.zero
    /// Whether it has identified since it got the shard.
    var isIdentified = false
    /// How long it needs to identify. A process with a second shard in the bucket needs over 5 s.
    var identifies = IdentifyTurn()
    var failures = 0
    /// Whether the last answer told it to stop.
    var isToldToStop = false
    /// Whether it can change to another number of shards while it runs.
    var canSwitch = false
    var switching = Switching(shards: 0)
    /// The number of shards for which it identifies.
    var preparesFor: UInt64 = 0
    /// The shard whose events it handles from a true time on.
    var next: (shard: ShardChecker.Shard, start: UInt64)?
    /// Rises with each shard that it gets.
    var life = 0
    var wantsShortLease = false
    /// The true time since which it holds its events, because its short lease has lapsed.
    var lapsedAt: UInt64?
    /// Whether it disconnects instead of sending its next beat.
    var isLeaving = false
}
