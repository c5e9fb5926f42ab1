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
    }

    private static let window = Instant.Span.milliseconds(5_250)
    private static let shardSpan = Instant.Span.milliseconds(500)
    /// In milliseconds. A refused identify may restart Discord's window, so all hosts take their further turns at multiples of
    /// this on Discord's clock. Then one of them gets in each time.
    private static let slot: UInt64 = 6_000
    /// Turns of several hosts can collide, so a node that only restarts is waited for.
    private static let patience = Instant.Span.seconds(8)

    /// Whether programs wait for this host instead of asking the node.
    private(set) var areInUse = false
    /// The last turns of this host, whoever gave them.
    private var recent: [Turn] = []
    /// When each shard has had its last own turn, so that one that keeps failing goes last.
    private var givenAt: [Int: Instant] = [:]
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
        // A shard that asks again at once may have met the turn of another host, so the next turn is left to that.
        for index in recent.indices where recent[index].shards == shards && !recent[index].hasFailed {
            (recent[index].endsAt, recent[index].hasFailed) = (
                recent[index].endsAt + .milliseconds(Int(Self.slot)), true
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
        if now >= held.warrant.keptUntil, let clock = process.program.runner.run?.gate.clock, clock.isSet {
            let end = now + Self.window
            let aligned = end + .milliseconds(Int(Self.slot - clock.time(at: end) % Self.slot))
            recent[recent.count - 1].endsAt = max(end + Self.shardSpan, aligned)
        }
        return true
    }

    private mutating func add(_ shards: [Int], of process: Host.ProcessID, isOfProgram: Bool, at now: Instant)
    {
        guard !shards.isEmpty else { return }
        recent.removeAll { $0.process == process && $0.isOfProgram }
        let span = isOfProgram ? .seconds(IdentifyPermit.seconds(for: shards.count)) : Self.shardSpan
        recent.append(
            Turn(process: process, shards: shards, isOfProgram: isOfProgram, endsAt: now + span + Self.window)
        )
    }
}
