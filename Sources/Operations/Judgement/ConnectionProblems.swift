import GossipCore
import Membership
import Sharding

/// Shards that have a bot and no connection to Discord, and the causes that a coordinator can tell.
enum ConnectionProblems {
    /// From a bot's turn to identify until its start counts as stuck.
    private static let startSeconds = 60.0
    /// How long a cluster is up on trust before that is pointed out.
    private static let reportSeconds = 20.0

    static func find(_ pool: ShardPool, _ evidence: Evidence) -> [Problem] {
        let shards: [Problem?] =
            refused(pool).map { [$0] } ?? [
                disconnected(pool, evidence), starting(pool, evidence), loops(pool, evidence),
            ]
        return
            (shards + [
                token(pool, evidence), unreported(pool, evidence),
                WitnessProblem.find(pool, evidence) ?? WitnessPrice.missingSigns(pool, evidence),
            ]).compactMap(\.self)
    }

    private static func refused(_ pool: ShardPool) -> Problem? {
        guard let code = pool.health.fatalCode else { return nil }
        let more = pool.resize?.formerShards ?? 2 * (pool.size?.shards ?? 1)
        let (cause, remedy): (Phrase, Phrase) =
            switch code.number {
            case 4_004:
                ("its token is invalid, or was reset", "Give the bot its current token, and restart it.")
            case 4_010:
                (
                    "the number of shards is invalid",
                    "Use the number that Discord recommends: \(command: "member-agent resize \(pool.name) N")"
                )
            case 4_011:
                (
                    "a shard has too many guilds",
                    "Start more bots, and run \(command: "member-agent resize \(pool.name) \(more)")"
                )
            case 4_012: ("its API version is invalid", "Update the bot's library.")
            case 4_013: ("its intents are invalid", "Correct the intents in the bot's code.")
            default:
                (
                    "it may not use one of its intents",
                    "Enable the intent in Discord's developer portal, or remove it."
                )
            }
        return Problem(
            .shardDisconnected, pool.name, .down, shards: Array(0..<(pool.size?.shards ?? 0)),
            "Discord refuses the bot\(PoolProblems.suffix(pool)) with close code \(Int(code.number)): \(cause)",
            why: "Another process would be refused too, so no shard is moved, and retries are slowed down.",
            remedy: remedy)
    }

    private static func disconnected(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        let dark = pool.holders.filter {
            $0.state == .held && $0.isHung || $0.shardState == .disconnected || isRetrying($0, pool, evidence)
        }
        guard !dark.isEmpty else { return nil }
        if dark.contains(where: { $0.closeCode?.isBan == true }) { return banned(dark, pool, evidence) }
        if dark.allSatisfy(\.isOfCluster), let diagnosis = Diagnosis(pool, evidence) {
            return diagnosis.disconnection(of: dark).problem(evidence)
        }
        let codes = Set(dark.compactMap { $0.closeCode?.number }).sorted()
        let closed: Phrase = codes.isEmpty ? "" : " Close code: \(.list(codes.map { "\(Int($0))" }))."
        let state = dark.allSatisfy(\.isHung) ? "hung" : "disconnected from Discord"
        let seconds = Int(evidence.settings.moveAfter.seconds)
        let move: Phrase =
            seconds == 0 ? "" : " A spare takes over after \(seconds) s; start one if none is waiting."
        let isMass = pool.health.isMassFailure && !dark.allSatisfy(\.isHung)
        return Problem(
            .shardDisconnected, pool.name, .down, shards: dark.map(\.shard),
            "\(Evidence.shards(dark.map(\.shard), of: pool)) \(dark.count == 1 ? "is" : "are") \(state)",
            why: isMass
                ? "Most shards fail together, so none is moved.\(closed)"
                : "Reported at \(evidence.location(of: dark)).\(closed)",
            remedy: isMass
                ? "Check Discord's status, your network, and the bot's last deploy."
                : "Read the bot's log.\(move)")
    }

    private static func banned(_ dark: [ShardPool.Holder], _ pool: ShardPool, _ evidence: Evidence) -> Problem
    {
        let hosts = evidence.location(of: dark.filter { $0.closeCode?.isBan == true })
        let seconds = Int(evidence.settings.moveAfter.seconds)
        let move: Phrase =
            seconds == 0
            ? "" : " A process on another host takes over after \(seconds) s, unless most hosts are banned."
        return Problem(
            .shardDisconnected, pool.name, .down, shards: dark.map(\.shard),
            "\(evidence.affected(dark.map(\.shard), of: pool).name) cannot answer: Discord's REST API has banned a host",
            why:
                "It refuses all requests from \(hosts), as after 10,000 answers of 401, 403 or 429 in ten minutes.",
            remedy:
                "Look for such answers in the bot's log, and remove their cause. The ban ends by itself.\(move)"
        )
    }

    /// An attempt to connect again does not end the problem.
    private static func isRetrying(_ holder: ShardPool.Holder, _ pool: ShardPool, _ evidence: Evidence)
        -> Bool
    {
        holder.shardState == .starting && evidence.watches[pool.application]?.isCut(holder.shard) == true
    }

    private static func starting(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        let starting = pool.holders.filter {
            $0.shardState == .starting && !isRetrying($0, pool, evidence)
                && !evidence.isRestarting($0, in: pool)
        }
        // A library may be ready only when all shards of its process have identified.
        let lastTurns = Dictionary(
            starting.filter { $0.report.process != 0 }.map { ($0.report.process, $0.turnAt) },
            uniquingKeysWith: max)
        let stuck = starting.filter {
            let turn = lastTurns[$0.report.process] ?? $0.turnAt
            return evidence.age(of: max(turn, $0.darkSince ?? $0.since)) >= startSeconds
        }
        guard !stuck.isEmpty else { return nil }
        let who = evidence.affected(stuck.map(\.shard), of: pool)
        return Problem(
            .shardStarting, pool.name, .down, shards: stuck.map(\.shard),
            "\(who.name) \(who.are) still starting",
            why: "The bot's turn to identify was over a minute ago.",
            remedy: "Read the bot's log at \(evidence.location(of: stuck)).")
    }

    private static func loops(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        // A shard that has run for a minute has probably recovered, though its back-off lasts longer.
        let loops = pool.health.loops.filter { loop in
            !pool.holders.contains {
                $0.shard == loop.shard && [.connected, .held].contains($0.shardState)
                    && evidence.age(of: $0.turnAt) > startSeconds
            }
        }
        guard !loops.isEmpty else { return nil }
        let isDark = loops.contains { loop in
            !pool.holders.contains { $0.shard == loop.shard && [.connected, .held].contains($0.shardState) }
        }
        let application = pool.name == ShardApplication.defaultName ? "" : " --application \(pool.name)"
        let who = evidence.affected(loops.map(\.shard), of: pool)
        var problem = Problem(
            .crashLoop, pool.name, isDark ? .down : .warning, shards: loops.map(\.shard),
            "\(who.name) \(who.verb("identifies", "identify")) again and again",
            why:
                "The bot at \(evidence.names(of: loops.map(\.node))) crashes or is disconnected after each start. Its identifies are slowed down, to keep enough for the others.",
            remedy:
                "Read the bot's log. Once it is repaired, end the wait with \(command: "member-agent restart --all\(application)")"
        )
        if !who.clusters.isEmpty { problem.explains = [pool.name: Set(problem.shards)] }
        return problem
    }

    private static func unreported(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        let held = pool.holders.filter { $0.shardState == .held && $0.wasHeard }
        let running = Set(held.compactMap(\.cluster?.identity))
        let clusters = evidence.blocks.filter {
            running.contains($0.identity)
                && evidence.age(of: max($0.since, pool.resumedAt ?? $0.since)) >= reportSeconds
        }
        let lost = clusters.filter { $0.down == .disconnected && $0.block?.wasProven == true }
        guard lost.isEmpty else {
            return Problem(
                .unreported, pool.name, .down, Evidence.areDown(lost),
                why:
                    "The program runs, but no longer reports a connection. It hangs before its login, or has lost its adapter.",
                remedy:
                    "Read the bot's log. If you have removed the adapter on purpose: \(command: Phrase.command("forget-cluster", lost.map(\.identity)))"
            )
        }
        let trusted = Set(clusters.filter { $0.isUp && $0.block?.wasProven == false }.map(\.identity))
        let mute = held.filter { trusted.contains($0.cluster?.identity ?? "") }
        guard !mute.isEmpty else { return nil }
        return Problem(
            .unreported, pool.name, .notice,
            "The program at \(evidence.location(of: mute)) has never reported a connection",
            why:
                "It hangs before its login, or has no adapter. Without one, a library may run all shards in each process, and answer each message several times.",
            remedy:
                "Attach the adapter for the bot's library. A program that reads SHARDS itself can report with \(command: "member-agent notify")."
        )
    }

    private static func token(_ pool: ShardPool, _ evidence: Evidence) -> Problem? {
        pool.health.refusedToken.map { node in
            Problem(
                .botToken, pool.name, .warning,
                "Discord refuses the bot token\(PoolProblems.suffix(pool)) at \(evidence.name(of: node))",
                why: "It is wrong, or was reset. Rollcall counts the identifies by itself meanwhile.",
                remedy: "Give that node the current token, and restart it.")
        }
    }
}

extension ResizeStall {
    package var explanation: Phrase {
        switch cause {
        case .noIdentifies: "Too few identifies are left today."
        case .notStopped: "The former bot of shard \(shard) has not stopped."
        case .notConnected: "Shard \(shard) does not connect to Discord."
        case .noBot: "No bot takes shard \(shard)."
        case .notReady: "The bot of shard \(shard) does not get ready for the new number."
        case .standbyFailed: "The standby for shard \(shard) has ended before it was ready. Read its log."
        case .noTurn: "Other bots take all turns to identify."
        }
    }
}
