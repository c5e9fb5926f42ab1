import GossipCore
import Membership

extension World {
    mutating func perform(_ action: Action) {
        trace.record(.acted, at: time, host: -1, number: UInt64(queue.count))
        trace.note("action \(action)", at: time)
        switch action {
        case .start(let host): start(host)
        case .crash(let host): crash(host)
        case .pause(let host, let span): pause(host, for: span)
        case .slow(let host, let span):
            checkers.faulted()
            if span > .zero { hosts[host].wasFaulty = true }
            hosts[host].slowness = UInt64(span.nanoseconds)
        case .leave(let host): leave(host)
        case .install(let host, let level): hosts[host].level = FeatureLevel(level)
        case .rekey(let host, let isForeign):
            checkers.faulted()
            hosts[host].hasForeignKey = isForeign
        case .attack(let host, let kind, let count): attack(host, with: kind, count: count)
        case .forget(let host, let by): forget(host, by: by)
        case .rotateKey: rotateKey()
        case .move(let host): move(host)
        case .stepWall(let host, let milliseconds):
            facts.clockSteps += 1
            if milliseconds.magnitude > 30 * 86_400_000 { facts.clockYears += 1 }
            hosts[host].clock.wallOffset += milliseconds
        case .backUp, .loseState, .loseIdentity, .rollBack, .copyState: performOnDisk(action)
        case .lose, .conditions, .partition, .heal: performOnNetwork(action)
        case .addBot(let identity, let fleet, let home): addBot(identity: identity, fleet: fleet, home: home)
        case .moveBot(let bot, let home): if bots.indices.contains(bot) { bots[bot].home = home }
        case .stopBot(let bot): stopBot(bot)
        case .startBot(let bot): startBot(bot)
        }
    }

    private mutating func noteLostDisk(of host: Int) {
        let votes = hosts.map(\.voting).filter(\.isVoter)
        let hasMajority = votes.contains { vote in
            votes.count { $0.epoch == vote.epoch } * 2 > vote.voters.count
        }
        checkers.diskLost(host, mayLoseNumbers: !hasMajority)
    }

    private mutating func performOnDisk(_ action: Action) {
        switch action {
        case .backUp(let host): hosts[host].disk.takeBackup()
        case .loseState(let host):
            guard !hosts[host].isUp else { return }
            facts.disksLost += 1
            hosts[host].disk.lose()
            noteLostDisk(of: host)
        case .loseIdentity(let host):
            guard !hosts[host].isUp else { return }
            facts.disksLost += 1
            hosts[host].disk.lose()
            hosts[host].formerID = (hosts[host].id, time)
            hosts[host].key = Self.key(from: &random)
            hosts[host].keyring = nil
            hosts[host].claimed = Incarnation(0)
            hosts[host].copiedFrom = nil
            hostOfID[hosts[host].id] = host
            tally.replaced(host)
            noteLostDisk(of: host)
        case .copyState(let from, let to):
            guard !hosts[to].isUp, from != to else { return }
            facts.clones += 1
            hosts[to].disk = hosts[from].disk.copy
            hosts[to].formerID = (hosts[to].id, time)
            hosts[to].key = hosts[from].key
            hosts[to].copiedFrom = from
            tally.replaced(to)
            noteLostDisk(of: to)
            checkers.faulted()
        case .rollBack(let host):
            guard !hosts[host].isUp else { return }
            facts.disksRolledBack += 1
            hosts[host].disk.rollBack()
            noteLostDisk(of: host)
        default: break
        }
    }

    private mutating func performOnNetwork(_ action: Action) {
        if options.mutant != .losesSecretly { checkers.faulted() }
        switch action {
        case .lose(let host, let out, let into):
            if out > 0 || into > 0 { hosts[host].wasFaulty = true }
            hosts[host].lossOut = Network.threshold(out)
            hosts[host].lossIn = Network.threshold(into)
        case .conditions(let conditions): network.conditions = conditions
        case .partition(let sides, let blocked):
            network.unblockAll()
            for (host, side) in zip(hosts.indices, sides) { hosts[host].side = side & 7 }
            for link in blocked { network.block(from: link.from & 7, to: link.to & 7) }
        case .heal: network.unblockAll()
        default: break
        }
    }

    private mutating func leave(_ host: Int) {
        guard hosts[host].isHealthy else { return }
        facts.leaves += 1
        hosts[host].hasLeft = true
        input(.leave, to: host)
    }

    private mutating func forget(_ host: Int, by: Int) {
        guard hosts[by].isHealthy else { return }
        facts.forgets += 1
        let name = hosts[host].name
        request(at: by) { .forget($0, name: name) }
    }

    private mutating func rotateKey() {
        guard let key = GroupKey(bytes: Self.bytes(from: &random)),
            let voter = hosts.first(where: { $0.isHealthy && $0.voting.isVoter })
        else { return }
        facts.keyRotations += 1
        request(at: voter.index) { .rotateKey($0, key, without: []) }
    }

    private mutating func move(_ host: Int) {
        crash(host)
        facts.addressChanges += 1
        hosts[host].address.port += 1
        start(host)
    }
}
