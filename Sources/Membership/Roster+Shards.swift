import GossipCore
import Sharding

// Tells `shards` about requests, members, voters and registers.
extension Roster {
    /// How many applications this node helps to serve that its operator did not configure. Without a limit, a hostile member
    /// could invent so many that the voters have no registers left for numbers. These places are freed only at a restart.
    private static let foreignApplicationsMax = 4

    func mayTakePart(in application: ApplicationID) -> Bool {
        let own = Set(settings.applications.map(\.id))
        let foreign = shards.applications.filter { !own.contains($0) }
        return own.contains(application) || foreign.contains(application)
            || foreign.count < Self.foreignApplicationsMax
    }

    mutating func withShards(_ input: ShardInput, at now: Instant) {
        var wants = ShardOutbox()
        shards.handle(input, at: now, into: &wants)
        wants.move(to: &effects, levels: noticeBoard.notices)
    }

    mutating func askShards(_ requests: [ShardInput.Request], at now: Instant) {
        let hold = Instant.Span.milliseconds(Int(clamping: settings.shardTerms.holdMilliseconds))
        let compact = requests.map { id, request, fresh in
            switch request {
            case .connect, .claim, .beat: findings.isAskedForShards = true
            case .disconnect, .identify, .resize, .release, .succeed, .switchOver: break
            }
            return (id, poolBoard.extras.keep(from: request, until: now + hold), fresh)
        }
        withShards(.requests(compact), at: now)
    }

    mutating func tellShardsOfVoters(at now: Instant) {
        let voting = node.voting
        withShards(.voters(voting.voters, isVoter: voting.isVoter), at: now)
        withShards(.yields(voting.isYielding), at: now)
        tellShardsOfLevels(at: now)
    }

    mutating func tellShardsOfLevels(at now: Instant) {
        let old = node.voting.voters.filter {
            noticeBoard.notices.level(of: $0) ?? meshLevel.level < Feature.shardStates.level
        }
        withShards(.oldVoters(Set(old)), at: now)
    }

    func poolConditions(at now: Instant) -> PoolConditions {
        var conditions = PoolConditions()
        conditions.time = node.commonTime
        conditions.isLevelSettling = meshLevel.isSettling(at: now)
        conditions.moveAfter = settings.moveAfter
        conditions.stopped = stops.stopped
        conditions.isBusy = node.isBusy
        conditions.absentKeepers = shards.keepers.filter {
            $0 != node.configuration.id && ![nil, .alive, .forgotten].contains(node.member($0)?.record.state)
        }
        conditions.decisionTime = node.decisionTime
        conditions.mayGrow = settings.growHours?.contains(conditions.time) ?? true
        conditions.allowsStandbys = meshLevel.level >= Feature.standbys.level
        conditions.allowsAges = meshLevel.level >= Feature.eventAges.level
        conditions.allowsJointSwitch = meshLevel.level >= Feature.clusters.level
        conditions.mayExtendRegisters =
            meshLevel.level >= Feature.extensibleFormats.level && shards.oldVoters.isEmpty
        return conditions
    }

    /// Tells the shards whether a member is here.
    mutating func tellShards(_ member: MemberRecord, at now: Instant) {
        guard member.id != node.configuration.id else { return }
        withShards(.member(member.id, isDead: member.state.isGone), at: now)
    }

    /// Shows the shards this voter's copies of the pools' registers.
    mutating func readRegisters(at now: Instant) {
        // By then all shards are free that the former version promised, or voters that are lost.
        let lostEnd =
            Instant.Span.milliseconds(Int(clamping: settings.shardTerms.holdMilliseconds)) + .seconds(60)
        let isNew = startedAt.map { now - $0.now < lostEnd } ?? true
        for application in shards.applications {
            let value = node.copy(of: ShardRegisters.pool(application))
            let mayHaveLostGrants =
                isNew && value == nil && shards.isWanted(application)
                && (node.copy(of: ShardRegisters.recovery) != nil
                    || node.holdsRegisters(in: ShardRegisters.formerSpaces))
            withShards(.copy(application, value, mayHaveLostGrants: mayHaveLostGrants), at: now)
        }
    }
}
