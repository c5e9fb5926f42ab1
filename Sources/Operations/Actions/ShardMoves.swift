import GossipCore
import Membership
import Sharding

/// Follows the shards that a restart or an evacuation takes from their bots: the present one until it has soaked, and all
/// former ones until the end.
struct ShardMoves: Sendable {
    enum Progress {
        /// The bot still has the shard.
        case asking(ShardRequest, awaited: String)
        case waiting(String)
        case soaking(String)
        /// With a sentence for each shard that has moved.
        case done([String])
        case failed(String)
    }

    private struct Key: Hashable, Comparable {
        var application: String
        var shard: Int

        static func < (left: Key, right: Key) -> Bool {
            (left.application, left.shard) < (right.application, right.shard)
        }
    }

    private struct Move {
        var application: String
        var holder: ShardPool.Holder
        var reason: LeaveReason
        /// nil if the bot stops before the next one starts.
        var standbys: StandbyOrder?
        /// nil if no bot is expected to take the shard.
        var soak: Instant.Span?
        /// The sessions that ran before. Any may belong to the same process.
        var running: [Int: WallTime]
        /// The shards whose bots reported a connection. For these it is not enough that the next bot beats.
        var connected: Set<Int>
        /// Shards that have moved before, and may go along.
        var excused: [Int]
        var hadFatalCode: Bool
        var stableSince: Instant?
    }

    /// The node of the last bot on the shard that is awaited, or that has failed.
    private(set) var lastHome: String?
    private var move: Move?
    private var isStandingBy = false
    /// The shard whose bot has been asked to leave, and has not done so yet.
    private(set) var leaving: String?
    /// The bots that have connected a shard since it moved.
    private var successors: [Key: ShardPool.Holder] = [:]

    /// Changes whenever the next bots get on with loading their guilds.
    private(set) var loading: [Int] = []

    mutating func begin(
        _ holder: ShardPool.Holder, in pool: ShardPool, _ reason: LeaveReason, standbys: StandbyOrder?,
        soak: Instant.Span?
    ) {
        // A process with a free place may have taken a shard before its own turn came.
        let process = holder.report.process
        let excused = pool.sessions.filter {
            $0.report.process == process && (process != 0 || $0.home == holder.home)
                && successors.removeValue(forKey: Key(application: pool.name, shard: $0.shard)) != nil
        }
        let running = pool.sessions.filter { $0.isRunning || $0.shard == holder.shard }.map {
            ($0.shard, $0.since)
        }
        move = Move(
            application: pool.name, holder: holder, reason: reason, standbys: standbys, soak: soak,
            running: Dictionary(running) { first, _ in first },
            connected: Set(pool.sessions.filter { $0.shardState == .connected }.map(\.shard)),
            excused: excused.map(\.shard),
            hadFatalCode: pool.health.fatalCode != nil)
    }

    /// What has gone wrong with a shard that has moved; nil while all of them run.
    mutating func trouble(in pools: [ShardPool]) -> Progress? {
        var waiting: Progress?
        lastHome = move == nil ? nil : lastHome
        for pool in pools {
            let sessions = Dictionary(pool.sessions.map { ($0.shard, $0) }) { first, _ in first }
            for (key, successor) in successors.filter({ $0.key.application == pool.name }).sorted(by: {
                $0.key < $1.key
            }) {
                let holder = sessions[key.shard]
                guard holder?.since != successor.since || holder?.isRunning == false else { continue }
                lastHome = successor.homeName
                let name = pool.name(of: [key.shard])
                guard holder?.since == successor.since else {
                    return .failed("The new bot of \(name) has lost it again")
                }
                if let reason = Self.refusal(holder?.closeCode, of: name) { return .failed(reason) }
                waiting = .waiting("\(name) to connect again")
            }
        }
        return waiting
    }

    /// Call it between `begin` and the end of that move, while there is no `trouble`.
    mutating func follow(in pools: [ShardPool], at now: Instant) -> Progress {
        guard let move, let pool = pools.first(where: { $0.name == move.application }) else {
            return .done([])
        }
        let sessions = Dictionary(pool.sessions.map { ($0.shard, $0) }) { first, _ in first }
        let (target, name) = (move.holder, pool.name(of: [move.holder]))
        self.move?.stableSince = nil
        lastHome = sessions[target.shard]?.homeName ?? lastHome
        leaving = sessions[target.shard]?.since == target.since ? name : nil
        isStandingBy = leaving != nil && move.standbys != nil
        if isStandingBy, let order = move.standbys {
            leaving = nil
            return follow(order, for: target, in: pool)
        }
        if leaving != nil {
            return .asking(
                .release(pool.application, shard: target.shard, since: target.since, move.reason),
                awaited: "the bot of \(name) to stop")
        }
        guard let soak = move.soak else { return finish(["S\(name.dropFirst()) has no bot"]) }
        let shards = move.running.keys.sorted()
        func isUp(_ holder: ShardPool.Holder) -> Bool {
            holder.isRunning
                && (holder.report.loadingGuilds == 0 || holder.since == move.running[holder.shard])
                && (holder.shardState == .connected || !move.connected.contains(holder.shard))
        }
        let moved = shards.compactMap { sessions[$0] }.filter {
            isUp($0) && $0.since != move.running[$0.shard]
        }
        for holder in moved { successors[Key(application: pool.name, shard: holder.shard)] = holder }
        if let dark = ([target.shard] + shards).first(where: { sessions[$0].map(isUp) != true }) {
            lastHome = sessions[dark]?.homeName ?? lastHome
            let name = pool.name(of: [dark])
            if let reason = failure(of: dark, sessions[dark], in: pool, move) { return .failed(reason) }
            guard let holder = sessions[dark] else { return .waiting("a bot to take \(name)") }
            guard holder.isRunning, holder.report.loadingGuilds > 0 else {
                return .waiting("\(name) to connect")
            }
            loading = [Int(holder.report.loadingGuilds)]
            return .waiting("\(name) to load \(Phrase.count(loading[0], "guild", "guilds").plain)")
        }
        let since = move.stableSince ?? now
        self.move?.stableSince = since
        guard now - since >= soak else { return .soaking("\(name) to stay up for \(Int(soak.seconds)) s") }
        if move.reason == .restart, target.report.process != 0,
            sessions.values.contains(where: { $0.report.process == target.report.process })
        {
            lastHome = target.homeName
            return .failed("The bot of \(name) has not restarted")
        }
        for shard in move.excused { successors[Key(application: pool.name, shard: shard)] = sessions[shard] }
        return finish(
            moved.map {
                "S\(pool.name(of: [$0]).dropFirst()) is \($0.shardState.rawValue) at \($0.homeName ?? "another node")"
            })
    }

    /// The bot still runs, and is not touched before its standbys are ready.
    private mutating func follow(_ order: StandbyOrder, for holder: ShardPool.Holder, in pool: ShardPool)
        -> Progress
    {
        let (summary, process) = (pool.health.standbys, pool.shards(ofProcessOf: holder))
        let name = pool.name(of: process)
        lastHome = nil
        if let failure = summary.failure, failure.serial == order.serial {
            return .failed(
                "The standby for \(name) has ended before it was ready, and the former bot runs on")
        }
        loading = [summary.count, summary.ready, summary.loadingGuilds]
        let awaited =
            summary.count < process.count
            ? "a standby for \(name)"
            : summary.ready == summary.count
                ? "the switch of \(name)"
                : summary.loadingGuilds > 1
                    ? "the standby for \(name) to load \(summary.loadingGuilds) guilds"
                    : "the standby for \(name) to get ready"
        return .asking(
            .succeed(pool.application, shard: holder.shard, since: holder.since, order), awaited: awaited)
    }

    /// The identity of the cluster that is moving.
    var cluster: String? { move?.holder.cluster?.identity }

    /// The node of the standby that is awaited, or that has failed.
    var standbyNode: NodeID? { isStandingBy ? move?.standbys?.node : nil }

    /// Why a shard will not come back by itself.
    private func failure(of shard: Int, _ holder: ShardPool.Holder?, in pool: ShardPool, _ move: Move)
        -> String?
    {
        guard holder?.since != move.running[shard] else { return nil }
        // A refused bot usually exits at once, and then only the pool remembers the code.
        let isOfOther = pool.holders.contains { $0.shard != shard && $0.closeCode == pool.health.fatalCode }
        let code = holder?.closeCode ?? (move.hadFatalCode || isOfOther ? nil : pool.health.fatalCode)
        let name = pool.name(of: [shard])
        if let reason = Self.refusal(code, of: name) { return reason }
        return pool.health.loops.contains { $0.shard == shard } ? "The bot of \(name) keeps crashing" : nil
    }

    private static func refusal(_ code: CloseCode?, of name: String) -> String? {
        code.flatMap { $0.isFatal ? "Discord refuses \(name) with close code \($0.number)" : nil }
    }

    private mutating func finish(_ sentences: [String]) -> Progress {
        (move, lastHome) = (nil, nil)
        return .done(sentences)
    }
}
