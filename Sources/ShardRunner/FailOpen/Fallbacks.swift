import GossipCore
import Membership
import Sharding

/// The ways in which a host keeps its programs running when its node renews no leases (docs/internals/fail-open.md).
struct Fallbacks: Sendable {
    var memory: ClusterMemory
    private(set) var keeper = LeaseKeeper()
    private var routes = NodeRoutes()
    var turns = OwnTurns()
    private let learnsNodes: Bool
    /// How many processes it ran when its own node was last heard.
    private var share = 0
    private var lastOrigin = NodeNews.Origin.own

    init(_ settings: Host.Settings) {
        (memory, learnsNodes) = (ClusterMemory(settings), settings.learnsNodes)
    }

    /// At another node a host only replaces its processes, since its own node may be drained or retired.
    func mayClaim(running: Int) -> Bool { routes.peer == nil || running < share }

    mutating func take(
        _ replies: [NodeReply], _ news: NodeNews?, running: Int, at now: Instant, _ outbox: inout HostOutbox
    ) {
        if let news {
            keeper.take(news)
            turns.take(news.facts)
            if news.origin != .peer, news.facts.hasMajority { share = news.facts.isDrained ? 0 : running }
            if news.facts.hasMajority, exchange(&lastOrigin, with: news.origin) != .peer,
                let peer = routes.peer, news.origin == .peer
            {
                outbox.effects.append(.log(.notice, "Using the node at \(peer) until the usual one is back."))
            }
        }
        routes.take(replies, news, mayLeave: learnsNodes && !keeper.isOffered, at: now)
        outbox.peer = routes.peer
    }

    /// Extends the warrant of a program whose beat the only voter has not answered.
    mutating func take(
        _ reply: NodeReply, for program: inout HostedProgram, at now: Instant, _ outbox: inout HostOutbox
    ) {
        if reply.answer == .done { turns.note(reply.call, at: now) }
        let (wasAlone, end) = (keeper.isAlone, keeper.renewal(after: reply, of: program, at: now))
        if let end { program.runner.held.warrant.keptUntil = end }
        if keeper.isAlone != wasAlone {
            let text =
                wasAlone
                ? "The node renews the leases again."
                : "The node renews no leases. The programs run on, since no other node can give out their shards."
            outbox.effects.append(.log(wasAlone ? .info : .warning, text))
        }
    }

    /// Call it before the program gets an input.
    func prepare(_ program: inout HostedProgram) {
        (program.common.isKept, program.runner.isKept) = (
            keeper.isOffered, keeper.keeps(program) || program.runner.held.mayRunAlone
        )
        program.runner.asksForTurns = !turns.areInUse
    }

    mutating func forget(_ process: Host.ProcessID) { keeper.forget(process) }

    mutating func advance(at now: Instant, _ outbox: inout HostOutbox) { routes.probe(at: now, &outbox) }
}
