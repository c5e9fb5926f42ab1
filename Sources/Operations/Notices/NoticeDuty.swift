import DequeModule
package import GossipCore
import Membership

/// Decides which changes this node reports to the webhooks.
///
/// One node reports each change, the notifier: the node that has run for longest among those that have a webhook.
/// Each node computes this for itself (`FleetPicture.Status.isNotifier`). All nodes see all changes. So when the
/// notifier changes, the new one only needs to know which changes the old one had already reported:
///
/// - The old notifier *died*. It was alive until shortly before this node heard that it is suspect. Every node keeps
///   its recent changes, and the new notifier reports those since `margin` before the suspicion. The margin covers
///   the time from the death to the suspicion, and the time for which the old notifier gathered changes before it
///   sent them. So only changes of these seconds may be reported twice. Changes that the old notifier could not deliver for
///   longer are lost.
/// - The old notifier *left*. It sent its changes before it said goodbye, so the new one reports only those that
///   came during the goodbye.
/// - The old notifier is *alive*: it was reloaded, with other settings. It sends its own changes, and none is repeated.
/// - A node that has just *started* does not know yet which others have a webhook, and takes itself for the
///   notifier. So every new notifier waits for `settle` before it reports, and then includes the changes since.
///
/// In a partition each side has a notifier, and changes may be reported twice. That is better than never.
package struct NoticeDuty<Item> {
    private let own: NodeID
    private let margin: Instant.Span
    private let settle: Instant.Span
    private let suspicionMax: Instant.Span
    private let memory: Instant.Span
    private var turn = Turn.others
    /// Recent changes that another node had to report.
    private var recent: Deque<(seenAt: Instant, notice: Item)> = []
    /// The other living members.
    private var living: Set<NodeID> = []
    private var suspectSince: [NodeID: Instant] = [:]
    /// For each of these members that died or left: since when it cannot have reported changes, and when it went.
    private var gone: [(since: Instant, at: Instant)] = []

    private enum Turn {
        case others
        /// This node is the notifier since `at`, and waits. It will report the changes since the first instant.
        case settling(since: Instant, at: Instant)
        case own
    }

    static var recentMax: Int { 2_000 }
    /// Longer than a goodbye, which takes at most 2.5 s.
    static var leaveMargin: Instant.Span { .seconds(3) }
    /// How long a member that died or left is remembered: this node may become the notifier a little later.
    static var goneMemory: Instant.Span { .seconds(5) }

    /// - Parameter timing: of the failure detector.
    package init(own: NodeID, timing: Timing) {
        self.own = own
        // In one case of 150 no node probes a given member for five periods (SWIM, section 3.1: e^-5).
        margin = timing.probePeriod * 5 + NoticeQueue.gather + ProblemWatch.period
        // The map says which nodes have a webhook; a new node has the map after a few reconciliations.
        settle = timing.reconcilePeriod * 4 + .seconds(1)
        suspicionMax = timing.suspicionMax
        memory = max(.seconds(30), suspicionMax + margin + settle)
    }

    /// Takes the changes since the last call.
    /// - Returns: the changes that this node must report now.
    package mutating func look(
        _ news: [Item], isNotifier: Bool, members: some Sequence<MemberRecord>, at now: Instant
    ) -> [Item] {
        watch(members, at: now)
        if isNotifier, case .own = turn { return news }
        for notice in news { recent.append((now, notice)) }
        while let oldest = recent.first, oldest.seenAt + memory < now || recent.count > Self.recentMax {
            recent.removeFirst()
        }
        guard isNotifier else {
            turn = .others
            return []
        }
        var (since, start) = (now, now)
        if case .settling(let former, let at) = turn { (since, start) = (former, at) }
        since = gone.map(\.since).min().map { min($0, since) } ?? since
        guard start + settle <= now else {
            turn = .settling(since: since, at: start)
            return []
        }
        turn = .own
        defer { recent.removeAll() }
        return recent.filter { $0.seenAt >= since }.map(\.notice)
    }

    private mutating func watch(_ members: some Sequence<MemberRecord>, at now: Instant) {
        gone.removeAll { $0.at + Self.goneMemory < now }
        var still: Set<NodeID> = []
        var left: Set<NodeID> = []
        for member in members where member.id != own {
            switch member.state {
            case .alive:
                still.insert(member.id)
                suspectSince[member.id] = nil
            case .suspect:
                still.insert(member.id)
                suspectSince[member.id] = suspectSince[member.id] ?? now
            case .left: left.insert(member.id)
            case .dead, .forgotten: break
            }
        }
        for id in living.subtracting(still) {
            // This node missed the suspicion, so it assumes the longest possible one.
            let suspected = suspectSince.removeValue(forKey: id) ?? now - suspicionMax
            gone.append((left.contains(id) ? now - Self.leaveMargin : suspected - margin, now))
        }
        living = still
    }
}

extension Instant {
    fileprivate static func - (instant: Instant, span: Span) -> Instant { instant + (.zero - span) }
}
