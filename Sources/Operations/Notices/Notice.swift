package import GossipCore
import Membership

/// What the webhooks tell: a problem that lasts, what has become of it, or its end.
package struct Notice: Hashable, Sendable {
    /// When this node noticed it.
    package var at: WallTime
    /// Whether the bots ran at that time.
    package var headline: Phrase
    package var problem: Problem
    /// How long the problem lasted, in seconds; nil while it does.
    package var secondsLasted: Double?
    /// False if the problem ended while this node was not running. `secondsLasted` is then only an upper bound.
    package var isEndKnown = true
    /// Whether it repeats the previous notice, because that one's headline is no longer true.
    package var isRepeat = false
}
