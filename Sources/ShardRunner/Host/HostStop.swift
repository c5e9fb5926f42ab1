import GossipCore
import Membership

/// Follows `member-agent stop` and `resume` on one host, and tells its node whether programs run (docs/internals/stops.md).
struct HostStop: Sendable {
    /// By then the other hosts have heard of the stop, and claim no cluster that this one gives back. It is also on the disk.
    private static let noticeSpan = Instant.Span.seconds(2)
    /// A node with a majority that has a lower count for so long is of a new mesh, and not merely behind.
    private static let doubtSpan = Instant.Span.seconds(15)
    /// If `exec` hangs beside a node that runs, its guards end the programs within this time, plus `--stop-timeout`.
    private static let guardSpan = Instant.Span.seconds(80)

    private(set) var count: StopCount
    private var changedAt = Instant.zero
    private var doubtedSince: Instant?
    private var isBesideNode = false
    private var loggedStop = false
    private var told: (presence: HostPresence, dueAt: Instant)?

    init(stored: StopCount) { count = stored }

    var isStopped: Bool { count.isStopped }

    func mustEndPrograms(at now: Instant) -> Bool { isStopped && now - changedAt >= Self.noticeSpan }

    mutating func onNews(_ news: NodeNews, at now: Instant) {
        if news.origin == .own { isBesideNode = true }
        let heard = news.facts.stops
        doubtedSince = heard < count && news.facts.hasMajority ? doubtedSince ?? now : nil
        if heard > count || now - (doubtedSince ?? now) >= Self.doubtSpan {
            (count, changedAt) = (heard, now)
        }
    }

    mutating func report(
        hasPrograms: Bool, isEnding: Bool, _ settings: Host.Settings, at now: Instant,
        _ outbox: inout HostOutbox
    ) {
        if exchange(&loggedStop, with: isStopped) != isStopped {
            let text =
                isStopped
                ? "The bot is stopped. `member-agent resume` starts it again." : "The bot is resumed."
            outbox.effects.append(.log(.notice, text))
        }
        let timeout = settings.runner.stopTimeout
        let linger =
            isEnding
            ? timeout * 2 + .seconds(10)
            : isBesideNode ? Self.guardSpan + timeout : .seconds(HostPresence.lingerSecondsMax)
        let presence = HostPresence(
            name: settings.name, lingerSeconds: hasPrograms ? Int(linger.seconds) : 0,
            stops: mustEndPrograms(at: now) ? count : StopCount())
        let isWatched = hasPrograms || isStopped
        guard told.map({ $0.presence != presence || isWatched && now >= $0.dueAt }) ?? isWatched else {
            return
        }
        // Only the answers tell a stopped host of the resume.
        told = (presence, now.nextMultiple(of: isStopped ? .seconds(1) : HeldGrant.beatPeriod))
        (outbox.pending.message.presence, outbox.wantsFacts) = (presence, true)
    }
}
