import GossipCore
import Membership

/// Faults and their repairs. They keep `hosts`, `lastFaultAt` and `lastRepairAt` true.
extension ProductWorld {
    // MARK: Bots

    /// Gives a fault to the whole process of a bot.
    mutating func breakProcess(of bot: Int, _ fault: GatewayBot.Fault) {
        for other in process(of: bot) { bots[other].fault = (fault, now) }
        if fault == .killed || fault == .neverStarts { restartProcess(of: bot, at: now) }
        lastFaultAt = now
    }

    mutating func repairProcess(of bot: Int) {
        for other in process(of: bot) { (bots[other].fault, bots[other].hasFailed) = (nil, false) }
        lastRepairAt = now
    }

    // MARK: Hosts and nodes

    /// The host loses its power: its node and its bots end at once.
    mutating func crashHost(_ host: Int) {
        killNode(host)
        for bot in bots.indices where bots[bot].host == host && bots[bot].fault?.kind != .killed {
            breakProcess(of: bot, .killed)
        }
    }

    /// Starts the node, and all bots of the host that were killed.
    mutating func startHost(_ host: Int) {
        startNode(host)
        for bot in bots.indices where bots[bot].host == host && bots[bot].fault?.kind == .killed {
            repairProcess(of: bot)
        }
    }

    /// The node crashes. Its bots run on, and get no answers.
    mutating func killNode(_ host: Int) {
        mesh.crash(host)
        observeHosts()
        lastFaultAt = now
    }

    /// The node says goodbye and ends a moment later, without a drain. Its bots run on, and get no answers.
    mutating func stopNode(_ host: Int) {
        operations[host].onStop(at: mesh.wall(at: host))
        mesh.perform(.leave(host))
        observeHosts()
        lastFaultAt = now
    }

    mutating func startNode(_ host: Int) {
        mesh.start(host)
        observeHosts()
        lastRepairAt = now
    }

    // MARK: The network

    enum Direction { case inward, outward }

    /// Puts each host on a side, 0 to 7. Nothing passes between sides. Bots still reach their own node, and Discord.
    /// - Parameter direction: blocks only that, as seen from side 1.
    mutating func partition(sides: [UInt8], only direction: Direction? = nil) {
        let used = Set(sides).sorted()
        let links = used.flatMap { from in used.filter { $0 != from }.map { Action.Link(from: from, to: $0) }
        }
        let blocked = links.filter { direction == nil || (direction == .inward ? $0.to : $0.from) == 1 }
        mesh.perform(.partition(sides: sides, blocked: blocked))
        for host in hosts.indices { (hosts[host].side, hosts[host].partitionedSince) = (sides[host], now) }
        observeHosts()
        lastFaultAt = now
    }

    /// Cuts the link between two regions. That is no partition, and excuses no outage.
    mutating func cutLink(from source: String, to target: String, isOneWay: Bool) {
        let sides: [UInt8] = mesh.hosts.map { $0.region == source ? 1 : $0.region == target ? 2 : 0 }
        let links = [Action.Link(from: 1, to: 2), Action.Link(from: 2, to: 1)]
        mesh.perform(.partition(sides: sides, blocked: Array(links.prefix(isOneWay ? 1 : 2))))
        (cutRegions, lastFaultAt) = ([source, target].sorted(), now)
    }

    mutating func heal() {
        mesh.heal()
        cutRegions = []
        for host in hosts.indices { (hosts[host].side, hosts[host].partitionedSince) = (0, nil) }
        observeHosts()
        lastRepairAt = now
    }

    // MARK: Disks and clocks

    mutating func fillDisk(_ host: Int) {
        (mesh.hosts[host].disk.isFull, hosts[host].diskFullSince) = (true, now)
        observeHosts()
        lastFaultAt = now
    }

    mutating func freeDisk(_ host: Int) {
        (mesh.hosts[host].disk.isFull, hosts[host].diskFullSince) = (false, nil)
        observeHosts()
        lastRepairAt = now
    }

    mutating func backUp(_ host: Int) {
        mesh.perform(.backUp(host))
        operations[host].takeBackup()
    }

    /// Kills the node, and starts it with the state of `backUp`.
    mutating func restore(_ host: Int) {
        let isOnlyVoter = mesh.hosts[host].voting.voters == [mesh.hosts[host].id]
        killNode(host)
        mesh.hosts[host].disk.rollBack()
        mesh.checkers.diskLost(host, mayLoseNumbers: isOnlyVoter)
        operations[host].restoreBackup()
        mesh.start(host)
        hosts[host].restoredAt = now
        observeHosts()
    }

    /// Makes the wall clock wrong by so many seconds. Zero repairs it.
    mutating func setWallClock(of host: Int, ahead seconds: Int) {
        mesh.perform(
            .stepWall(host, milliseconds: Int64(seconds) * 1_000 - mesh.hosts[host].clock.wallOffset))
        (hosts[host].clockAhead, hosts[host].clockSteppedAt) = (seconds, now)
        if seconds == 0 { lastRepairAt = now } else { lastFaultAt = now }
    }
}
