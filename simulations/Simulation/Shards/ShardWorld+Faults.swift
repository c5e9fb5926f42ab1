import GossipCore
import Membership
import Sharding

// Faults of hosts, bots and the network.
extension ShardWorld {
    enum Fault {
        case start(Int)
        case crash(Int)
        /// The host loses its disk and comes back as another node.
        case loseDisk(Int)
        /// Pauses the process. The host's clock runs on.
        case pause(Int, nanoseconds: UInt64, beforeSaying: Bool)
        /// Cuts the hosts in the set off from the others, in one direction or both.
        case partition(Set<Int>, isOneWay: Bool)
        case healPartition
        /// Delays messages to a host by so much. Nil ends this.
        case slow(to: Int, milliseconds: Range<Int>?)
        case opinion(of: Int, about: Int, isDead: Bool)
        case voters
        case startBot(Int)
        case killBot(Int)
        /// Moves the bot's process to another host.
        case moveBot(Int, to: Int)
        case leaveBot(Int)
        /// An operator asks a host for another number of shards.
        case resize(to: Int, at: Int, ResizeMode)
        /// A fault of the host that is the coordinator at that time.
        case coordinator(CoordinatorFault)
        case heal
    }

    enum CoordinatorFault {
        case crash(backAfter: UInt64)
        case pause(nanoseconds: UInt64, beforeSaying: Bool)
        /// Cuts it off from the other voters, but not from its bots.
        case cutOff
        /// It stops properly, and starts again.
        case stop(backAfter: UInt64)
        /// It resigns, and stays a voter.
        case resign
    }

    mutating func perform(_ fault: Fault) {
        switch fault {
        case .start(let host): start(host)
        case .crash(let host): crash(host)
        case .loseDisk(let host):
            crash(host)
            if !voters.contains(hosts[host].id) {
                facts.count("disks lost")
                hosts[host].id = newID()
            }
        case .pause(let host, let nanoseconds, let beforeSaying):
            facts.count("pauses")
            suspect(host, isDead: true)
            if beforeSaying {
                hosts[host].pausesNext = nanoseconds
            } else {
                hosts[host].pausedUntil = max(hosts[host].pausedUntil, time + nanoseconds)
            }
        case .partition(let side, let isOneWay):
            facts.count("partitions")
            for from in 0..<hosts.count {
                for to in 0..<hosts.count where side.contains(from) && !side.contains(to) {
                    cuts[from * hosts.count + to] = true
                    if !isOneWay { cuts[to * hosts.count + from] = true }
                }
            }
        case .healPartition:
            for index in cuts.indices { cuts[index] = false }
        case .slow(let host, let milliseconds):
            facts.count("slow hosts")
            slow[host] = milliseconds
        case .opinion(let host, let about, let isDead):
            handle(.member(hosts[about].id, isDead: isDead), at: host)
            if isDead, isUp(about) {
                facts.count("false suspicions")
                schedule(
                    .fault(.opinion(of: host, about: about, isDead: false)),
                    after: milliseconds(1_000..<20_000))
            }
        case .voters: changeVoters()
        case .startBot(let bot): startBot(bot)
        case .killBot(let bot): killBot(bot)
        case .moveBot(let bot, let host):
            killBot(bot)
            bots[bot].host = host
        case .leaveBot(let bot): bots[bot].isLeaving = true
        case .resize(let shards, let host, let mode):
            facts.count("resizes")
            requests += 1
            let request = ShardRequest.resize(application, shards: shards, mode)
            handle(.request(RequestID(requests), request, fresh: SessionID(high: 0, low: 0)), at: host)
        case .coordinator(let fault): perform(fault)
        case .heal: heal()
        }
    }

    /// The register `pool`.
    var record: PoolRecord? {
        registers[ShardRegisters.pool(application)].flatMap { PoolRecord(encoded: $0) }
    }

    /// The host that is the coordinator, according to the register `pool`.
    var coordinator: Int? { record.flatMap { record in hosts.firstIndex { $0.id == record.coordinator } } }

    private mutating func perform(_ fault: CoordinatorFault) {
        guard let host = coordinator, isUp(host) else { return }
        switch fault {
        case .crash(let span):
            facts.count("coordinators crashed")
            crash(host)
            schedule(.fault(.start(host)), after: span)
        case .pause(let span, let beforeSaying):
            facts.count("coordinators paused")
            perform(.pause(host, nanoseconds: span, beforeSaying: beforeSaying))
        case .cutOff:
            facts.count("coordinators cut off")
            for other in hosts.indices where other != host && voters.contains(hosts[other].id) {
                cuts[host * hosts.count + other] = true
                cuts[other * hosts.count + host] = true
            }
        case .stop(let span):
            facts.count("coordinators resigned")
            handle(.resign, at: host)
            schedule(.fault(.crash(host)), after: milliseconds(0..<400))
            schedule(.fault(.start(host)), after: span + 400_000_000)
        case .resign:
            facts.count("coordinators resigned and stayed")
            handle(.resign, at: host)
        }
    }

    private mutating func changeVoters() {
        facts.count("voter changes")
        let living = hosts.filter { $0.shards != nil }.map(\.id)
        guard let new = living.isEmpty ? nil : living[random.below(living.count)], !voters.contains(new)
        else {
            return
        }
        voters[random.below(voters.count)] = new
        voters.sort()
        for host in hosts.indices { tellVoters(host) }
    }

    private mutating func heal() {
        isHealed = true
        slow = [:]
        for index in cuts.indices { cuts[index] = false }
        for host in hosts.indices {
            hosts[host].pausesNext = 0
            start(host)
        }
        // Replaces voters that lost their disks.
        for (place, voter) in voters.enumerated() where !hosts.contains(where: { $0.id == voter }) {
            if let other = hosts.first(where: { !voters.contains($0.id) }) { voters[place] = other.id }
        }
        voters.sort()
        for host in hosts.indices {
            tellVoters(host)
            suspect(host, isDead: false)
        }
        for bot in bots.indices { startBot(bot) }
    }
}
