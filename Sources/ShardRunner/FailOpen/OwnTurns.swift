import GossipCore
import Membership
import Sharding

/// Gives the turns to identify while no coordinator does, at Discord's pace and within each cluster's share of the budget.
struct OwnTurns: Sendable {
    private struct Turn {
        var process: Host.ProcessID
        var shards: [Int]
        /// Then the process's first question for one shard replaces it.
        var isOfProgram: Bool
        var endsAt: Instant
        var hasFailed = false
        /// Whether its end has yet to move to one of the `TurnSlots`.
        var needsSlot = false
    }

    private static let window = Instant.Span.milliseconds(5_250)
    private static let shardSpan = Instant.Span.milliseconds(500)
    private static let contestSpan = Instant.Span.seconds(120)
    /// Turns of several hosts can collide, so a node that only restarts is waited for.
    private static let patience = Instant.Span.seconds(8)

    /// Whether programs wait for this host instead of asking the node.
    private(set) var areInUse = false
    /// The last turns of this host, whoever gave them.
    private var recent: [Turn] = []
    /// When each shard has had its last own turn, so that one that keeps failing goes last.
    private var givenAt: [Int: Instant] = [:]
    /// Discord has refused a coordinator's turn, perhaps because of a host that runs alone.
    private var contest: (slots: TurnSlots, until: Instant)?
    /// For the only voter's host, which has no mandate under `stop`.
    private var pool = (buckets: 1, available: 0)

    mutating func take(_ facts: HostFacts) {
        guard !areInUse, facts.shards != nil, facts.identifiesLeft > 0 else { return }
        pool = (facts.buckets, facts.identifiesLeft - Int(IdentifyPacer.reserve))
    }

    /// A coordinator has given this turn.
    mutating func note(_ call: NodeCall, at now: Instant) {
        switch call.request {
        case .turn(let session, _):
            add(
                [session].compactMap { SessionID($0)?.shard }, of: call.id.process, isOfProgram: false,
                at: now)
        case .identify(let sessions, _):
            add(sessions.compactMap { SessionID($0)?.shard }, of: call.id.process, isOfProgram: true, at: now)
        default: break
        }
    }

    mutating func onEnd(of process: Host.ProcessID, at now: Instant) {
        for index in recent.indices where recent[index].process == process && recent[index].isOfProgram {
            (recent[index].endsAt, recent[index].isOfProgram) = (
                min(recent[index].endsAt, now + Self.window), false
            )
        }
    }

    /// - Returns: the turns that begin now, as in `Runner.Input.ownTurn`.
    mutating func serve(_ processes: inout [ClusterProcess], at now: Instant, _ outbox: inout HostOutbox)
        -> [(place: Int, shard: Int?)]
    {
        keepInStep(processes, outbox.facts, at: now)
        recent.removeAll { $0.endsAt <= now }
        if areInUse { exchangeProgramTurns(&processes) }
        let places = processes.indices.filter { Self.isEntitled(processes[$0].program.runner.held, at: now) }
        // A coordinator that is back knows nothing of the last own turn.
        areInUse = !places.isEmpty || areInUse && recent.contains { givenAt[$0.shards[0]] != nil }
        if !areInUse, !givenAt.isEmpty { givenAt = [:] }
        let wishes = places.flatMap { place in
            processes[place].program.runner.wantedTurns.map { (place: place, shard: $0) }
        }
        func order(_ wish: (place: Int, shard: Int?)) -> (Instant, Int) {
            let shard = wish.shard ?? processes[wish.place].shards[0]
            return (givenAt[shard] ?? .zero, shard)
        }
        return wishes.sorted { order($0) < order($1) }.filter {
            begin($1, of: &processes[$0], at: now, &outbox)
        }
    }

    /// Whether the host may ask the coordinator for a turn now.
    func allowsQuestions(at now: Instant) -> Bool {
        contest.map { now >= $0.until || $0.slots.next(from: now) == now } ?? true
    }

    private mutating func keepInStep(_ processes: [ClusterProcess], _ facts: HostFacts?, at now: Instant) {
        for (index, turn) in recent.enumerated() where !turn.isOfProgram {
            guard let runner = processes.first(where: { $0.program.id == turn.process })?.program.runner,
                let slots = TurnSlots(of: runner)
            else { continue }
            if exchange(&recent[index].needsSlot, with: false) {
                recent[index].endsAt = slots.next(from: turn.endsAt)
            }
            let mayHaveRival = facts?.needsSigns == true || runner.held.warrant.mandate?.kind == .run
            if mayHaveRival, !areInUse, runner.wantedTurns.contains(turn.shards[0]) {
                contest = (slots, now + Self.contestSpan)
            }
        }
    }

    /// A program that asks for the turns of its shards has not used the one for all of them.
    private mutating func exchangeProgramTurns(_ processes: inout [ClusterProcess]) {
        for turn in recent where turn.isOfProgram {
            guard let place = processes.firstIndex(where: { $0.program.id == turn.process }),
                processes[place].program.runner.run?.turns.wanted.isEmpty == false
            else { continue }
            recent.removeAll { $0.process == turn.process && $0.isOfProgram }
            let spent = processes[place].program.runner.held.warrant.ownTurns
            processes[place].program.runner.held.warrant.ownTurns = max(spent - turn.shards.count, 0)
        }
    }

    private static func isEntitled(_ held: HeldGrant, at now: Instant) -> Bool {
        guard let since = held.warrant.unservedSince, !held.isLost, held.warrant.reason(at: now) != nil else {
            return false
        }
        return now < held.warrant.keptUntil || now - since >= patience
    }

    private mutating func begin(
        _ shard: Int?, of process: inout ClusterProcess, at now: Instant, _ outbox: inout HostOutbox
    ) -> Bool {
        let (id, held, shards) = (
            process.program.id, process.program.runner.held, shard.map { [$0] } ?? process.shards
        )
        let buckets = held.warrant.mandate?.buckets ?? pool.buckets
        let share =
            held.warrant.mandate?.identifies
            ?? Mandate.share(of: pool.available, for: held.shards.count, among: held.terms.shards)
        // A shard that asks again at once may have met the turn of another host. Leaving the next turn to that saves
        // identifies, but wastes the turn if all do it.
        let isShort = held.warrant.ownTurns + held.shards.count > share / 2
        for index in recent.indices
        where isShort && recent[index].shards == shards && !recent[index].hasFailed {
            (recent[index].endsAt, recent[index].hasFailed) = (
                recent[index].endsAt + .milliseconds(TurnSlots.period), true
            )
        }
        let taken = recent.flatMap(\.shards).map { $0 % buckets }
        guard held.warrant.ownTurns + shards.count <= share,
            !shards.contains(where: { taken.contains($0 % buckets) })
        else { return false }
        process.program.runner.held.warrant.ownTurns += shards.count
        if held.warrant.ownTurns + 2 * shards.count > share {
            let text =
                "The cluster has used its \(share) identifies. The next ones wait for a majority, or for a day."
            process.program.carryOut([.log(.warning, text)], at: now, &outbox)
        }
        givenAt[shards[0]] = now
        add(shards, of: id, isOfProgram: shard == nil, at: now)
        recent[recent.count - 1].needsSlot = shard != nil && now >= held.warrant.keptUntil
        return true
    }

    private mutating func add(_ shards: [Int], of process: Host.ProcessID, isOfProgram: Bool, at now: Instant)
    {
        guard !shards.isEmpty else { return }
        recent.removeAll { $0.process == process && $0.isOfProgram }
        let span =
            isOfProgram
            ? .seconds(IdentifyPermit.seconds(for: shards.count)) : Self.shardSpan
        recent.append(
            Turn(process: process, shards: shards, isOfProgram: isOfProgram, endsAt: now + span + Self.window)
        )
    }
}
