/// Chooses the next voters (docs/internals/voting.md, Choosing). One voter becomes three, then five, on different hosts
/// and in different regions. Voters that are gone are replaced.
struct VoterChoice: Sendable {
    /// Since when a voter has not voted, as this voter sees it.
    private var absences: [NodeID: Instant] = [:]
    /// The members that this voter asked whether they can vote. At most `Limits.membersMax`.
    private var nominees: [NodeID: Nominee] = [:]

    /// Members that should not vote, because their release is too old for this mesh.
    var avoided: Set<NodeID> = []
    /// Members whose disks have failed. They cannot write that into their candidacies.
    var unable: Set<NodeID> = []
    var spread = RegionSpread()
    /// This node, while it hands over its vote.
    var leaving: NodeID?
    /// Voters that will stop soon.
    var drained: Set<NodeID> = []
    /// Voters that are here, and say that they do not vote. After a while that means a restored disk.
    var idle: [NodeID] = []
    /// For each idle voter, the boot for which this node proposed a new epoch, and the epoch that was to end.
    private var renewals: [NodeID: (bootTag: UInt32, epoch: Epoch)] = [:]
    /// The epoch in which the nominees were called.
    private var epoch: Epoch?

    /// The voter that proposes changes. An avoided one would never replace itself.
    func leader(among voting: [NodeID]) -> NodeID? { voting.first { !avoided.contains($0) } ?? voting.first }

    /// Notes which voters do not vote now, and forgets nominees that are gone.
    /// - Parameter voting: the voters of `set` that are here and vote.
    mutating func update(_ set: VoterSet, voting: [NodeID], _ mesh: MeshView) {
        for voter in set.voters {
            // Without a majority this node may be the one that is away.
            if voting.contains(voter.id) || set.voters.count(where: { mesh.isHere($0.id) }) < set.majority {
                absences[voter.id] = nil
            } else if absences[voter.id] == nil {
                absences[voter.id] = mesh.now
            }
        }
        absences = absences.filter { set.contains($0.key) }
        renewals = renewals.filter { set.contains($0.key) }
        if epoch != set.epoch { (nominees, epoch) = ([:], set.epoch) }
        if nominees.isEmpty { return }
        nominees = nominees.filter { id, nominee in
            // A member that restarted may answer otherwise.
            guard let position = mesh.members.find(id) else { return false }
            let record = mesh.members[position].record
            return record.state.isLiving && record.bootTag == nominee.bootTag
                && !nominee.isExpired(at: mesh.now)
        }
    }

    /// Takes a member's answer to a call.
    /// - Returns: whether it is the first answer to an open call.
    mutating func noteAnswer(_ answer: CallAnswer, from sender: NodeID) -> Bool {
        // An answer without voters does not count: the member will hear of them soon, and answer again.
        guard answer.candidacy.key.id == sender, answer.candidacy.lineage != nil,
            let nominee = nominees[sender], nominee.answer == nil, nominee.challenge == answer.challenge
        else { return false }
        nominees[sender]?.answer = answer.candidacy
        return true
    }

    /// The next voters; nil while the present ones should stay, or while candidates have not answered.
    mutating func successor(
        of set: VoterSet, voting: [NodeID], _ timing: VotingTiming, _ foreigners: Foreigners,
        _ admitted: Set<NodeID>?, _ mesh: MeshView,
        using random: inout SeededGenerator, into requests: inout [Electorate.Request]
    ) -> [VoterKey]? {
        let gone = set.voters.filter { voter in
            voter.id == leaving || absences[voter.id].map { mesh.now - $0 >= timing.replaceAfter } ?? false
        }
        // A voter that is here but does not vote yet is still taking over registers. The next change waits
        // for it.
        let isSettled = set.voters.allSatisfy {
            !mesh.isHere($0.id) || voting.contains($0.id) || gone.contains($0)
        }
        guard isSettled, !gone.isEmpty || absences.isEmpty else { return nil }
        let outdated = set.voters.first { avoided.contains($0.id) && $0.id != mesh.own.id }
        // Five voters on five hosts in five regions cannot be improved.
        guard
            !gone.isEmpty || outdated != nil || set.voters.count < 5 || sharer(in: set, mesh) != nil
                || crowdedRegion(of: set, mesh) != nil
        else { return nil }
        let eligible = eligible(besides: set, timing, foreigners, mesh)
            .filter { !avoided.contains($0) && !unable.contains($0) && admitted?.contains($0) ?? true }
        if let out = gone.first(where: { $0.id != leaving }) ?? gone.first ?? outdated {
            let kept = set.voters.filter { $0 != out }
            switch nominate(1, of: eligible, beside: kept, timing, mesh, using: &random, into: &requests) {
            case .chosen(let next): return kept + next
            case .waiting: return nil
            case .nobody: break
            }
            if leaving == nil, voting.count >= set.majority, renew(set, for: gone, mesh) { return set.voters }
            let isForGood = gone.contains {
                $0.id == leaving
                    || mesh.record(of: $0.id)?.state == .forgotten
                        && mesh.now - mesh.since($0.id) >= Self.replacementPatience
            }
            if isForGood { return shrunk(set, voting: voting) }
            // Two of five are gone, and no candidate can replace them. A set of the other three can lose one
            // more.
            let here = set.voters.filter { !gone.contains($0) }
            return set.voters.count == 5 && here.count == 3 ? here : saferThree(of: here, in: set, mesh)
        }
        if set.voters.count < 5, mayGrow(set, by: eligible, mesh) {
            switch nominate(
                2, of: eligible, beside: set.voters, timing, mesh, using: &random, into: &requests)
            {
            case .chosen(let next): return set.voters + next
            case .waiting: return nil
            case .nobody: break
            }
        }
        // Voters on one host fail together, and so may those in one region.
        let free = eligible.filter { member in
            isOldEnough(member, for: set, timing, mesh)
                && !set.voters.contains { mesh.host(of: $0.id) == mesh.host(of: member) }
        }
        guard let (out, others) = move(in: set, to: free, mesh) else {
            return saferThree(of: set.voters, in: set, mesh)
        }
        let kept = set.voters.filter { $0 != out }
        guard
            case .chosen(let next) = nominate(
                1, of: others, beside: kept, timing, mesh, using: &random, into: &requests)
        else { return nil }
        return kept + next
    }

    /// Three voters in three regions are safer than five of which one region has three.
    private func mayGrow(_ set: VoterSet, by eligible: [NodeID], _ mesh: MeshView) -> Bool {
        let grown =
            mesh.regions(of: set.voters) + best(2, of: eligible, beside: set.voters, mesh).map(mesh.region)
        return grown.count < 5 || spread.saferThree(of: grown, size: 5) == nil
    }

    /// Three of the five voters, if they survive the loss of more regions.
    /// - Parameter here: the voters that are not gone.
    private func saferThree(of here: [VoterKey], in set: VoterSet, _ mesh: MeshView) -> [VoterKey]? {
        guard here.count > 3, !here.contains(where: { unable.contains($0.id) }) else { return nil }
        let last = drained.union(avoided)
        let ordered = here.filter { !last.contains($0.id) } + here.filter { last.contains($0.id) }
        return spread.saferThree(of: mesh.regions(of: ordered), size: set.voters.count)?.map { ordered[$0] }
    }

    /// A member must have been here for a while, but not for long if its vote would spread the voters over more regions. So
    /// they return to a region soon after its outage.
    private func isOldEnough(_ member: NodeID, for set: VoterSet, _ timing: VotingTiming, _ mesh: MeshView)
        -> Bool
    {
        let age = mesh.now - mesh.since(member)
        guard age < timing.candidateAge else { return true }
        guard age >= Self.urgentAge, let (crowded, _) = crowdedRegion(of: set, mesh) else { return false }
        let regions = mesh.regions(of: set.voters)
        return spread.exposure(regions) > 0 && crowded != mesh.region(of: member)
            && spread.isBetter(mesh.region(of: member), than: crowded, among: regions)
    }

    /// Whether to begin a new epoch with the same voters. In it, a voter that resigned is a new one: it copies the registers
    /// of a majority, and votes again. If that did not help, it is not repeated until the voter restarts, because every epoch
    /// stays in the map.
    private mutating func renew(_ set: VoterSet, for gone: [VoterKey], _ mesh: MeshView) -> Bool {
        var isDue = false
        for id in gone.map(\.id) where idle.contains(id) {
            guard let bootTag = mesh.record(of: id)?.bootTag else { continue }
            if let last = renewals[id], last.bootTag == bootTag, last.epoch < set.epoch { continue }
            renewals[id] = (bootTag, set.epoch)
            // It gets the time of any new voter.
            absences[id] = mesh.now
            isDue = true
        }
        return isDue
    }

    /// The largest set that the remaining voters can form; nil if none remains.
    private func shrunk(_ set: VoterSet, voting: [NodeID]) -> [VoterKey]? {
        let left = set.voters.filter { $0.id != leaving && voting.contains($0.id) }
        let last = drained.union(avoided)
        let ordered = left.filter { !last.contains($0.id) } + left.filter { last.contains($0.id) }
        return Limits.voterCounts.last { $0 <= left.count }.map { Array(ordered.prefix($0)) }
    }

    /// The voter to replace, and the members that may replace it, so that the voters are spread better.
    /// - Parameter free: members on hosts without voters.
    private func move(in set: VoterSet, to free: [NodeID], _ mesh: MeshView) -> (VoterKey, [NodeID])? {
        if !free.isEmpty, let out = sharer(in: set, mesh) { return (out, free) }
        guard let (region, _) = crowdedRegion(of: set, mesh),
            let out = set.voters.last(where: { $0.id != mesh.own.id && mesh.region(of: $0.id) == region })
        else { return nil }
        let regions = mesh.regions(of: set.voters)
        let targets = Set(free.map(mesh.region)).filter { spread.isBetter($0, than: region, among: regions) }
        return targets.isEmpty ? nil : (out, free.filter { targets.contains(mesh.region(of: $0)) })
    }

    /// The region with the most voters, if there are several in it.
    private func crowdedRegion(of set: VoterSet, _ mesh: MeshView) -> (region: String, count: Int)? {
        let counts = set.voters.map { voter in
            let region = mesh.region(of: voter.id)
            return (region: region, count: voters(of: set, in: region, mesh))
        }
        return counts.max { $0.count < $1.count }.flatMap { $0.count > 1 ? $0 : nil }
    }

    private func voters(of set: VoterSet, in region: String, _ mesh: MeshView) -> Int {
        set.voters.count { mesh.region(of: $0.id) == region }
    }

    /// A voter that shares its host with another one, but never this node, which leads the change.
    private func sharer(in set: VoterSet, _ mesh: MeshView) -> VoterKey? {
        set.voters.last { voter in
            voter.id != mesh.own.id
                && set.voters.contains { $0 != voter && mesh.host(of: $0.id) == mesh.host(of: voter.id) }
        }
    }

    private enum Choice {
        case chosen([VoterKey])
        /// Some of the best candidates have not answered.
        case waiting
        /// There are too few candidates.
        case nobody
    }

    /// After `forget`, an operator has this long to admit a replacement before the voters shrink.
    private static let replacementPatience = Instant.Span.seconds(120)

    /// Long enough for a member that has returned to have the map.
    private static let urgentAge = Instant.Span.seconds(3)

    /// How many members are called at a time: those that would be chosen, and more in case they decline.
    private static let callsAtOnce = 8

    /// Chooses the best of the eligible members as soon as all of them have agreed.
    private mutating func nominate(
        _ count: Int, of eligible: [NodeID], beside kept: [VoterKey], _ timing: VotingTiming,
        _ mesh: MeshView,
        using random: inout SeededGenerator, into requests: inout [Electorate.Request]
    ) -> Choice {
        let best = best(Self.callsAtOnce, of: eligible, beside: kept, mesh)
        guard best.count >= count else { return .nobody }
        let agreed = best.prefix(count).compactMap { nominees[$0]?.answer?.key }
        if agreed.count == count { return .chosen(agreed) }
        for id in best {
            guard let position = mesh.members.find(id) else { continue }
            let record = mesh.members[position].record
            var nominee = nominees[id] ?? Nominee(bootTag: record.bootTag, challenge: random.next())
            guard nominee.call(at: mesh.now, every: timing.choicePeriod) else { continue }
            nominees[id] = nominee
            requests.append(.send(.call(Call(challenge: nominee.challenge)), to: record.gossip))
        }
        return .waiting
    }

    /// The members that may become voters, as far as this node knows.
    private func eligible(
        besides set: VoterSet, _ timing: VotingTiming, _ foreigners: Foreigners, _ mesh: MeshView
    ) -> [NodeID] {
        var found: [NodeID] = []
        for slot in mesh.members.slots {
            let id = slot.record.id
            guard slot.record.state == .alive, slot.isVerified, !set.contains(id), !foreigners.contains(id)
            else { continue }
            if let nominee = nominees[id] {
                if nominee.isSilent(at: mesh.now, after: timing.choicePeriod) { continue }
                if let answer = nominee.answer {
                    guard answer.mayVote, answer.lineage == set.lineage,
                        answer.expects > 1 || isOldEnough(id, for: set, timing, mesh)
                    else { continue }
                }
            }
            found.append(id)
        }
        return found
    }

    /// The best candidates, chosen one after the other: first those on the hosts with the fewest voters, then
    /// in the regions with the fewest, the main one first, then those that have been here longest. If there are three hosts,
    /// none gets a second voter: its owner could start more nodes there, and get a majority.
    private func best(
        _ count: Int, of eligible: [NodeID], beside kept: [VoterKey], _ mesh: MeshView
    ) -> [NodeID] {
        var hosts = Tally<Address>()
        var regions = Tally<String>()
        for voter in kept {
            hosts.add(to: hosts.index(of: mesh.host(of: voter.id)))
            regions.add(to: regions.index(of: mesh.region(of: voter.id)))
        }
        var left = eligible.map { id in
            (
                host: hosts.index(of: mesh.host(of: id)), region: regions.index(of: mesh.region(of: id)),
                rank: mesh.region(of: id) == spread.main ? 0 : 1, since: mesh.since(id), id: id
            )
        }
        let mayShare = mesh.hostCount < 3
        var chosen: [NodeID] = []
        while chosen.count < count,
            let best = left.indices.min(by: { first, second in
                let (first, second) = (left[first], left[second])
                return (
                    hosts.counts[first.host], regions.counts[first.region], first.rank, first.since, first.id
                )
                    < (
                        hosts.counts[second.host], regions.counts[second.region], second.rank, second.since,
                        second.id
                    )
            }), mayShare || hosts.counts[left[best].host] == 0
        {
            hosts.add(to: left[best].host)
            regions.add(to: left[best].region)
            chosen.append(left[best].id)
            left.remove(at: best)
        }
        return chosen
    }
}

extension MeshView {
    /// Nodes with the same IP address are on one host.
    fileprivate func host(of id: NodeID) -> Address { (record(of: id) ?? own).gossip.host }

    /// The hosts that have a living member.
    fileprivate var hostCount: Int {
        let living = members.slots.filter { $0.record.state.isLiving && $0.isVerified }
        return Set((living.map(\.record) + [own]).map(\.gossip.host)).count
    }

    fileprivate func region(of id: NodeID) -> String { record(of: id)?.region ?? "" }

    fileprivate func regions(of voters: [VoterKey]) -> [String] { voters.map { region(of: $0.id) } }
}

/// Counts the voters of each host, or of each region.
private struct Tally<Place: Hashable> {
    private var indexes: [Place: Int] = [:]
    private(set) var counts: [Int] = []

    /// The index of a place in `counts`.
    mutating func index(of place: Place) -> Int {
        if let index = indexes[place] { return index }
        indexes[place] = counts.count
        counts.append(0)
        return counts.count - 1
    }

    mutating func add(to index: Int) { counts[index] += 1 }
}
