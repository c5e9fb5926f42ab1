import GossipCore
import Membership
import Sharding

/// Shards without a bot, and pools that run out of shards or identifies.
enum PoolProblems {
    static func find(_ pool: ShardPool, _ evidence: Evidence) -> [Problem] {
        let connections = ConnectionProblems.find(pool, evidence)
        guard let size = pool.size else { return connections + unknownSize(pool, evidence) }
        // Refused bots exit, so their shards are free. That is no further problem.
        let missing = pool.health.fatalCode == nil ? bots(pool, size, evidence) : []
        let outages = (connections + missing).map { problem in
            var problem = problem

            if let advice = evidence.lastFailure(on: problem.shards, of: pool) {
                problem.remedy = "\(problem.remedy) \(advice)"
            }
            return problem
        }
        let programs = (Diagnosis(pool, evidence)?.faultsOfPrograms ?? []).map { $0.problem(evidence) }.filter
        { new in !outages.contains { $0.kind == new.kind } }
        // A new coordinator learns of commands and generations from the next beats.
        let former =
            pool.sessions.allSatisfy(\.wasHeard) ? [] : evidence.watches[pool.application]?.problems ?? []
        let unconfirmed = former.filter { old in
            [.failingCommands, .versions].contains(old.kind) && !programs.contains { $0.kind == old.kind }
        }
        return outages + programs + unconfirmed + limits(pool, size) + droppedExtras(pool)
            + LoadProblems.find(pool, evidence) + restLimit(pool)
    }

    private static func restLimit(_ pool: ShardPool) -> [Problem] {
        guard pool.health.isAtRestLimit, pool.holders.contains(where: \.isRunning) else { return [] }
        return [
            Problem(
                .restLimit, pool.name, .warning, "Requests\(suffix(pool)) to Discord wait for the REST limit",
                why:
                    "Processes keep asking for more than their shares of --rest-limit, so commands may answer late.",
                remedy:
                    "Send fewer requests, or ask Discord for a higher global limit and raise --rest-limit.")
        ]
    }

    private static func droppedExtras(_ pool: ShardPool) -> [Problem] {
        let shards = pool.holders.filter { $0.state == .held && $0.report.isExtraDropped }.map(\.shard)
        guard !shards.isEmpty else { return [] }
        return [
            Problem(
                .extra, pool.name, .warning,
                "\(Evidence.shards(shards, of: pool)) \(shards.count == 1 ? "sends" : "send") too much extra data",
                why: "It is dropped, and the leases are renewed as usual.",
                remedy:
                    "Keep the field \"extra\" of a beat within \(SessionReport.largeExtraBytesMax >> 10) KiB of JSON."
            )
        ]
    }

    /// Names the application, if there are several.
    static func suffix(_ pool: ShardPool) -> String {
        pool.name == ShardApplication.defaultName ? "" : " of \(pool.name)"
    }

    private static func name(_ pool: ShardPool) -> String {
        pool.name == ShardApplication.defaultName ? "the pool" : "the pool of \(pool.name)"
    }

    private static func unknownSize(_ pool: ShardPool, _ evidence: Evidence) -> [Problem] {
        // Somebody who configured nothing for shards may not use them.
        guard pool.name != ShardApplication.defaultName || evidence.findings.isAskedForShards else {
            return []
        }
        return [
            Problem(
                .poolSize, pool.name, .down, "Bots get no shards: the size of \(name(pool)) is unknown",
                why: "Neither --max-shards nor Discord says how many shards there are.",
                remedy: """
                    Set --max-shards on all nodes. Or give two of them the bot's token, and one asks Discord. If they have it, \
                    look for Discord's answer in their logs.
                    """)
        ]
    }

    /// Shards without a bot, in one problem. Those that a dead node took along are told with that node.
    private static func bots(
        _ pool: ShardPool, _ size: PoolSize, _ evidence: Evidence
    ) -> [Problem] {
        let silent = pool.holders.filter { evidence.isSilent($0, in: pool) }
        let held = Set(pool.holders.filter { $0.state != .grace }.map(\.shard))
        // Shards are free for a moment while they move. Those below both counts always need a bot.
        let expected =
            pool.resize.map { pool.health.stall == nil ? 0 : min($0.formerShards, size.shards) }
            ?? size.shards
        let watch = evidence.watches[pool.application]
        let down = Set(
            evidence.darkBlocks(of: pool).flatMap(\.shards).filter { $0 < pool.resize?.formerShards ?? 0 })
        // So does a cluster that has failed.
        let missing = (0..<size.shards).filter {
            !held.contains($0) && ($0 < expected || watch?.hasFailed($0) == true || down.contains($0))
        }
        let free = missing.count
        let failed = pool.holders.filter { evidence.isRestarting($0, in: pool) }
        guard pool.wasUsed, !silent.isEmpty || free > 0 || !failed.isEmpty else { return [] }
        let offline = (failed + silent).map(\.shard) + missing
        if let diagnosis = Diagnosis(pool, evidence) {
            return [diagnosis.outage(of: offline).problem(evidence)]
        }
        let drained = free == 0 ? [] : evidence.drainedNodes
        let undo: Phrase =
            drained.isEmpty
            ? ""
            : """
            Bots get no shard at \(.list(drained.map { "\(node: $0)" })), because of a drain. If they wait there, run \
            \(command: "member-agent drain --undo") on that host. Otherwise:\(" ")
            """
        let isLeased = missing.allSatisfy { shard in pool.holders.contains { $0.shard == shard } }
        let wait: Phrase? =
            free > 0 && pool.spares >= free && isLeased
            ? "Spares wait, and take over when the former leases have ended, within \(evidence.takeoverSeconds) s."
            : nil
        if free == size.shards {
            let what = size.shards == 1 ? "its shard" : "any of its \(size.shards) shards"
            return [
                Problem(
                    .botDown, pool.name, .down, shards: missing,
                    "The bot\(suffix(pool)) is down: no process reports for \(shards: what, of: pool)",
                    why: "Either no process runs, or none reaches its node. Both are offline in Discord.",
                    remedy: wait ?? """
                        \(undo)See whether the bot's processes run. If not, read their logs, and start them. If they do, check their \
                        Rollcall secret and the address of their node.
                        """)
            ]
        }
        let count = offline.count
        var what: [Phrase] = []
        if !failed.isEmpty {
            what.append(
                "\(Evidence.shards(failed.map(\.shard), of: pool)) \(failed.count == 1 ? "has" : "have") not come back"
            )
        }
        if !silent.isEmpty {
            what.append(
                "\(Evidence.shards(silent.map(\.shard), of: pool)) \(silent.count == 1 ? "is" : "are") not heard"
            )
        }
        if free > 0 {
            what.append("\(Evidence.shards(missing, of: pool)) \(free == 1 ? "has" : "have") no bot")
        }
        var homes: [NodeID] = []
        var unknown = 0
        for shard in offline {
            guard let home = evidence.watches[pool.application]?.outage(of: shard)?.node else {
                unknown += 1
                continue
            }
            if !homes.contains(home) { homes.append(home) }
        }
        let trace: Phrase =
            homes.isEmpty ? "" : "Last heard at \(.list(homes.map(evidence.name(of:)))). "
        let restart: Phrase =
            !failed.isEmpty
            ? "Its process was started again, and is not connected yet. Read the bot's log there."
            : pool.spares > 0
                ? "Read the bot's log there. A spare takes over within \(evidence.takeoverSeconds) s of its last beat."
                : "Read the bot's log there, and restart it, or start it on another host."
        let room: Phrase =
            pool.spares > 0
            ? ""
            : " Under \(command: "member-agent exec"), add a host, or raise --processes, --max-processes or --shards."
        let each = ShardPool.processes(of: pool.holders.filter(\.isOfCluster)).map(\.count).max() ?? 1
        let start: Phrase =
            wait
            ?? "Start \(.count((unknown + each - 1) / each, "more process", "more processes")) of the bot.\(room)"
        return [
            Problem(
                .botDown, pool.name, .down, shards: offline, .list(what),
                why:
                    "\(trace)The bot \(count == silent.count ? "may be" : "is") offline in \(count == 1 ? "its" : "their") guilds.",
                remedy: "\(undo)\(unknown == 0 ? restart : homes.isEmpty ? start : "\(restart) \(start)")"
            )
        ]
    }

    private static func limits(_ pool: ShardPool, _ size: PoolSize) -> [Problem] {
        var problems: [Problem] = []
        if let budget = pool.budget,
            budget.left < max(UInt64(size.shards), budget.total / 10, IdentifyPacer.reserve + 1)
        {
            let isSpent = budget.left <= IdentifyPacer.reserve
            let left = "\(budget.left) of \(budget.total) identifies"
            let setting = pool.discord == nil ? " If Discord allows more, set --identifies-per-day." : ""
            problems.append(
                Problem(
                    .identifies, pool.name, isSpent ? .down : .warning,
                    isSpent
                        ? "No more shard\(suffix(pool)) can start today"
                        : "Only \(left)\(suffix(pool)) are left today",
                    why: isSpent
                        ? "\(left) are left, and Rollcall keeps the last \(Int(IdentifyPacer.reserve)) for you."
                        : "Each start of a shard costs one. Without them no bot can start before tomorrow.",
                    remedy: "Stop the bot that starts again and again. Running bots go on.\(setting)"))
        }
        return problems + count(of: pool, size)
    }

    /// Whether the pool has the number of shards that it should have.
    private static func count(of pool: ShardPool, _ size: PoolSize) -> [Problem] {
        func problem(_ severity: Problem.Severity, _ what: Phrase, _ why: Phrase, _ remedy: Phrase)
            -> [Problem]
        {
            [Problem(.resize, pool.name, severity, what, why: why, remedy: remedy)]
        }
        if let resize = pool.resize {
            let what: Phrase =
                "\(shards: "The pool", of: pool) goes from \(resize.formerShards) to \(size.shards) shards, \(resize.movedShards) moved"
            if resize.missingBots > 0, resize.unableBots == 0 {
                return problem(
                    .warning, what,
                    "The next ones wait for \(.count(resize.missingBots, "more bot", "more bots")).",
                    "Start them. Or go back: \(command: "member-agent resize \(pool.name) \(resize.formerShards)")"
                )
            }
            if resize.unableBots > 0 {
                return problem(
                    .warning, what,
                    "\(.count(resize.unableBots, "bot", "bots")) cannot change to the new number while running.",
                    "Let their shards restart one after the other: \(command: "member-agent resize \(pool.name) \(size.shards)")"
                )
            }
            if let stall = pool.health.stall {
                return problem(
                    .warning, what, "It has stopped. \(stall.explanation)",
                    "It continues when that is repaired. Or go back: \(command: "member-agent resize \(pool.name) \(resize.formerShards)")"
                )
            }
            return problem(.notice, what, "", "")
        }
        guard let next = pool.wishedShards, next > size.shards else { return setting(pool, size) }
        let growsItself = pool.growsTo.map { next <= $0 } ?? false
        let command = "member-agent resize \(pool.name) \(next)"
        let byItself = "It grows by itself after ten minutes, or at the next --grow-hours."
        let remedy: Phrase
        if pool.nodeLoads.isEmpty {
            let start = "Start \(next - size.shards) more bots"
            remedy =
                growsItself
                ? "\(byItself) \(start), or let an autoscaler do it."
                : "\(start), then run \(command: command)"
        } else {
            let shortage = pool.load.shortage(growingFrom: size.shards, to: next, isLive: true)
            let room: Phrase = shortage.map { "First add a host: \(StepCheck.words(for: $0)). " } ?? ""
            remedy = growsItself ? "\(room)\(byItself)" : "\(room)Run \(command: command + " --live")"
        }
        return problem(
            .warning, "\(shards: "The pool", of: pool) should grow from \(size.shards) to \(next) shards",
            reasonToGrow(pool, size), remedy)
    }

    private static func reasonToGrow(_ pool: ShardPool, _ size: PoolSize) -> Phrase {
        if let recommended = pool.discord?.recommendedShards, recommended > size.shards {
            return "Discord recommends \(recommended)."
        }
        if pool.holders.contains(where: \.report.hasFullShard) {
            return
                "The fullest one has over 80 % of the \(Int(PoolSize.guildsPerShardMax)) guilds that Discord allows."
        }
        let slow = pool.holders.filter(\.report.hasSlowLoop).map(\.shard)
        return
            "\(Evidence.shards(slow, of: pool)) \(slow.count == 1 ? "answers" : "answer") users too late. \(LoadProblems.delay(of: pool.load.lagging))"
    }

    /// After a `resize` the setting may stay, since it counts only for a new pool.
    private static func setting(_ pool: ShardPool, _ size: PoolSize) -> [Problem] {
        guard let configured = pool.configuredShards, configured != size.shards else { return [] }
        return [
            Problem(
                .maxShards, pool.name, .notice,
                "--max-shards is \(configured), but \(shards: name(pool), of: pool) has \(size.shards)",
                why: "The setting counts only for a new pool.",
                remedy: """
                    After a resize, set --max-shards to \(size.shards) on each host. If you meant to change the pool: \
                    \(command: "member-agent resize \(pool.name) \(configured)")
                    """)
        ]
    }
}

extension Evidence {
    /// The shard of a bot that is not heard is free after this time.
    var takeoverSeconds: Int { Int((settings.shardTerms.promise + settings.shardTerms.grace).seconds) }

    func darkBlocks(of pool: ShardPool) -> [ShardBlock] {
        blocks.filter { !$0.isUp && !$0.isRetired }.compactMap(\.block).filter {
            $0.application == pool.application
        }
    }

    /// The latest failure that can explain a problem of these shards.
    fileprivate func lastFailure(on shards: [Int], of pool: ShardPool) -> Phrase? {
        let shards = Set(shards)
        let found = blocks.compactMap {
            cluster -> (cluster: FleetPicture.Cluster, failure: ClusterFailure)? in
            guard let block = cluster.block, block.application == pool.application,
                !shards.isDisjoint(with: block.shards),
                let failure = picture.failures[cluster.identity].first, failure.isOutage,
                (cluster.isUp ? now : cluster.since).age(of: failure.at) < 60_000
            else { return nil }
            return (cluster, failure)
        }
        return found.max { $0.failure.at < $1.failure.at }.map {
            .failure($0.failure, of: $0.cluster, in: picture)
        }
    }

    /// Whether a process is starting on a shard whose cluster has failed.
    func isRestarting(_ holder: ShardPool.Holder, in pool: ShardPool) -> Bool {
        holder.shardState == .starting && watches[pool.application]?.hasFailed(holder.shard) == true
    }

    func isSilent(_ holder: ShardPool.Holder, in pool: ShardPool) -> Bool {
        holder.state == .held && !isLost(holder) && holder.shardState == .silent && !holder.isHung
            && !isAwaited(holder, in: pool)
    }

    /// Whether a new coordinator has not heard a bot yet, and the bot's next beat may still come.
    private func isAwaited(_ holder: ShardPool.Holder, in pool: ShardPool) -> Bool {
        guard holder.state == .held, holder.shardState == .silent else { return false }
        guard let outage = watches[pool.application]?.outage(of: holder.shard) else { return true }
        return !holder.wasHeard && outage.age(at: picture.now) < .seconds(45)
    }

    /// The shards of a pool, by what is known of their bots.
    struct Tally {
        /// Connected or held.
        var running = 0
        var held = 0
        var disconnected = 0
        /// The bot identifies, or waits for its turn to do so.
        var starting = 0
        var unheard = 0
        var total = 0
    }

    func tally(_ pools: [ShardPool]) -> Tally {
        var tally = Tally()
        for pool in pools {
            let shards = pool.size?.shards ?? 0
            tally.total += shards
            let unproven = Set(darkBlocks(of: pool).filter(\.startsWithAdapter).flatMap(\.shards))
            for holder in pool.holders where holder.shard < shards && holder.state != .grace {
                switch isLost(holder) ? .silent : holder.shardState {
                case .free: break
                case .starting: tally.starting += 1
                case .connected: tally.running += 1
                case .held where unproven.contains(holder.shard): tally.starting += 1
                case .held: (tally.running, tally.held) = (tally.running + 1, tally.held + 1)
                case .silent where !holder.isHung: tally.unheard += 1
                case .disconnected, .silent: tally.disconnected += 1
                }
            }
        }
        return tally
    }

    /// Whether a coordinator took over, and has not heard all bots yet.
    var isHandover: Bool {
        picture.pools.contains { pool in pool.holders.contains { isAwaited($0, in: pool) } }
    }
}
