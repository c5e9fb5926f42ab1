import GossipCore
import Membership
import Sharding

/// Tells an incident: what has happened, who is affected, what Rollcall is doing, and what the operator has to do. An alert is
/// repeated when `what` or the consequences change, so nothing that counts down stands in them.
extension Incident {
    func problem(_ evidence: Evidence) -> Problem {
        let words = Words(incident: self, evidence: evidence)
        var problem = words.problem
        problem.isBeingRepaired = action == .wait
        return problem
    }
}

private struct Words {
    let incident: Incident
    let evidence: Evidence

    private var impact: Incident.Impact { incident.impacts[0] }
    private var who: Affected { evidence.affected(impact.shards, of: impact.pool) }
    private func hosts(_ nodes: [NodeID]) -> Phrase {
        .list(Set(nodes).map(evidence.name(of:)).sorted { $0.plain < $1.plain })
    }

    var problem: Problem {
        switch incident.cause {
        case .hostLost(let host): return loss(of: host)
        case .failed(let count):
            let what =
                count > 1 ? who.verb("keeps failing", "keep failing") : who.verb("has failed", "have failed")
            return outage(
                .botDown, what,
                count > 1
                    ? "The program has ended at least \(count) times within three minutes."
                    : "The program has ended.",
                check: "Fix the bot, or deploy its former version.")
        case .offline(let homes):
            return outage(
                .botDown, "\(who.are) down",
                homes.isEmpty ? "No process has started." : "The last process ran at \(hosts(homes)).",
                check: "Read the bot's log.")
        case .hung(let homes):
            return outage(
                .shardDisconnected, "\(who.are) hung",
                "The program at \(hosts(homes)) shows no sign of life.",
                check: "Read the bot's log, and restart it.")
        case .disconnected(let homes, let codes, let isEverywhere):
            let closed: Phrase = codes.isEmpty ? "" : " Close code: \(.list(codes.map { "\($0)" }))."
            return outage(
                .shardDisconnected, "\(who.are) disconnected from Discord",
                isEverywhere
                    ? "Most shards fail together, so none is moved.\(closed)"
                    : "Reported at \(hosts(homes)).\(closed)",
                check: isEverywhere
                    ? "Check Discord's status, your network, and the bot's last deploy."
                    : "Read the bot's log, and check that host's network.")
        case .noLogin(let homes):
            return outage(
                .shardStarting, who.verb("has not logged in", "have not logged in"),
                "The program at \(hosts(homes)) started over a minute ago, and has attached its adapter.",
                check: "Read the bot's log, and look at what it does before its login.")
        case .otherVersions(let versions, let homes, let deployed):
            return warning(
                .versions,
                "\(who.name) at \(hosts(homes)) \(who.verb("runs", "run")) \(.list(versions.map { "\(command: $0)" })), but the other clusters run \(command: deployed)",
                "No deploy is under way. The last one missed a host or stopped halfway, or a process has restarted with new code.",
                "Put the version that you want on every host, and run \(deploy)")
        case .otherVersionOnDisk(let homes, let deployed):
            return Problem(
                .versions, impact.pool.name, .notice,
                "The code at \(hosts(homes)) is not \(command: deployed), which the clusters run",
                why: "A failover goes there only if no other host has room.",
                remedy: "Unless you are about to deploy, update the code there.")
        case .halfDeployed:
            return warning(
                .versions, "The last deploy stopped halfway",
                "\(who.name) still \(who.verb("runs", "run")) the former code.",
                "Put the version that you want on every host, and run \(deploy)")
        case .unfinishedDeploy(let facts): return unfinished(facts)
        case .missedDeploy(let homes):
            return warning(
                .versions, "\(who.name) at \(hosts(homes)) may run old code",
                "The last deploy did not reach \(hosts(homes)).", "Update the code there, and run \(deploy)")
        case .failingCommands(let homes):
            return warning(
                .failingCommands, "Most commands of \(who.name) fail",
                "For a minute, their handlers have raised errors or given no answer in time. Rollcall restarts nothing for that.",
                "Read the bot's log at \(hosts(homes)), and check what the commands depend on, such as a database."
            )
        case .crashes(let failure, let cluster):
            var problem = warning(
                .crashes, "\(who.name) \(who.verb("keeps", "keep")) crashing",
                "The program has failed at least three times within an hour. Rollcall starts it again each time.",
                "Fix the bot, and deploy it with \(deploy). \(.failure(failure, of: cluster, in: evidence.picture))"
            )
            problem.crashedShards = impact.shards
            return problem
        case .cannotStart(let homes, let last):
            let failure: Phrase =
                last.map { " \(.failure($0.failure, of: $0.cluster, in: evidence.picture))" } ?? ""
            return warning(
                .cannotStart, "\(hosts(homes)) cannot run the bot\(PoolProblems.suffix(impact.pool))",
                "Every start or trial there has failed, so it would be of no use in a failover. All clusters run elsewhere.",
                "Repair the bot's code or image there, and restart \(command: "member-agent exec").\(failure)"
            )
        }
    }

    private func unfinished(_ facts: UnfinishedDeploy) -> Problem {
        let ending: Phrase =
            switch facts.ending {
            case .failed: "has failed"
            case .cancelled: "was cancelled"
            case .interrupted: "was interrupted at \(evidence.name(of: facts.leader))"
            }
        let extent: Phrase =
            if impact.shards.isEmpty { "No old process is left." } else if facts.hasSpread {
                "It stopped halfway: \(who.name) still \(who.verb("runs", "run")) the former code."
            } else { "All clusters run their old processes." }
        let version = facts.culprit?.failure.version ?? ""
        let code: Phrase = version.isEmpty ? "The new code" : "Version \(command: version)"
        let failure: Phrase =
            facts.culprit.map { ". \(.failure($0.failure, of: $0.cluster, in: evidence.picture))" } ?? ""
        var problem = warning(
            .deploy, "The last deploy\(PoolProblems.suffix(impact.pool)) \(ending)",
            "\(extent) \(code) may still be on the disks, and then any process that starts will run it.",
            "Put the version that you want on every host, and run \(deploy)\(failure)")
        if !facts.failingShards.isEmpty {
            problem.consequences = [
                "Most commands of \(evidence.affected(facts.failingShards, of: impact.pool).name) fail"
            ]
        }
        problem.crashedShards =
            facts.culprit.flatMap { $0.failure.isOutage ? $0.cluster.shardIDs : nil } ?? []
        problem.isCertain = facts.ending != .interrupted
        return problem
    }

    private var deploy: Phrase {
        let name = impact.pool.name
        return
            "\(command: "member-agent restart --all" + (name == ShardApplication.defaultName ? "" : " --application \(name)"))"
    }

    private func warning(_ kind: Problem.Kind, _ what: Phrase, _ why: Phrase, _ remedy: Phrase) -> Problem {
        Problem(kind, impact.pool.name, .warning, what, why: why, remedy: remedy)
    }

    /// - Parameter check: what to do unless Rollcall repairs it.
    private func outage(_ kind: Problem.Kind, _ predicate: String, _ why: Phrase, check: Phrase) -> Problem {
        Problem(
            kind, impact.pool.name, .down, shards: impact.shards, "\(subject(impact)) \(predicate)",
            why: why + response,
            remedy: incident.action == .wait ? "You need not act now." : room.map { "Make \($0)" } ?? check)
    }

    private var response: Phrase {
        switch impact.response {
        case .moves, .restarts: " Rollcall starts a new process."
        case .startsStandby(let homes):
            " A standby is starting at \(hosts(homes)), and takes over when it answers."
        case .willTryStandby:
            " Rollcall starts a standby after \(Int(evidence.settings.moveAfter.seconds)) s."
        case .lacksRoom: " No host has room for a new process."
        case .nothing: ""
        }
    }

    /// How to make the room that is missing.
    private var room: Phrase? {
        var missing = 0
        for case .lacksRoom(let processes) in incident.impacts.map(\.response) { missing += processes }
        guard missing > 0 else { return nil }
        let drained = evidence.drainedNodes
        let undo: Phrase =
            drained.isEmpty
            ? ""
            : "run \(command: "member-agent drain --undo") at \(.list(drained.map { "\(node: $0)" }, "or")), "
        return
            "room for \(.count(missing, "more process", "more processes")): \(undo)start the bot on a host, or raise --processes or --max-processes."
    }

    /// `asia #2 and #4 (20 guilds)`
    private func subject(_ impact: Incident.Impact) -> Phrase {
        let who = evidence.affected(impact.shards, of: impact.pool)
        let counts = who.clusters.compactMap {
            evidence.watches[impact.pool.application]?.clusters.guilds(of: $0)
        }
        guard counts.count == who.clusters.count,
            who.clusters.flatMap(\.shardIDs).count == impact.shards.count
        else { return who.name }
        let guilds = counts.reduce(0, +)
        return "\(who.name) (\(grouped(guilds)) \(guilds == 1 ? "guild" : "guilds"))"
    }

    /// `12,000`
    private func grouped(_ number: Int) -> String {
        number < 1_000 ? "\(number)" : grouped(number / 1_000) + "," + "\(1_000 + number % 1_000)".dropFirst()
    }

    private func loss(of host: MemberRecord) -> Problem {
        var (consequences, secondsLeft) = ([Phrase](), 0)
        for impact in incident.impacts {
            let who = evidence.affected(impact.shards, of: impact.pool)
            if case .moves(let targets, let seconds) = impact.response {
                consequences.append(
                    "\(subject(impact)) \(who.are) moving to \(targets.isEmpty ? "\(who.verb("another host", "other hosts"))" : hosts(targets))"
                )
                secondsLeft = max(secondsLeft, seconds)
            } else {
                consequences.append("\(subject(impact)) \(who.are) down: no other host has room")
            }
        }
        let name: Phrase = "\(node: host.name)"
        let remedy: Phrase =
            room.map { "Bring \(name) back now, or make \($0)" }
            ?? (consequences.isEmpty
                ? "\(evidence.blocks.allSatisfy(\.isUp) ? "No cluster waits for it. " : "")Start it again, or check its network."
                : "About \(secondsLeft) s left. You need not act now; bring \(name) back later.")
        var problem = Problem(
            .nodeDead, host.name, consequences.isEmpty ? .warning : .down, "\(name) stopped answering",
            why: "The host or its node (\(host.gossip.description)) is down or cut off.",
            remedy:
                "\(remedy) If \(name) is gone for good: \(command: Phrase.command("forget", [host.name]))",
            consequences: consequences)
        for impact in incident.impacts {
            problem.explains[impact.pool.name, default: []].formUnion(impact.shards)
        }
        return problem
    }
}
