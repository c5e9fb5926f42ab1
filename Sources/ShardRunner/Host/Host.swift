package import GossipCore

/// All decisions of `member-agent exec` and `start`, without input or output: events in, effects out (docs/internals/clusters.md).
/// `Supervisor` drives it with real processes, and the simulator with simulated ones.
package struct Host: Sendable {
    /// While all clusters are up. Beats are due at multiples of it.
    private static let calmPeriod = Instant.Span.milliseconds(500)

    // Exactly one of these two is set. An enum would copy the value at each event.
    private var clusters: HostClusters?
    private var single: SingleProgram?
    private var outbox: HostOutbox
    private var tickedAt = Instant.zero

    /// - Parameter run: random at each start.
    package init(_ settings: Settings, run: UInt64) {
        outbox = HostOutbox(isBatching: settings.limit != nil, run: run)
        if let limit = settings.limit {
            clusters = HostClusters(
                settings, limit, run: run)
        } else {
            single = SingleProgram(settings, host: run)
        }
    }

    package var readiness: HostReadiness { clusters?.readiness ?? .unheard }

    /// How often `Event.usage` and `machine` are due.
    package var measurePeriod: Instant.Span { .seconds(clusters?.isLoading == true ? 3 : 15) }

    package var nextTick: Instant {
        tickedAt.nextMultiple(of: clusters?.isCalm == true ? Self.calmPeriod : Runner.tickPeriod)
    }

    /// - Parameter now: of the clock that the guards read, too.
    /// - Returns: what the driver has to do, in order.
    package mutating func handle(_ event: Event, at now: Instant) -> [Effect] {
        if case .tick = event { tickedAt = now }
        clusters?.handle(event, at: now, &outbox)
        // The beats of a program that speaks just before a tick would leave without the others.
        if case .program(_, .messages) = event, !outbox.pending.calls.isEmpty, now >= nextTick {
            clusters?.handle(.tick, at: now, &outbox)
        }
        single?.handle(event, at: now, &outbox)
        return outbox.take()
    }
}
