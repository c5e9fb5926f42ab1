import GossipCore
import Membership
import Sharding

/// What keeps the voters from deciding, and what that means for the bots.
enum VoterProblems {
    static func find(_ evidence: Evidence, _ margin: Margin) -> [Problem] {
        let status = evidence.picture.status
        var problems =
            quarrel(evidence) + admission(evidence) + NearLimit.all(evidence.findings.usage).map(\.problem)
        let unable = unable(evidence, margin)
        if let unable { problems.append(unable) }
        problems += RestoredVoters.problems(margin)
        switch status.pendingReason {
        case .noFounder: problems.append(noVoters(evidence))
        case .noMajority, .quarrel:
            guard !status.hasMajority, unable == nil else { break }
            // Across a broken link a voter hears no coordinator, tries to become one, and is outbid.
            if status.pendingReason == .noMajority, evidence.isBehindBrokenLink,
                margin.votingCount == margin.voters.count
            {
                break
            }
            var problem = noMajority(evidence)
            // Halfway through a recovery, a second `recover-voters` would found a third mesh.
            if let other = status.voting.quarrel?.lineage { problem.remedy = adoption(of: other) }
            problems.append(problem)
        case .votersFull:
            problems.append(
                Problem(
                    .voters, "", .warning, "The voters cannot store more numbers",
                    why: "The mesh is too large for this version.",
                    remedy:
                        "New clusters work without a number. Give bots lasting names, so that they keep theirs."
                ))
        case .damagedRoll:
            problems.append(
                Problem(
                    .voters, "", .warning, "The list of numbers is damaged",
                    why: "The disk of a voter is damaged, or was restored from an old copy.",
                    remedy: """
                        New clusters get no number. Keep all state directories: they have the numbers. To write the list anew, \
                        stop all nodes. On \(node: margin.voters.first?.name ?? status.own.name), run \
                        \(command: "member-agent recover-voters"), and start the node. On each other node, run the \
                        \(command: "adopt") command that it prints, and start the node.
                        """))
        case .deciding: break
        }
        if evidence.findings.isDrained, evidence.findings.isVoteNeeded, status.hasMajority {
            problems.append(
                Problem(
                    .drained, "vote", .warning, "Stopping this node would stop the bots of the other hosts",
                    why: "It is drained, but the majority needs its vote.",
                    remedy: """
                        Another node must run that is admitted, not drained, and without --no-vote. Then repeat \
                        \(command: "member-agent drain")
                        """))
        }
        return problems
    }

    /// Enough voters run, but too few of them can vote.
    private static func unable(_ evidence: Evidence, _ margin: Margin) -> Problem? {
        let total = margin.voters.count
        let able = margin.voters.count { $0.state == .voting || $0.state == .catchingUp }
        guard able * 2 <= total, margin.voters.count(where: { $0.state != .off }) * 2 > total else {
            return nil
        }
        let isUsed = evidence.needsShards
        let stops = isUsed && !evidence.settings.shardTerms.runsWithoutMajority
        let effect =
            stops
            ? (evidence.clustersRunOn ? "No cluster can move" : "The bots are stopping")
            : isUsed ? "Two bots may run one shard" : "New clusters get no number"
        let remedy: Phrase =
            RestoredVoters.needRecovery(margin)
            ? RestoredVoters.recovery(margin)
            : """
            Repair the disks that failed, and start the voters that are off. The voters need \(total / 2 + 1) to decide. If \
            too many disks are lost for good: \(command: "member-agent recover-voters --help")
            """
        return Problem(
            .noMajority, "", isUsed ? .down : .warning,
            "\(effect): \(able) of \(.count(total, "voter", "voters")) can vote",
            why: "\(Margin.reasons(margin.voters)).",
            remedy: remedy
        )
    }

    private static func adoption(of lineage: Lineage) -> Phrase {
        """
        If the other mesh is the recovered one, stop this node, run \(command: "member-agent adopt " + lineage.description), and start \
        the node. Otherwise start the missing voters.
        """
    }

    /// Warns if too few admitted nodes are alive to replace lost voters.
    private static func admission(_ evidence: Evidence) -> [Problem] {
        guard let admitted = evidence.picture.status.voting.admitted else { return [] }
        let missing = admitted.subtracting(evidence.living.map(\.id))
        let livingAdmitted = admitted.count - missing.count
        let wanted = max(3, evidence.picture.status.voting.voters.count)
        // Nodes of another mesh must come over before they can be admitted.
        guard livingAdmitted < min(wanted, evidence.living.count),
            evidence.picture.status.voting.quarrel == nil
        else { return [] }
        let off = evidence.picture.members.filter {
            missing.contains($0.record.id) && $0.record.state != .forgotten && !evidence.isReplaced($0)
        }
        let names = off.map { evidence.name(of: $0.record.id) }
        // A host that lost its state is listed twice, and `admit` takes no ambiguous name.
        let replaced = evidence.picture.members.filter { $0.record.state.isGone && evidence.isReplaced($0) }
            .map(\.record.name)
        let forget: Phrase =
            replaced.isEmpty ? "" : "First run \(command: Phrase.command("forget", replaced)). "
        let start: Phrase = off.isEmpty ? "" : "Of these, start your own again: \(.list(names)). "
        let candidates = evidence.living.filter {
            evidence.picture.status.voting.admitted?.contains($0.id) == false
        }.map(\.name)
        let admit: Phrase =
            candidates.isEmpty
            ? "Or add hosts with the code that \(command: "member-agent init") prints."
            : "For other hosts of yours, run this at a voter, with only their names: \(command: Phrase.command("admit", candidates.sorted()))"
        return [
            Problem(
                .voters, "admitted", .warning,
                "Only \(.count(livingAdmitted, "living node can be a voter", "living nodes can be voters"))",
                why: livingAdmitted < 3
                    ? "If one more is lost, bots may get no shards." : "A missing voter cannot be replaced.",
                remedy: "\(forget)\(start)\(admit)"
            )
        ]
    }

    private static func noVoters(_ evidence: Evidence) -> Problem {
        let remedy: Phrase =
            if !evidence.findings.network.hiddenPeers.isEmpty {
                "Set \(command: "advertise") on the nodes behind NAT first. They choose the voters when they reach each other."
            } else if let founder = evidence.settings.founder {
                """
                Start \(founder), the first host of --join: it chooses them, unless it has --no-vote. If that host is gone, \
                restart one other node with \(command: "--bootstrap-expect 1").
                """
            } else if evidence.picture.status.voting.isFounding {
                "Start as many nodes as --bootstrap-expect says, each with --join to another one."
            } else if let command = evidence.settings.newMeshCommand {
                """
                This host was set up for a mesh, and has no state of it. It founds no other by itself. If you still have its \
                state directory, stop the node, and put that back. Otherwise start the other hosts, and check that they reach this \
                one (UDP port 9189) with the same group key. After `rotate-key` or `recover-voters`, give \
                \(command: "member-agent init --join") a new code. Only if no other host has that mesh, run \
                \(command: command), and restart the node. A new mesh gives all numbers again.
                """
            } else if let lineage = evidence.picture.status.voting.awaitedLineage {
                """
                This node joins only the mesh \(lineage.description). Check that it reaches the hosts of --join (UDP port 9189). If \
                that mesh is gone, remove `lineage` from the configuration, and restart the node. If you chose the mesh with \
                \(command: "member-agent adopt"), stop the node, and choose another one.
                """
            } else {
                """
                If there is a mesh already, check that this node reaches the hosts of --join (UDP port 9189) and has their group \
                key. If those hosts are gone, name others there. Only for a new mesh, start one node with \
                \(command: "--bootstrap-expect 1").
                """
            }
        return Problem(
            .noVoters, "", .warning, "There are no voters yet",
            why: "Until then no bot gets a shard, and no cluster a number.", remedy: remedy)
    }

    private static func noMajority(_ evidence: Evidence) -> Problem {
        let voters = evidence.picture.status.voting.voters
        let missing = voters.filter { voter in
            evidence.picture.members.first { $0.record.id == voter }?.record.state != .alive
        }
        let needed = voters.count / 2 + 1
        let terms = evidence.settings.shardTerms
        let isUsed = evidence.needsShards
        let effect: Phrase =
            if !isUsed {
                evidence.picture.pools.isEmpty || terms.runsWithoutMajority
                    ? "" : " Without a majority, bots that hold shards stop too."
            } else if terms.runsWithoutMajority {
                " Bots run on, but no new one gets a shard, and new clusters get no number."
            } else if evidence.clustersRunOn {
                " Its own clusters run on until a successor answers, so do not restart them. The state of the others is unknown.\(WitnessPrice.withoutMajority(evidence))"
            } else {
                """
                 Its bots stop within \(Int(terms.promise.seconds)) s, and no bot gets a shard there. New clusters get no number.
                """
            }
        guard voters.count - missing.count < needed else {
            return Problem(
                .noMajority, "", .warning, "The voters cannot decide",
                why: "Enough of them are alive, but their last decision timed out.",
                remedy:
                    "They keep trying. If this lasts, check the load of their hosts, and UDP between them.")
        }
        // Each node can speak only for itself: it may be the one that is cut off.
        let node: Phrase = "\(node: evidence.picture.status.own.name)"
        let reach: Phrase = "reaches only \(voters.count - missing.count) of \(voters.count) voting nodes"
        let what: Phrase =
            if !isUsed {
                "New clusters get no number: \(node) \(reach)"
            } else if terms.runsWithoutMajority {
                "Two bots may run one shard: \(node) \(reach)"
            } else if evidence.clustersRunOn {
                "\(node) is cut off, or other hosts are down: it \(reach)"
            } else {
                "The bots of \(node) are stopping: it \(reach)"
            }
        let names = missing.map(evidence.name(of:)).sorted { $0.plain < $1.plain }
        return Problem(
            .noMajority, "", isUsed ? .down : .warning, what,
            why: """
                \(.list(names)) \(missing.count == 1 ? "does" : "do") not answer. \
                \(missing.count == 1 ? "It is" : "They are") down, or \(node) is cut off.\(effect)
                """,
            remedy: """
                Open the view on the host of \(.list(names, "or")). If one of them still has a majority, mend the network of \(node). Else \
                start these nodes with their state directories: once \(needed) of \(voters.count) run, all is well again. \
                If their disks are lost for good: \(command: "member-agent recover-voters --help")
                """)
    }

    private static func quarrel(_ evidence: Evidence) -> [Problem] {
        let voting = evidence.picture.status.voting
        guard let quarrel = voting.quarrel else { return [] }
        let (name, address) = (evidence.name(of: quarrel.member), quarrel.address.description)
        guard let yielding = quarrel.yielding else {
            let kept = (voting.hasMajority ? voting.lineage : nil) ?? quarrel.lineage
            return [
                Problem(
                    .quarrel, "", .warning, "Node \(name) belongs to another mesh",
                    why:
                        "It has the same group key, and the address \(address). The two meshes find out which one goes on.",
                    remedy: """
                        Wait some seconds. If they stay apart, as after recover-voters, stop the nodes of the mesh that has no \
                        majority, run \(command: "member-agent adopt " + kept.description) \
                        on each, and start them.
                        """
                )
            ]
        }
        let isOurs = yielding == voting.lineage
        return [
            Problem(
                .quarrel, "", .down,
                isOurs
                    ? "The bots of this mesh are stopping: it met another one"
                    : "The bots of another mesh are stopping",
                why: """
                    Node \(name) at \(address) has the same group key, but belongs to another mesh. Bots of both \
                    would run the same shards, so \(isOurs ? "this" : "the other") one gives out none. Its lineage is \
                    \(quarrel.lineage.description), this one's \(voting.lineage?.description ?? "unknown").
                    """,
                remedy: """
                    Choose the mesh that keeps its numbers. In the other one, do this on most of its voters: stop the node, run \
                    \(command: "member-agent adopt LINEAGE") with the lineage of the mesh that you keep, and start the node. \
                    If those voters are lost, as after recover-voters, do it on each node that is left of that mesh.
                    """)
        ]
    }
}
