import GossipCore
import Membership
import Sharding

/// Remembers the clusters that a host has last held, and says when to start one without a coordinator (docs/internals/fail-open.md).
struct ClusterMemory: Sendable {
    /// A cluster without a process, which may not have gone to another host.
    private struct Orphan {
        var cluster: Holdings.Cluster
        var since: Instant
        /// The end of its back-off.
        var dueAt: Instant
    }

    private static let bootPatience = Instant.Span.seconds(20)
    /// A coordinator answers within this time, and then finds a host for a free cluster within the same.
    private static let patience = Instant.Span.seconds(5)
    /// The age of the file tells the next run when the clusters were last held.
    private static let refreshPeriod = Instant.Span.seconds(600)

    /// What the last run has left.
    let former: Holdings
    private(set) var servedAt = Instant.zero
    private var startedAt: Instant?
    private var orphans: [Orphan] = []
    private var stored: (holdings: Holdings, at: Instant)
    private var reviewAt = Instant.zero
    private var hasToldOfWait = false
    private let boot: UInt64
    private var stops: StopCount

    init(_ settings: Host.Settings) {
        (former, boot) = (Holdings(encoded: settings.holdings) ?? Holdings(), settings.boot ?? 0)
        (stored, stops) = ((former, .zero), former.stops)
    }

    /// Call it before anything else.
    mutating func start(at now: Instant) {
        guard startedAt == nil else { return }
        (startedAt, servedAt) = (now, now)
        for var cluster in former.clusters {
            // The node has seen the last run end, and has given its sessions back.
            if former.boot == boot { cluster.wasReturned = true }
            orphans.append(Orphan(cluster: cluster, since: now, dueAt: now))
        }
    }

    mutating func take(_ replies: [NodeReply], _ news: NodeNews?, isEnding: Bool, at now: Instant) {
        let isServed = replies.contains {
            switch $0.answer {
            case .refused(let refusal): !refusal.isOfNode
            case .renewed(_, _, _, _, let mandate): mandate?.kind != .unchanged
            default: true
            }
        }
        // A coordinator gives no answer to a claim in a resize, or without identifies.
        if isServed || news?.facts.mayHaveCoordinator == true { servedAt = now }
        if isServed, !isEnding, !stops.isStopped {
            orphans.removeAll {
                now - (news?.facts.isConnected == true ? $0.since : $0.dueAt) > Self.patience
            }
        }
        if let news, news.facts.mustStop || news.origin == .own && news.facts.isDrained { orphans = [] }
    }

    var hasOrphans: Bool { !orphans.isEmpty }

    /// After a resume, a coordinator gets its usual time to answer.
    mutating func onStopOrResume(_ count: StopCount, at now: Instant) {
        (stops, servedAt, reviewAt) = (count, now, now)
    }

    /// Its program has ended, and it gives its sessions back.
    mutating func onReturn(of process: ClusterProcess, dueAt: Instant, at now: Instant) {
        guard var cluster = Self.record(of: process) else { return }
        cluster.wasReturned = true
        orphans.append(Orphan(cluster: cluster, since: now, dueAt: dueAt))
    }

    private mutating func forgetOrphans(runIn processes: [ClusterProcess]) {
        guard !orphans.isEmpty else { return }
        let shards = Set(
            processes.filter { $0.takesRoom && $0.program.runner.held.mayRunAlone }.flatMap(\.shards))
        orphans.removeAll { $0.cluster.sessions.contains { shards.contains($0.shard) } }
    }

    mutating func takeDue(beside processes: [ClusterProcess], at now: Instant) -> Holdings.Cluster? {
        guard !stops.isStopped, now - (startedAt ?? now) >= Self.bootPatience, now - servedAt >= Self.patience
        else {
            return nil
        }
        forgetOrphans(runIn: processes)
        return orphans.firstIndex { $0.dueAt <= now }.map { orphans.remove(at: $0).cluster }
    }

    /// Has the clusters stored if they have changed. It looks once a second, unless it is the last time.
    mutating func review(
        _ processes: [ClusterProcess], host: UInt64, fleet: String?, isLast: Bool, at now: Instant,
        _ outbox: inout HostOutbox
    ) {
        guard isLast || now >= reviewAt else { return }
        reviewAt = now + .seconds(1)
        forgetOrphans(runIn: processes)
        if !orphans.isEmpty, !stops.isStopped, servedAt == startedAt, now - servedAt >= Self.patience,
            !exchange(&hasToldOfWait, with: true)
        {
            let text =
                "Waiting for a majority. After \(Int(Self.bootPatience.seconds)) s, this host starts the clusters that it last held."
            outbox.effects.append(.log(.info, text))
        }
        let running = processes.filter { $0.takesRoom || $0.program.runner.isUndecided }.compactMap(
            Self.record)
        let clusters = running + orphans.map(\.cluster)
        let isDue =
            running.isEmpty
            ? clusters.map(\.sessions) != stored.holdings.clusters.map(\.sessions)
                || isLast && stored.at > .zero
            : clusters != stored.holdings.clusters || now - stored.at > Self.refreshPeriod
        guard isDue || stops != stored.holdings.stops else { return }
        stored = (Holdings(host: host, boot: boot, fleet: fleet ?? "", clusters: clusters, stops: stops), now)
        outbox.effects.append(.store(clusters.isEmpty ? [] : stored.holdings.encoded))
    }

    private static func record(of process: ClusterProcess) -> Holdings.Cluster? {
        let held = process.program.runner.held
        guard held.mayRunAlone, process.objection == nil, let mandate = held.warrant.mandate else {
            return nil
        }
        return Holdings.Cluster(
            identity: process.identity, sessions: process.sessions, shards: held.terms.shards,
            span: held.terms.span,
            hold: held.terms.hold, mandate: mandate, ownTurns: held.warrant.ownTurns,
            wasReturned: held.wasReturned)
    }
}
