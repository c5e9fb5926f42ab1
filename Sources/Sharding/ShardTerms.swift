package import GossipCore

/// What a node promises to the bots that hold shards, as its operator set it.
package struct ShardTerms: Hashable, Sendable {
    /// `MAX_SECONDS`: a bot may run for so long from the moment that it sent a beat which got a 204.
    package var promise: Instant.Span = .seconds(60)
    /// Between a promise's end and the release of its shard: for the bot's clock, and for closing its
    /// connection.
    package var grace: Instant.Span = .seconds(10)
    /// Whether a node renews the leases of its bots itself when no coordinator answers, as without a majority
    /// of the voters. Then two bots may run one shard.
    package var runsWithoutMajority = false
    /// Whether a host runs on after its leases, until it sees a successor answer (docs/internals/fail-open.md).
    package var asksWitness = false

    package init() {}

    /// These terms for a short lease.
    package var shortened: ShardTerms {
        var terms = self
        (terms.promise, terms.grace) = (min(promise, ShortLease.promise), min(grace, ShortLease.grace))
        return terms
    }

    /// How long a shard is kept after an answer to its bot, in milliseconds, rounded up.
    package var holdMilliseconds: UInt64 {
        UInt64(max((promise + grace).nanoseconds, 0) + 999_999) / 1_000_000
    }
}

/// The times of `--failover fast` (docs/reference/leases.md). A slot says only that its lease is short, so `promise` and `grace` are
/// part of the register's format: a later release must not raise them.
package enum ShortLease {
    package static let promise = Instant.Span.seconds(10)
    package static let grace = Instant.Span.seconds(2)
    /// How long a bot may hold its events after its promise has ended. It keeps its shard meanwhile, unless a spare asks.
    package static let lapse = Instant.Span.seconds(50)
    /// How long bots get to renew after a time in which no coordinator could answer them.
    static let amnesty = Instant.Span.seconds(8)
}

extension Instant.Span {
    /// How long to wait on one clock so that this span has passed on another, if each is wrong by at most 1/250.
    var withClockMargin: Instant.Span { self + self / 100 + .milliseconds(1) }
}
