import GossipCore
package import Membership
import Sharding

/// What an action lacks for its next step.
struct Lack: Hashable, Sendable {
    /// Follows "Waiting for".
    var awaited: String
    /// Says what is missing and where. It follows a colon.
    var reason: String?
}

/// The one rule of all actions (INV-18, docs/reference/actions.md): no step may leave a shard without a bot, or the mesh without a
/// majority. A drained node counts as switched off.
package struct StepCheck {
    let picture: FleetPicture
    private let voters: [Margin.Voter]
    let drained: Set<NodeID>
    /// The two regions that cannot reach each other.
    private let brokenLink: String?
    var own: NodeID { picture.status.own.id }

    package init(_ assessment: Assessment) {
        let (picture, members) = (assessment.picture, assessment.picture.members.map(\.record))
        (self.picture, voters) = (picture, assessment.judgement.margin.voters)
        brokenLink = assessment.judgement.problems.first { $0.kind == .link }?.subject
        let flags = picture.nodeNotices.values(of: members) { $0.isDrained }
        drained = Set(zip(members, flags).filter { $1 == true }.map(\.0.id))
    }

    // MARK: Shards

    /// What the bot of a shard lacks to give it back, with the other shards of its process.
    /// - Parameter emptied: a node that is about to be drained.
    func release(of holder: ShardPool.Holder, in pool: ShardPool, emptied: NodeID?) -> Lack? {
        let group = pool.shards(ofProcessOf: holder)
        guard emptied != nil || group.contains(where: \.isRunning) else { return nil }
        if pool.health.isMassFailure, group.contains(where: \.isRunning) {
            return Lack(
                awaited: "the other shards to connect",
                reason:
                    "most shards are not connected, so Discord might not let \(pool.name(of: group)) in again"
            )
        }
        // A process with a free place may take a shard, and then identifies those that it has again. A cluster never does.
        let sizes = Dictionary(
            grouping: pool.sessions.filter { !$0.isOfCluster }.map(\.report.process).filter { $0 != 0 }
        ) { $0 }.values
            .map(\.count)
        let again = min(pool.sessions.count - group.count, group.count * (sizes.max() ?? 0))
        return spares(for: group, in: pool, emptied: emptied) ?? identifies(group.count + again, in: pool)
    }

    /// Bots at a drained node cannot take their shards back, so spares must.
    func spares(for holders: [ShardPool.Holder], in pool: ShardPool, emptied: NodeID?) -> Lack? {
        let isClosed = { (node: NodeID) in drained.contains(node) || node == emptied }
        let homeless = holders.filter { isClosed($0.home) }
        guard let place = homeless.first?.homeName else { return nil }
        // These have no bot, or get a spare when their leases end.
        let served = Set(
            (pool.holders.filter { $0.state == .held && $0.shardState != .silent } + homeless).map(\.shard))
        let orphans = (0..<(pool.size?.shards ?? 0)).filter { !served.contains($0) }
        let spares =
            pool.spares - pool.health.sparePlaces.filter { isClosed($0.node) }.reduce(0) { $0 + $1.count }
        let missing = homeless.count + orphans.count - spares
        guard missing > 0 else { return nil }
        let need = homeless.count == 1 ? "needs a spare" : "need \(homeless.count) spares"
        let others = orphans.isEmpty ? "" : " beside those for \(pool.name(of: orphans)), without a bot"
        return Lack(
            awaited: missing == 1 ? "a spare on another host" : "\(missing) spares on other hosts",
            reason: """
                \(pool.name(of: homeless)) at \(emptied == nil ? "the drained node " : "")\(place) \(need)\(others), and \
                \(spares == 0 ? "none waits" : spares == 1 ? "1 waits" : "\(spares) wait") at another node that is not drained
                """)
    }

    func identifies(_ count: Int, in pool: ShardPool) -> Lack? {
        guard count > 0, let budget = pool.budget, budget.available < count else { return nil }
        let minutes = (budget.resetAt.age(of: picture.generatedAt) + 59_999) / 60_000
        return Lack(
            awaited: "identifies",
            reason: """
                that may take \(Phrase.count(count, "identify", "identifies").plain), and the day's budget has \
                \(budget.available) beside its reserve. More come in \(minutes) min
                """)
    }

    /// Why a resize may not begin. A stepwise one stops each bot, and counts on it to come back.
    func resize(_ pool: ShardPool, to shards: Int, _ mode: ResizeMode) -> String? {
        guard pool.resize == nil, shards != pool.size?.shards, !pool.holders.isEmpty else { return nil }
        if let reason = growth(of: pool, to: shards, mode) { return reason }
        guard mode != .live else {
            return identifies(shards, in: pool)?.reason
        }
        guard let first = pool.holders.first(where: { $0.isRunning && drained.contains($0.home) }) else {
            return bots(for: shards, in: pool) ?? identifies(shards, in: pool)?.reason
        }
        let stranded = pool.holders.filter { $0.isRunning && $0.home == first.home }
        let place = first.homeName ?? "another node"
        return """
            the bots of \(pool.name(of: stranded)) would get no new shard, because \(place) \
            is drained. There, run `member-agent drain --evacuate` or `member-agent drain --undo`
            """
    }

    /// A shard whose program says nothing, although its cluster has reported connections before.
    func firstUnprovenShard(of pool: ShardPool) -> Int? {
        let down = Set(
            picture.fleets.flatMap(\.clusters).filter { !$0.isUp && $0.block?.wasProven == true }.map(
                \.identity))
        return pool.holders.first { $0.shardState == .held && down.contains($0.cluster?.identity ?? "") }?
            .shard
    }

    /// A resize may pause for more bots, but not while a process has shards of both numbers.
    private func bots(for shards: Int, in pool: ShardPool) -> String? {
        guard pool.health.standbys.hosts == nil else { return nil }
        let missing = pool.missingBots(for: shards)
        let processes = pool.sessions.map(\.report.process).filter { $0 != 0 }
        guard shards > pool.size?.shards ?? 0, missing > 0, Set(processes).count < processes.count else {
            return nil
        }
        return """
            processes with several shards cannot wait halfway. First start bots for \
            \(Phrase.count(missing, "more shard", "more shards").plain)
            """
    }

    // MARK: This node

    /// Why this voter may not go now. The next voters are chosen without regard to a broken link.
    var bridge: String? {
        guard let brokenLink, isVoter else { return nil }
        return
            "the link between \(brokenLink) is broken, so the majority may need this voter. Repair the link first"
    }

    /// Why this node may not be drained now.
    var drain: String? {
        // In a resize, a bot is neither a holder nor a spare for a moment, so it is unknown which nodes are needed.
        guard let needed = picture.pools.first(where: { $0.resize != nil }), !drained.contains(own) else {
            return nil
        }
        return "the resize of \(needed.name) may need the bots at this node. Let it end, or turn it back"
    }

    /// Why this node may not leave now, even if another one takes its vote.
    var leave: String? {
        if !picture.status.hasMajority, voters.count > 1, isVoter {
            return
                "the voters have no majority, and may need this node to regain it. First follow `member-agent doctor`"
        }
        for pool in picture.pools {
            let running = pool.holders.filter {
                $0.home == own && ($0.isRunning || $0.shardState == .starting)
            }
            guard !running.isEmpty else { continue }
            return """
                \(pool.name(of: running)) would be without a bot. First run `member-agent drain --evacuate`, or stop the \
                bots of this node
                """
        }
        return drain
    }

    /// Whether the other nodes would lose their majority with this one.
    var isVoteNeeded: Bool {
        let staying = voters.count { $0.state == .voting && $0.id != own && !drained.contains($0.id) }
        return picture.status.hasMajority && staying * 2 <= voters.count
            && voters.contains { $0.id == own && $0.state != .diskFailed && $0.state != .restored }
            && picture.members.contains { $0.record.id != own && !$0.record.state.isGone }
    }

    /// What this node lacks to hand over a vote that is needed. The next voters could be those that cannot vote.
    var handover: Lack? {
        guard isVoteNeeded else { return nil }
        let candidates = picture.members.map(\.record).filter { node in
            !node.state.isGone && !drained.contains(node.id) && !voters.contains { $0.id == node.id }
        }
        let failed = zip(candidates, picture.nodeNotices.values(of: candidates) { $0.host.hasFailedDisk })
            .filter { $1 == true }.map { Margin.Voter(id: $0.0.id, name: $0.0.name, state: .diskFailed) }
        // A suspect voter counts as off here, and could still be chosen.
        let gone = Set(picture.members.map(\.record).filter { $0.state.isGone }.map(\.id))
        let known = Set(picture.members.map(\.record.id))
        let unable =
            voters.filter { $0.state != .voting && known.contains($0.id) && !gone.contains($0.id) } + failed
        guard !unable.isEmpty else { return nil }
        return Lack(
            awaited: "nodes that can take over the vote",
            reason: "the majority needs the vote of this node, since \(Margin.reasons(unable).plain)")
    }

    func name(of node: NodeID) -> String {
        picture.members.first { $0.record.id == node }?.record.name ?? "another node"
    }

    var voterNames: [String] { voters.map(\.name) }
    var isVoter: Bool { voters.contains { $0.id == own } }

    /// Whether another node runs that may vote, as far as this one knows. It does not know of `--no-vote`.
    var hasSuccessor: Bool {
        picture.members.map(\.record).contains { node in
            node.id != own && node.state == .alive && !drained.contains(node.id)
                && picture.status.voting.admitted?.contains(node.id) != false
        }
    }

    /// Why no node may be forgotten now; nil if it may.
    package var objectionToForgetting: String? {
        guard !picture.status.hasMajority, !picture.status.voting.voters.isEmpty else { return nil }
        return """
            this node reaches no majority, so the nodes that it holds dead may be running, or may be needed for one. First \
            follow `member-agent doctor`
            """
    }
}

extension ShardPool.Holder {
    /// Whether `exec --processes` runs it, in a process whose shards come and go together.
    var isOfCluster: Bool { report.cluster != 0 }

    var hostedIdentity: String? { isOfCluster ? cluster?.identity : nil }
}

extension ShardPool {
    /// Whether it is unknown where some bot runs, as after a change of coordinator.
    var isUnsettled: Bool { source == .stale || holders.contains { $0.state == .held && !$0.wasHeard } }

    /// The shards whose bots have not been told to stop.
    var sessions: [Holder] { holders.filter { $0.state != .grace } }

    /// Whether `exec --processes` runs all of its shards that were heard.
    package var hasOnlyClusters: Bool {
        holders.contains(where: \.isOfCluster)
            && holders.allSatisfy { $0.isOfCluster || $0.report == SessionReport() }
    }

    var firstDarkShard: Int? {
        let running = Set(holders.lazy.filter(\.isRunning).map(\.shard))
        return (0..<(size?.shards ?? 0)).first { !running.contains($0) }
    }

    func missingBots(for shards: Int) -> Int { shards - holders.count { $0.state == .held } - spares }

    /// A shard, and those that are known to belong to the same process.
    func shards(ofProcessOf holder: Holder) -> [Holder] {
        sessions.filter { other in
            other.shard == holder.shard
                || (holder.report.process == 0
                    ? holder.cluster != nil && other.cluster == holder.cluster
                    : other.report.process == holder.report.process)
        }
    }

    /// `asia #1` if these shards are of one cluster under `exec`, and otherwise their `name`.
    func label(of holders: [Holder]) -> String { clusterName(of: holders) ?? name(of: holders) }

    func label(of shards: [Int]) -> String {
        clusterName(of: holders.filter { shards.contains($0.shard) }) ?? name(of: shards)
    }

    func clusterName(of holders: [Holder]) -> String? {
        guard let cluster = holders.first?.cluster, let number = cluster.number,
            holders.allSatisfy({ $0.isOfCluster && $0.cluster == cluster })
        else { return nil }
        return "\(cluster.fleet) #\(number.value)"
    }

    /// `shard 3`, `shards 0 and 4 of music`
    func name(of holders: [Holder]) -> String { name(of: holders.map(\.shard)) }

    func name(of shards: [Int]) -> String { "s" + Evidence.shards(shards, of: self).plain.dropFirst() }
}
