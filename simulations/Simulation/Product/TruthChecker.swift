import GossipCore
import Membership
import Operations
import Sharding

/// The checker of INV-17: one node's answer agrees with what the simulator knows, or says that the node is cut off.
struct TruthChecker {
    let world: ProductWorld
    let truth: TruthRecord
    let reader: Int
    let assessment: Assessment

    private var now: Double { world.now }
    private var judgement: Judgement { assessment.judgement }
    private var problems: [Problem] { judgement.problems.filter { $0.severity > .notice } }
    private static let tolerance = TruthRecord.tolerance

    /// Whether the node says that it cannot speak for the mesh.
    var isCutOff: Bool { problems.contains { $0.kind == .noMajority || $0.kind == .notKnown } }

    var violation: String? {
        let own = truth.hosts[reader].withoutMajority
        if own.isEstablished(at: now), !isCutOff || judgement.bots == .up {
            return "it hides that it has no majority"
        }
        // A new coordinator waits 45 s for the first beat of a session that it has inherited.
        let mayAwaitBeats =
            truth.withoutCoordinator.isRecent(at: now, plus: 45)
            && truth.shards.contains { $0.troubled.isRecent(at: now) }
            && !problems.contains { $0.kind == .noMajority }
        let link = truth.cutRegions.joined(separator: " and ")
        if truth.cutLink.isEstablished(at: now),
            !problems.contains(where: { $0.kind == .link && $0.subject == link })
        {
            return "it misses the broken link between \(link)"
        }
        // Only a coordinator tells which shards run, and it may be on the other side.
        let mayLackCoordinator =
            truth.cutLink.isRecent(at: now) && truth.cutRegions.contains(world.mesh.hosts[reader].region)
            && !problems.contains { $0.kind == .noMajority }
        if isCutOff {
            return own.isRecent(at: now) || mayAwaitBeats || mayLackCoordinator
                ? nil : "it says that it is cut off"
        }
        // It will say so in a moment, or has just come back.
        if own.isRecent(at: now) { return nil }
        return missedOutage ?? missedHost ?? verdict ?? problems.lazy.compactMap(falseAlarm).first
            ?? problems.lazy.compactMap(wrongStart).first ?? wrongVoters ?? wrongPool
    }

    // MARK: What must be said

    private var missedOutage: String? {
        for (shard, state) in truth.shards.enumerated() where state.failed.isEstablished(at: now) {
            if awaitsFirstBeat(shard), judgement.bots != .up { continue }
            // A bot that was killed before its first beat looks like a living one that beats seldom, and those get 45 s.
            // A node may name no problem for so long, but it may never say that the bots are up.
            if judgement.bots == .up || judgement.isHealthy && !state.unreported.isRecent(at: now, plus: 45) {
                return "it misses the outage of shard \(shard)"
            }
        }
        let hasHang = world.bots.contains { $0.fault?.kind == .hangs }
        let isDark = truth.shards.contains { $0.dark.isEstablished(at: now, plus: hasHang ? 10 : 0) }
        return isDark && judgement.bots == .up ? "it calls the bot up while a shard is offline" : nil
    }

    /// Whether the shard has a grant that is on its way, or has reached no bot. No node can tell that from a bot that does
    /// not report, and has 45 s for its first beat.
    private func awaitsFirstBeat(_ shard: Int) -> Bool {
        guard !world.bots.contains(where: { $0.run?.shard.number == shard }) else { return false }
        let picture = assessment.picture
        guard let holder = picture.pools.first?.holders.first(where: { $0.shard == shard }),
            holder.state == .held, holder.report.gateway == nil
        else { return false }
        // A node repeats a request for some seconds, and each answer counts as a sign of life.
        return holder.lastBeat.age(of: holder.since) < 5_000
            && picture.generatedAt.age(of: holder.since) < 45_000
    }

    private var missedHost: String? {
        func says(_ kinds: Problem.Kind..., of host: Int) -> Bool {
            problems.contains { kinds.contains($0.kind) && subjects(of: host).contains($0.subject) }
        }
        for (host, state) in truth.hosts.enumerated() {
            if state.crashed.isEstablished(at: now), !says(.nodeDead, .nodeSuspect, of: host) {
                return "it misses that \(name(host)) is gone"
            }
            if state.failingDisk.isEstablished(at: now), !state.away.isRecent(at: now), !says(.disk, of: host)
            {
                return "it misses the full disk of \(name(host))"
            }
            if state.idleVoter.isEstablished(at: now), judgement.isHealthy {
                return "it misses that \(name(host)) does not vote"
            }
        }
        // A spare counts as margin once it has waited for a minute beside a running pool.
        let calmSince = max(
            truth.spare.beganAt, truth.shards.map(\.troubled.heldAt).max() ?? 0, lastGapInView)
        if truth.withoutSpare.isEstablished(at: now), truth.spare.heldAt - calmSince > 60 + Self.tolerance,
            now - truth.spare.heldAt < 3_600, !problems.contains(where: { $0.kind == .spares })
        {
            return "it misses the loss of the last spare"
        }
        return nil
    }

    private var verdict: String? {
        let isCalm = !truth.shards.contains { $0.troubled.isRecent(at: now) } && !isClusterTroubled
        return isCalm && judgement.bots != .up ? "it does not call the bot up" : nil
    }

    // MARK: What may be said

    /// A cluster is heard every 15 s.
    private var isClusterTroubled: Bool { truth.troubledCluster.isRecent(at: now, plus: 15) }

    /// Faults in a row can also make a shard identify more than five times without five calm minutes between them.
    private var hasIdentifiedOften: Bool {
        truth.shards.indices.contains { shard in
            let times = world.checker.identifies.filter { $0.shard == shard }.map(\.at).suffix(6) + [now]
            return times.count == 7
                && zip(times, times.dropFirst()).allSatisfy { $1 - $0 < 300 + Self.tolerance }
        }
    }

    private func falseAlarm(_ problem: Problem) -> String? {
        let hosts = truth.hosts.indices.filter { (subjects(of: $0) + ["voters"]).contains(problem.subject) }
            .map {
                truth.hosts[$0]
            }
        let isTrue =
            switch problem.kind {
            case .botDown, .shardDisconnected, .shardStarting:
                problem.shards.allSatisfy { truth.shards[$0].troubled.isRecent(at: now) }
            // Its back-off outlasts the loop by some minutes.
            case .crashLoop: truth.crashLoop.isRecent(at: now, plus: 300) || hasIdentifiedOften
            case .clusterDown: isClusterTroubled
            case .clusterDisconnected:
                truth.shards.contains { $0.dark.isRecent(at: now, plus: 15) } || isClusterTroubled
            case .link:
                truth.cutLink.isRecent(at: now)
                    && problem.subject == truth.cutRegions.joined(separator: " and ")
            case .nodeDead where problem.subject.hasPrefix("region "):
                hosts.allSatisfy { $0.away.isRecent(at: now) }
            case .nodeDead, .nodeSuspect, .nodeLeft:
                hosts.contains { $0.away.isRecent(at: now) } || problem.kind == .nodeDead && isClusterTroubled
            case .nodeAlone:
                truth.hosts.indices.allSatisfy { $0 == reader || truth.hosts[$0].away.isRecent(at: now) }
            case .disk: hosts.contains { $0.failingDisk.isRecent(at: now) }
            case .clock: hosts.contains { $0.wrongClock.isRecent(at: now) }
            case .oldCopy, .margin: hosts.contains { $0.idleVoter.isRecent(at: now) }
            case .spares:
                truth.withoutSpare.isRecent(at: now) && now - truth.spare.heldAt < 3_600 + Self.tolerance
            default: false
            }
        return isTrue ? nil : "it invents \"\(problem.what.plain)\""
    }

    private func wrongStart(_ problem: Problem) -> String? {
        let (earliest, latest): (Double, Double)
        if [.botDown, .shardDisconnected, .shardStarting].contains(problem.kind) {
            let shards = problem.shards.map { truth.shards[$0] }
            earliest = shards.map(\.troubled.roughlyBeganAt).min() ?? now
            // A bot that cannot renew its lease runs on for a while.
            latest = shards.map { max($0.troubled.beganAt, $0.dark.beganAt) }.min() ?? now
        } else if problem.kind == .link {
            (earliest, latest) = (truth.cutLink.roughlyBeganAt, truth.cutLink.beganAt)
        } else if problem.kind == .spares {
            (earliest, latest) = (truth.withoutSpare.roughlyBeganAt, truth.withoutSpare.beganAt)
        } else if let host = truth.hosts.indices.first(where: { name($0) == problem.subject }).map({
            truth.hosts[$0]
        }),
            let spell = [Problem.Kind.nodeDead: host.away, .nodeLeft: host.away, .disk: host.failingDisk][
                problem.kind]
        {
            (earliest, latest) = (spell.roughlyBeganAt, spell.beganAt)
        } else {
            return nil
        }
        guard let since = problem.since else {
            let isWitnessed = lastGapInView < earliest - Self.tolerance && now - latest > Self.tolerance
            return isWitnessed ? "it does not know since when \"\(problem.what.plain)\"" : nil
        }
        let start = now - Double(assessment.picture.generatedAt.age(of: since)) / 1_000
        return (earliest - Self.tolerance...latest + Self.tolerance).contains(start)
            ? nil : "it dates \"\(problem.what.plain)\" at \(start) s, not at \(latest) s"
    }

    /// When no voter last had everything in view. What began before that may have no witness.
    private var lastGapInView: Double {
        let voters = world.voters.map { truth.hosts[$0] }
        let watching = voters.map { max($0.withoutMajority.heldAt, $0.notVoting.heldAt) }.min() ?? now
        let outage = truth.withoutCoordinator
        return max(watching, outage.heldAt - outage.beganAt > 8 ? outage.heldAt : -.infinity)
    }

    // MARK: The margin

    private var wrongVoters: String? {
        let margin = judgement.margin
        for (host, state) in truth.hosts.enumerated() {
            let counts = margin.voters.contains { $0.name == name(host) && $0.state == .voting }
            if counts, state.notVoting.isEstablished(at: now) { return "it counts the vote of \(name(host))" }
            // After a change of voters, each says anew that it votes.
            if !counts, state.voting.isEstablished(at: now), !truth.newVoters.isRecent(at: now),
                !truth.hosts.contains(where: { $0.notVoting.isRecent(at: now) && $0.voting.isRecent(at: now) }
                )
            {
                return "it does not count the vote of \(name(host))"
            }
        }
        return nil
    }

    private var wrongPool: String? {
        guard let pool = judgement.margin.pools.first else { return "its margin lacks the pool" }
        let spent = world.checker.identifies.count { now - $0.at > Self.tolerance }
        guard let left = pool.identifiesLeft, (900 - spent...1_000 - spent).contains(Int(left)) else {
            return "it shows \(pool.identifiesLeft ?? 0) identifies left after \(spent)"
        }
        // While a shard is free, bots that wait for it come and go.
        guard !truth.shards.contains(where: { $0.troubled.isRecent(at: now) }),
            !truth.withoutCoordinator.isRecent(at: now)
        else { return nil }
        for (host, state) in truth.hosts.enumerated() where now - state.sparesChangedAt > Self.tolerance {
            let shown = pool.places.first { $0.node == name(host) }?.spares ?? 0
            if shown != state.spares {
                return "it shows \(shown) spares at \(name(host)), not \(state.spares)"
            }
        }
        return nil
    }

    /// The subjects of the problems that can be about a host.
    private func subjects(of host: Int) -> [String] {
        [name(host), "", "region \(world.mesh.hosts[host].region)"]
    }

    private func name(_ host: Int) -> String { world.mesh.hosts[host].name }
}
