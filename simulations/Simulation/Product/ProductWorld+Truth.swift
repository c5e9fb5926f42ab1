import GossipCore
import Membership
import Sharding

/// What the simulator knows about a host. Times are true seconds.
struct HostTruth {
    enum State { case up, crashed, stopped }

    /// The state of its node.
    var state = State.up
    var since = 0.0
    /// Its side of a partition; 0 without one.
    var side: UInt8 = 0
    var partitionedSince: Double?
    var diskFullSince: Double?
    /// Since when its writes fail. A node that writes nothing does not notice a full disk.
    var writesFailSince: Double?
    var restoredAt: Double?
    /// The error of its wall clock in seconds.
    var clockAhead = 0
    var clockSteppedAt: Double?
    /// Whether it really votes: it is a voter with an up-to-date disk that takes writes.
    var votes = false
    /// Whether it is up, and reaches a majority of voters that really vote.
    var reachesMajority = false
    /// The last time at which it did not.
    var lackedMajorityAt = 0.0
    /// What the trace last said of its vote.
    var traced = VotingStatus()
}

/// What really is the case, whatever the nodes say.
extension ProductWorld {
    var lastChangeAt: Double { max(lastFaultAt, lastRepairAt) }
    var hasMajority: Bool { hosts.contains(where: \.reachesMajority) }

    /// Since when no bot has handled the events of a shard; nil while one does. A hung bot handles none.
    func darkSince(_ shard: Int) -> Double? {
        checker.darkSince(ShardChecker.Shard(number: shard, count: shards))
    }

    /// The healthy bots without a shard whose node is up. `hosts` says whether that node reaches a majority.
    var spares: [(bot: Int, host: Int)] {
        bots.indices.filter { bots[$0].run == nil && bots[$0].fault == nil }
            .map { (bot: $0, host: bots[$0].host) }.filter { hosts[$0.host].state == .up }
    }

    /// The hosts in the newest voter set, whether or not they vote.
    var voters: [Int] {
        let newest = mesh.hosts.map(\.voting).max { $0.epoch?.number ?? 0 < $1.epoch?.number ?? 0 }
        return (newest?.voters ?? []).compactMap { mesh.hostOfID[$0] }.sorted()
    }

    /// The host that coordinates the pool, with a majority behind it.
    var coordinator: Int? {
        hosts.indices.first {
            hosts[$0].reachesMajority && mesh.hosts[$0].process?.roster.coordinates(Self.application) == true
        }
    }

    /// The pool's register, as its coordinator has it.
    var record: PoolRecord? {
        coordinator.flatMap { mesh.hosts[$0].node?.copy(of: ShardRegisters.pool(Self.application)) }
            .flatMap(PoolRecord.init(encoded:))
    }

    /// What a correct wall clock shows at a true time.
    static func wall(at time: Double) -> WallTime {
        WallTime(milliseconds: UInt64(VirtualClock.wallOrigin) + UInt64(time * 1_000))
    }

    /// Brings `hosts` up to date, and cleans up after nodes that have ended.
    mutating func observeHosts() {
        var votes: [(side: UInt8, epoch: Epoch?, needed: Int)] = []
        for host in hosts.indices {
            let state: HostTruth.State =
                mesh.hosts[host].isUp ? .up : mesh.hosts[host].hasLeft ? .stopped : .crashed
            if state != hosts[host].state {
                (hosts[host].state, hosts[host].since) = (state, now)
                if state != .up {
                    operations[host].onExit()
                    resetConnections(to: host)
                }
            }
            let isFailing = mesh.hosts[host].disk.isFailing
            hosts[host].writesFailSince = isFailing ? hosts[host].writesFailSince ?? now : nil
            let voting = mesh.hosts[host].voting
            if let sink, voting != hosts[host].traced {
                hosts[host].traced = voting
                let voters = voting.voters.compactMap { mesh.hostOfID[$0] }
                sink(
                    "\(now) host \(host): voters \(voters), votes \(voting.isVoter), majority \(voting.hasMajority)"
                )
            }
            hosts[host].votes = voting.isVoter && hosts[host].diskFullSince == nil
            if hosts[host].votes {
                votes.append((hosts[host].side, voting.epoch, voting.voters.count / 2 + 1))
            }
        }
        let majority = votes.first { vote in
            votes.count { $0.side == vote.side && $0.epoch == vote.epoch } >= vote.needed
        }
        for host in hosts.indices {
            hosts[host].reachesMajority = hosts[host].state == .up && hosts[host].side == majority?.side
            if !hosts[host].reachesMajority { hosts[host].lackedMajorityAt = now }
        }
    }
}
