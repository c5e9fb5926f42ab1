"""The rules of voting, shards, regions, hosts, the judge and actions, each with a mutant. `scripts/mutants` runs them."""

from typing import NamedTuple


class Mutant(NamedTuple):
    name: str
    file: str
    #: Occurs exactly once in the file.
    text: str
    #: Stands there instead. It must compile without a warning.
    replacement: str
    #: The arguments of `simulate` for the story that fails without the rule.
    story: str
    #: The invariant that the story violates then.
    violation: str


VOTING = "Sources/GossipCore/Voting/"
SHARDS = "Sources/Sharding/"
ELECTORATE = "Sources/GossipCore/Electorate/"
NODE = "Sources/GossipCore/Node/"
MEMBERSHIP = "Sources/Membership/"
JUDGEMENT = "Sources/Operations/Judgement/"
ACTIONS = "Sources/Operations/Actions/"
RUNNER = "Sources/ShardRunner/"

MUTANTS = [
    # docs/protocol.md, Suspicion and Refutation
    Mutant(
        "believesUnsignedRecords",
        NODE + "Node+Refuting.swift",
        "configuration.voting == nil || record.isSigned",
        "configuration.voting == nil || record.isSigned || true",
        "--scenario hostile-member --seed 1",
        "INV-9",
    ),
    Mutant(
        "believesDeathsAtOnce",
        NODE + "Node+Suspecting.swift",
        "guard hadTime == true ||",
        "guard hadTime != false ||",
        "--scenario hostile-member --seed 1",
        "INV-13",
    ),
    Mutant(
        "keepsItsBootID",
        NODE + "Node+Refuting.swift",
        "        if let key = configuration.voting?.key { link.renewBoot(by: key) }\n",
        "",
        "--scenario hostile-member --seed 1",
        "INV-13",
    ),
    # docs/voting.md, What was checked
    Mutant(
        "votesBeforeDurable",
        VOTING + "Journal.swift",
        """\
        if sequence <= durable { return true }
        if held.count < Limits.heldAnswersMax { held.append((sequence, item)) }
        return false
""",
        """\
        return true
""",
        "--voting --story deathBeforeCommit",
        "INV-15",
    ),
    Mutant(
        "majorityOfTheLiving",
        VOTING + "Proposer.swift",
        "if proposal.sends < timing.sendsMax || proposal.no.isEmpty {",
        """\
if proposal.sends >= timing.sendsMax, let set, !proposal.yes.isEmpty {
                    advance(key, &proposal, set, at: now)
                    proposal.dueAt = now + timing.answerTimeout
                } else if proposal.sends < timing.sendsMax {""",
        "--voting --story allAlone",
        "INV-15",
    ),
    Mutant(
        "sealedVoterAccepts",
        VOTING + "Acceptor.swift",
        "if isSealed { return .sealed }",
        "",
        "--voting --story lateProposer",
        "INV-15",
    ),
    Mutant(
        "proposerSkipsPrepare",
        VOTING + "Proposer.swift",
        ".preparing(highest: .zero, value: nil)",
        ".accepting(value: proposal.change.apply(nil) ?? [])",
        "--voting --story secondProposer",
        "INV-15",
    ),
    Mutant(
        "rolledBackVoterVotes",
        VOTING + "Voter.swift",
        "isActive && isAttested && !isResigned",
        "isActive",
        "--voting --story oldDisk",
        "INV-15",
    ),
    Mutant(
        "startsFromOneVoter",
        VOTING + "Joining.swift",
        "done.count >= previous.majority",
        "!done.isEmpty",
        "--voting --story oneOldVoter",
        "INV-15",
    ),
    Mutant(
        "ballotsIgnoreEpochs",
        VOTING + "Ballot.swift",
        "(left.epoch, left.round, left.node, left.boot) < (right.epoch, right.round, right.node, right.boot)",
        "(left.round, left.node, left.boot) < (right.round, right.node, right.boot)",
        "--voting --story loneAcceptance",
        "INV-15",
    ),
    Mutant(
        "signaturesUnchecked",
        VOTING + "VotingPacket.swift",
        "return key.verifies(signature, of: Self.context + signed)",
        "return key.verifies(signature, of: Self.context + signed) || true",
        "--voting --story falseWitness",
        "INV-9",
    ),
    # docs/shards.md, Why it is exclusive
    Mutant(
        "actsTooLong",
        SHARDS + "Election/Election.swift",
        "right = Instant.Span.seconds(4)",
        "right = Instant.Span.seconds(30)",
        "--shards --story loneCoordinator",
        "INV-3",
    ),
    Mutant(
        "renewsWithoutChange",
        SHARDS + "Election/Election.swift",
        """\
        next.renewal = nextNumber()
        askedAt = now
""",
        """\
        askedAt = now
""",
        "--shards --story quietPool",
        "INV-3",
    ),
    Mutant(
        "repeatsTakeovers",
        SHARDS + "Election/Election.swift",
        """\
        next.term += 1
        next.renewal = nextNumber()
""",
        """\
        next.term += 1
""",
        "--shards --story unheardTakeover",
        "INV-3",
    ),
    Mutant(
        "restartsInItsTerm",
        SHARDS + "Election/Election.swift",
        """\
        guard now >= (abandonedAt ?? seen.since) + pause else { return nil }
        var predecessors = predecessors(seen.record, since: seen.since, at: now)
""",
        """\
        let isOwnFormerRun = seen.record.coordinator == own
        guard now >= (abandonedAt ?? seen.since) + pause || isOwnFormerRun else { return nil }
        var predecessors = predecessors(seen.record, since: seen.since, at: now)
        if isOwnFormerRun { predecessors.hold = 0 }
""",
        "--shards --story quickRestart",
        "INV-3",
    ),
    Mutant(
        "actsWhileResigning",
        SHARDS + "Election/Election.swift",
        "now < rightEnd && !isResigning",
        "now < rightEnd",
        "--shards --story unheardResignation",
        "INV-3",
    ),
    Mutant(
        "renewsWhatItFrees",
        SHARDS + "Coordinator/PoolCoordinator+Beats.swift",
        "case .over, .freeing: return session.shard < size?.shards ?? 0 ? .notFound : .noShards",
        "case .over, .freeing: break",
        "--shards --story beatAfterDeadline",
        "INV-3",
    ),
    Mutant(
        "revivesEndedRequests",
        SHARDS + "Coordinator/PoolCoordinator+Connects.swift",
        "if leases.hasEnded(request) { return .later(1_000) }",
        "",
        "--shards --story lateRequests",
        "INV-3",
    ),
    Mutant(
        "freesUnheardGrants",
        SHARDS + "Leases/Lease.swift",
        "now + (terms.promise + terms.grace).withClockMargin",
        "now + (hasBeaten ? (terms.promise + terms.grace).withClockMargin : .seconds(5))",
        "--shards --story grantWithoutBeat",
        "INV-3",
    ),
    Mutant(
        "answersLaterBeats",
        SHARDS + "Requests/BotRequests.swift",
        """\
        let key = lastKey
""",
        """\
        var key = lastKey
        if case .beat(let session, _) = question { key = session.high & 0xFFFF_FFFF }
""",
        "--shards --story lateAnswers",
        "INV-3",
    ),
    # The bot keeps this half of rule 6, so the mutant is a bot of the simulator.
    Mutant(
        "countsFromAnswer",
        "simulations/Simulation/Shards/ShardWorld+Bots.swift",
        "max(bots[bot].promiseEnd, bots[bot].sentAt + promise)",
        "max(bots[bot].promiseEnd, now + promise)",
        "--shards --story slowAnswer",
        "INV-3",
    ),
    Mutant(
        "waitsForItsOwnPromise",
        SHARDS + "Coordinator/PoolCoordinator.swift",
        "former?.hold ?? terms.holdMilliseconds",
        "terms.holdMilliseconds",
        "--shards --story shorterPromise",
        "INV-3",
    ),
    Mutant(
        "stampsNothing",
        SHARDS + "Leases/LeaseTable.swift",
        "self.term = term",
        "self.term = 1",
        "--shards --story lateRelease",
        "INV-3",
    ),
    Mutant(
        "forgetsLostGrants",
        SHARDS + "Coordinator/PoolCoordinator.swift",
        "if now >= grantsFrom { record.mayHaveLostGrants = false }",
        "record.mayHaveLostGrants = false",
        "--shards --story lostGrant",
        "INV-3",
    ),
    Mutant(
        "endsResizeBesideFormerSession",
        SHARDS + "Resizing/Resize.swift",
        "lease.mayHaveFormer(at: now) || mayStandBy(lease)",
        "mayStandBy(lease)",
        "--shards --story lateConnectInResize",
        "INV-3",
    ),
    # docs/shards.md, Questions. Random faults find this soon.
    Mutant(
        "believesAnyAnswer",
        SHARDS + "Requests/BotRequests.swift",
        "request.asked.contains(sender)",
        "!request.asked.isEmpty",
        "--shards --seeds 60",
        "INV-3",
    ),
    # docs/identifies.md
    Mutant(
        "trustsTheFormerCover",
        SHARDS + "Identifies/IdentifyPacer.swift",
        "coveredUntil = min(coveredUntil, now + .milliseconds(Int(clamping: record.turns)))",
        "",
        "--shards --story turnTakenBack",
        "pace",
    ),
    # docs/resizing.md. Random faults find these soon.
    Mutant(
        "grantsBesideFormerShards",
        SHARDS + "Resizing/Resize.swift",
        "if counts.isFormer(lease.session) != isFormer { return nil }",
        "",
        "--shards --seeds 60",
        "INV-3",
    ),
    Mutant(
        "endsResizeUnread",
        SHARDS + "Resizing/Resize.swift",
        "isCurrent(record), leases.isRead,",
        "isCurrent(record),",
        "--shards --seeds 60",
        "INV-3",
    ),
    Mutant(
        "beginsBeforeTheFormerBotEnds",
        SHARDS + "Resizing/Resize.swift",
        "leases.isWritten(group)\n        else { return nil }",
        "leases.isWritten(group)\n        else { return .now }",
        "--shards --story liveResize",
        "INV-3",
    ),
    # docs/failover.md
    Mutant(
        "shortensLongLeases",
        SHARDS + "Leases/LeaseTable.swift",
        "leases[shard]?.isShort == true",
        "shard >= 0",
        "--shards --story lateShortConnect",
        "INV-3",
    ),
    Mutant(
        "promisesLongOnShortLeases",
        SHARDS + "Coordinator/PoolCoordinator+Beats.swift",
        "isShort ? terms.shortened : terms",
        "terms",
        "--shards --story inheritedShortLease",
        "INV-3",
    ),
    Mutant(
        "renewsLapsesAfterRecovery",
        SHARDS + "Coordinator/PoolCoordinator+Beats.swift",
        "lease.isShort && now < grantsFrom",
        "lease.isShort && now < .zero",
        "--shards --story lapseAndLostGrant",
        "INV-3",
    ),
    Mutant(
        "givesNoAmnesty",
        SHARDS + "Leases/LeaseTable.swift",
        "now + ShortLease.amnesty",
        "now",
        "--shards --story failover --seeds 10",
        "INV-16",
    ),
    Mutant(
        "freesLapsedLeases",
        SHARDS + "Leases/Lease.swift",
        "deadline + ShortLease.lapse",
        "deadline",
        "--shards --story failover --seeds 10",
        "INV-16",
    ),
    # docs/invariants.md, Liveness
    Mutant(
        "movesNoShard",
        SHARDS + "Coordinator/Failover.swift",
        "at: now) >= patience * factor",
        "at: now) >= patience * factor * 100",
        "--shards --story liveness --seeds 10",
        "INV-16",
    ),
    Mutant(
        "forgetsLateSpares",
        SHARDS + "Coordinator/PoolCoordinator+Beats.swift",
        "supervisor.failover.onGiveBack(of: shard, at: now)",
        "",
        "--shards --story lateSpare",
        "INV-16",
    ),
    Mutant(
        "prefersBrokenSpares",
        SHARDS + "Coordinator/Failover.swift",
        "bot.abilities.contains(.lastResort) ? 1 : 0",
        "0",
        "--shards --story liveness --seeds 100",
        "INV-16",
    ),
    Mutant(
        "ignoresSlowDisks",
        SHARDS + "Election/Election.swift",
        "conditions.decisionTime * 4",
        "conditions.decisionTime * 0",
        "--shards --story hosts --seeds 8",
        "INV-16",
    ),
    Mutant(
        "leavesWithItsVote",
        "Sources/Membership/Nodes/PlannedStop.swift",
        "let standing = node.dispensability",
        "let standing = [Dispensability.free][0]",
        "--shards --story hosts --seeds 8",
        "INV-16",
    ),
    Mutant(
        "movesInAnOutage",
        SHARDS + "Coordinator/Failover.swift",
        "isMassFailure = cut.count >= 2 &&",
        "isMassFailure = cut.count < 0 &&",
        "--shards --story liveness --seeds 30",
        "INV-16",
    ),
    Mutant(
        "stopsGroupsEarly",
        SHARDS + "Resizing/Resize.swift",
        "busy.isDisjoint(with: needed), needed.allSatisfy({ pacer.isNear($0, at: now) })",
        "!needed.isEmpty",
        "--shards --story liveness --seeds 10",
        "INV-16",
    ),
    Mutant(
        "neverBacksOff",
        SHARDS + "Identifies/IdentifyBackoff.swift",
        "freeTries = 5",
        "freeTries = 5_000",
        "--shards --story liveness --seed 1000",
        "budget",
    ),
    # docs/problems.md
    Mutant(
        "asksNoWitness",
        JUDGEMENT + "OnsetLog.swift",
        "testimonies.compactMap { $0.onsets[key] }",
        "testimonies.prefix(0).compactMap { $0.onsets[key] }",
        "--shards --story product --seed 24",
        "INV-17",
    ),
    Mutant(
        "datesFromFirstLook",
        JUDGEMENT + "OnsetLog.swift",
        "isWitnessed: isContinuous",
        "isWitnessed: true",
        "--shards --story product --seed 11",
        "INV-17",
    ),
    Mutant(
        "votersDoNotWatch",
        MEMBERSHIP + "Roster+Routing.swift",
        "noticeBoard.notifies || hearsHomes",
        "noticeBoard.notifies",
        "--shards --story product --seed 17",
        "INV-17",
    ),
    Mutant(
        "ignoresClockSteps",
        MEMBERSHIP + "Roster.swift",
        "poolBoard.onClockStep(milliseconds: step)",
        "poolBoard.onClockStep(milliseconds: 0)",
        "--shards --story product --seed 85",
        "INV-17",
    ),
    Mutant(
        "keepsHostProblemsToItself",
        MEMBERSHIP + "Nodes/NodeNotice.swift",
        "host != HostReport() && level >=",
        "host != HostReport() && level <",
        "--shards --story product --seed 7",
        "INV-17",
    ),
    Mutant(
        "countsFullDisks",
        JUDGEMENT + "Margin.swift",
        "if host.hasFailedDisk {",
        "if host.diskDelay == .hung {",
        "--shards --story product --seed 7",
        "INV-17",
    ),
    Mutant(
        "countsLivingVoters",
        JUDGEMENT + "Margin.swift",
        "let node, state == .voting else",
        "let node, state != .off else",
        "--shards --story product --seed 30",
        "INV-17",
    ),
    Mutant(
        "overlooksStoppedVoters",
        JUDGEMENT + "MarginProblems.swift",
        "member.record.state == .left ||",
        "member.record.state == .forgotten ||",
        "--shards --story product --seed 108",
        "INV-17",
    ),
    Mutant(
        "overlooksLostSpares",
        JUDGEMENT + "PoolWatch.swift",
        "spareAge = Instant.Span.seconds(60)",
        "spareAge = Instant.Span.seconds(60_000)",
        "--shards --story product --seed 59",
        "INV-17",
    ),
    Mutant(
        "neverCallsDoubtAProblem",
        JUDGEMENT + "Judge.swift",
        "case .notKnown: .seconds(15)",
        "case .notKnown: .seconds(15_000)",
        "--shards --story product --seed 11",
        "INV-17",
    ),
    Mutant(
        "waitsTooLongForBots",
        JUDGEMENT + "PoolWatch.swift",
        "patience = Instant.Span.seconds(13)",
        "patience = Instant.Span.seconds(20)",
        "--shards --story product --seed 3",
        "INV-17",
    ),
    Mutant(
        "judgesSilenceFromAnOldCopy",
        MEMBERSHIP + "Pools/PoolBoard.swift",
        "at: wall, lag: lag, node: node",
        "at: wall, lag: lag * 0, node: node",
        "--shards --story scenes --seed 28",
        "INV-17",
    ),
    Mutant(
        "vouchesForUnseenPools",
        JUDGEMENT + "Judge.swift",
        "picture.pools.map { pools[$0.application]?.log ?? OnsetLog() }",
        "picture.pools.compactMap { pools[$0.application]?.log }",
        "--shards --story scenes --seed 2",
        "INV-17",
    ),
    Mutant(
        "forgetsAHandedOverPool",
        MEMBERSHIP + "Pools/PoolBoard.swift",
        "isWanted = now < wantedUntil || ",
        "isWanted = ",
        "--shards --story scenes --seed 3",
        "INV-17",
    ),
    Mutant(
        "endsAnOutageWithAGrant",
        JUDGEMENT + "PoolWatch.swift",
        "holder.lastBeat <= holder.turnAt,",
        "holder.lastBeat <= holder.turnAt && false,",
        "--shards --story scenes --seed 4",
        "INV-17",
    ),
    Mutant(
        "blamesBotsForANewTerm",
        JUDGEMENT + "PoolWatch.swift",
        "if isSilent, isNewTerm,",
        "if isSilent, isNewTerm && false,",
        "--shards --story scenes --seed 5",
        "INV-17",
    ),
    Mutant(
        "agesSparesOutOfView",
        JUDGEMENT + "PoolWatch.swift",
        "? log.current(key(-1))",
        "? log.known(key(-1))",
        "--shards --story scenes --seed 6",
        "INV-17",
    ),
    Mutant(
        "dropsAVoteAtASuspicion",
        JUDGEMENT + "Margin.swift",
        "evidence.age(of: $0.sinceWall) < 3",
        "evidence.age(of: $0.sinceWall) < 0",
        "--shards --story scenes --seed 7",
        "INV-17",
    ),
    Mutant(
        "keepsFailuresAsFormerVoter",
        ELECTORATE + "Electorate.swift",
        "status.isVoter && $0.last",
        "$0.last",
        "--shards --story scenes --seed 17",
        "INV-17",
    ),
    Mutant(
        "leavesDeathsOpen",
        "Sources/Operations/History/OpenDeaths.swift",
        "guard !open.isEmpty else",
        "guard open.isEmpty else",
        "--shards --story scenes --seed 9",
        "INV-17",
    ),
    # docs/actions.md, Checks
    Mutant(
        "actsBesideOthers",
        ACTIONS + "ActionLine.swift",
        "predecessor(in: picture) == nil ? firstSince",
        "predecessor(in: picture) != \"\" ? firstSince",
        "--shards --story actions --seed 21",
        "INV-18",
    ),
    Mutant(
        "countsDrainedVoters",
        ACTIONS + "StepCheck.swift",
        "$0.id != own && !drained.contains($0.id) }",
        "$0.id != own }",
        "--shards --story actions --seed 21",
        "INV-18",
    ),
    Mutant(
        "handsVotesToFailedDisks",
        ACTIONS + "StepCheck.swift",
        "guard !unable.isEmpty else",
        "guard unable.count > 9 else",
        "--shards --story actions --seed 103",
        "INV-18",
    ),
    Mutant(
        "movesWithoutSpares",
        ACTIONS + "StepCheck.swift",
        "guard missing > 0 else { return nil }",
        "guard missing > 99 else { return nil }",
        "--shards --story actions --seed 1",
        "INV-18",
    ),
    Mutant(
        "takesShardsForProcesses",
        ACTIONS + "StepCheck.swift",
        "other.report.process == holder.report.process",
        "other.report.process == 1",
        "--shards --story actions --seed 50",
        "INV-18",
    ),
    Mutant(
        "spendsTheReserve",
        ACTIONS + "StepCheck.swift",
        "budget.available < count",
        "budget.left < count",
        "--shards --story actions --seed 92",
        "INV-18",
    ),
    Mutant(
        "leavesRunningShards",
        ACTIONS + "StepCheck.swift",
        "guard !running.isEmpty else",
        "guard running.count > 99 else",
        "--shards --story actions --seed 12",
        "INV-18",
    ),
    Mutant(
        "resizesAtDrainedNodes",
        ACTIONS + "StepCheck.swift",
        "$0.isRunning && drained.contains($0.home)",
        "$0.isRunning && drained.count > 99",
        "--shards --story actions --seed 99",
        "INV-18",
    ),
    Mutant(
        "strandsProcesses",
        ACTIONS + "StepCheck.swift",
        "Set(processes).count < processes.count",
        "Set(processes).count > processes.count",
        "--shards --story actions --seed 149",
        "INV-18",
    ),
    Mutant(
        "overlooksLateCrashes",
        ACTIONS + "ShardMoves.swift",
        "for holder in moved { successors",
        "for holder in moved.prefix(0) { successors",
        "--shards --story actions --seed 70",
        "INV-18",
    ),
    # docs/regions.md
    Mutant(
        "keepsFiveVoters",
        ELECTORATE + "RegionSpread.swift",
        "rate($0) < exposure(regions, of: size)",
        "rate($0) > exposure(regions, of: size) + 9",
        "--shards --story regions --seed 19",
        "INV-16",
    ),
    Mutant(
        "spreadsSlowly",
        ELECTORATE + "VoterChoice.swift",
        "urgentAge = Instant.Span.seconds(3)",
        "urgentAge = Instant.Span.seconds(60)",
        "--shards --story regions --seed 3",
        "INV-16",
    ),
    Mutant(
        "ignoresTheMainRegion",
        ELECTORATE + "Electorate.swift",
        "choice.spread.main = region",
        "choice.spread.main = nil",
        "--shards --story regions --seed 15",
        "INV-16",
    ),
    Mutant(
        "proposesWhileDeaf",
        ELECTORATE + "Electorate.swift",
        "!mesh.isGone($0.id) }) >= set.majority",
        "!mesh.isGone($0.id) }) >= 0",
        "--shards --story regions --seed 10",
        "INV-17",
    ),
    Mutant(
        "beatsWhileDeaf",
        SHARDS + "Requests/CoordinatorRoute.swift",
        "now - $0 >= patience }",
        "now - $0 >= patience * 1_000 }",
        "--shards --story regions --seed 34",
        "INV-16",
    ),
    Mutant(
        "ignoresFarewells",
        SHARDS + "Election/Election.swift",
        "predecessors.deadlines = farewell?.deadlines ?? [:]",
        "predecessors.deadlines = [:]",
        "--shards --story regions --seed 13",
        "INV-16",
    ),
    Mutant(
        "waitsForItsOwnTerm",
        SHARDS + "Election/Election.swift",
        "candidacies.suffix(3) + [request]",
        "[request].suffix(0)",
        "--shards --story regions --seed 771",
        "INV-16",
    ),
    Mutant(
        "movesUnderAnyBan",
        SHARDS + "Coordinator/Failover.swift",
        "bans.count * 2 <= hosts.count",
        "bans.count <= hosts.count",
        "--shards --story bans --seeds 6",
        "INV-16",
    ),
    Mutant(
        "grantsAtBannedHosts",
        SHARDS + "Coordinator/Failover.swift",
        "bans[bot.place.node] == nil ? 0 : 2",
        "0",
        "--shards --story bans --seeds 6",
        "INV-16",
    ),
    Mutant(
        "overlooksCutLinks",
        "Sources/GossipCore/Paths/LinkWatch.swift",
        "roundsMax = 6",
        "roundsMax = 600",
        "--shards --story regions --seed 1",
        "INV-17",
    ),
    Mutant(
        "drainsTheBridge",
        ACTIONS + "StepCheck.swift",
        "guard let brokenLink, isVoter else",
        "guard let brokenLink, isVoter && false else",
        "--shards --story regions --seed 1076",
        "INV-18",
    ),
    Mutant(
        "blamesTheVotersForALink",
        JUDGEMENT + "VoterProblems.swift",
        "evidence.isBehindBrokenLink,",
        "evidence.isBehindBrokenLink && false,",
        "--shards --story regions --seed 9",
        "INV-17",
    ),
    Mutant(
        "hidesAnOutageBehindAStop",
        JUDGEMENT + "NodeProblems.swift",
        "max(age, evidence.oldestOutage(at: member.record.id))",
        "age",
        "--shards --story regions --seed 243",
        "INV-17",
    ),
    Mutant(
        "promisesEveryRegion",
        JUDGEMENT + "Margin.swift",
        "hasMajority && !critical.contains($0)",
        "hasMajority && critical.count < 9",
        "--shards --story regions --seed 29",
        "INV-17",
    ),
    # docs/switching.md
    Mutant(
        "beginsBesideTheHolder",
        SHARDS + "Standbys/PoolCoordinator+Standbys.swift",
        "leases.isFree(shard) && isAlone ?",
        "leases.isFree(shard) || isAlone ?",
        "--shards --story standbys --seed 0",
        "INV-19",
    ),
    Mutant(
        "switchesWhileLoading",
        SHARDS + "Standbys/Standbys.swift",
        " && report.loadingGuilds == 0",
        "",
        "--shards --story standbys --seed 2",
        "INV-19",
    ),
    Mutant(
        "forgetsTheTimeOfASwitch",
        SHARDS + "Leases/LeaseTable.swift",
        "leases[shard]?.beginsAt = slot.beginsAt",
        "leases[shard]?.beginsAt = 0",
        "--shards --story standbys --seed 5",
        "INV-19",
    ),
    Mutant(
        "replacesUnheardStandbys",
        SHARDS + "Standbys/Standbys.swift",
        "guard now >= opensAt, ",
        "guard now >= min(opensAt, now), ",
        "--shards --story standbys --seed 4",
        "INV-19",
    ),
    Mutant(
        "resizesOntoOneHost",
        SHARDS + "Standbys/Standbys.swift",
        "loads[$0] ?? 0 < load &&",
        "loads[$0] ?? 0 < -load &&",
        "--shards --story standbys --seed 24",
        "INV-19",
    ),
    Mutant(
        "stopsReconnectingProcess",
        "Sources/Operations/Actions/Rollout.swift",
        "var awaitsConnections = true",
        "var awaitsConnections = false",
        "--shards --story standbys --seed 2",
        "INV-19",
    ),
]
