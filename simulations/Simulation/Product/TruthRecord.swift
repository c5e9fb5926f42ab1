import Sharding

/// When a condition has held, in true seconds.
struct Spell {
    /// The start of its present or last period.
    private(set) var beganAt = -Double.infinity
    /// The same, if pauses within the tolerance do not count.
    private(set) var roughlyBeganAt = -Double.infinity
    private(set) var heldAt = -Double.infinity
    private(set) var holds = false

    mutating func note(_ isSo: Bool, at now: Double) {
        if isSo, !holds {
            beganAt = now
            if now - heldAt > TruthRecord.tolerance { roughlyBeganAt = now }
        }
        if isSo { heldAt = now }
        holds = isSo
    }

    /// Whether a node may still say that it holds.
    func isRecent(at now: Double, plus extra: Double = 0) -> Bool {
        now - heldAt <= TruthRecord.tolerance + extra
    }

    /// Whether every node must say that it holds.
    func isEstablished(at now: Double, plus extra: Double = 0) -> Bool {
        holds && now - beganAt > TruthRecord.tolerance + extra
    }
}

/// What has really been the case lately, for INV-17.
struct TruthRecord {
    /// How far an answer may lag behind the truth.
    static let tolerance = 15.0

    struct Shard {
        var dark = Spell()
        /// Dark, and no bot is on its way to connect. A hang counts once the bot's watchdog has noticed it.
        var failed = Spell()
        /// Dark, or its bot cannot renew the lease.
        var troubled = Spell()
        /// Its bot was killed before its first beat, so nobody can know that it would report.
        var unreported = Spell()
        fileprivate var newHolder: Int?
    }

    struct Host {
        /// Down, or cut off from the majority.
        var away = Spell()
        var crashed = Spell()
        var withoutMajority = Spell()
        var failingDisk = Spell()
        var wrongClock = Spell()
        var voting = Spell()
        var notVoting = Spell()
        /// A voter that does not vote.
        var idleVoter = Spell()
        /// Bots without a name count as one.
        var spares = 0
        var sparesChangedAt = 0.0
    }

    private(set) var shards: [Shard] = []
    private(set) var hosts: [Host] = []
    /// A process that registers as a cluster has a fault, or cannot reach its node.
    private(set) var troubledCluster = Spell()
    /// The link between two regions is cut, and which they are or were.
    private(set) var cutLink = Spell()
    private(set) var cutRegions: [String] = []
    private(set) var crashLoop = Spell()
    private(set) var spare = Spell()
    private(set) var withoutSpare = Spell()
    private(set) var withoutCoordinator = Spell()
    private var coordinator: Int?
    private(set) var newVoters = Spell()
    private var voters: [Int] = []

    mutating func observe(_ world: ProductWorld) {
        let (now, voters, hasMajority) = (world.now, world.voters, world.hasMajority)
        if hosts.isEmpty {
            (shards, hosts) = (
                Array(repeating: Shard(), count: world.shards), world.hosts.map { _ in Host() }
            )
        }
        for shard in shards.indices {
            let holders = world.bots.filter { $0.run?.shard.number == shard }
            let isDark = world.darkSince(shard) != nil
            let isExcused = holders.contains { bot in
                if let fault = bot.fault, fault.kind == .hangs { return now - fault.since < 10 }
                // A start counts as stuck a minute after its turn to identify.
                let isStuck =
                    bot.fault != nil && now - (bot.run?.grantedAt ?? 0) >= 60 + 6 * Double(shards.count)
                return bot.run?.gateway == .starting && !isStuck
            }
            let wasKilled = shards[shard].newHolder.map { world.bots[$0].fault?.kind == .killed } ?? false
            shards[shard].unreported.note(wasKilled, at: now)
            shards[shard].newHolder = world.bots.firstIndex {
                $0.run?.shard.number == shard && $0.run?.grantedAt == now
            }
            shards[shard].dark.note(isDark, at: now)
            shards[shard].failed.note(isDark && !isExcused, at: now)
            shards[shard].troubled.note(
                isDark || holders.contains { $0.serves != nil && !world.hosts[$0.host].reachesMajority },
                at: now)
        }
        for (index, host) in world.hosts.enumerated() {
            let isAway = host.state != .up || host.partitionedSince != nil && !host.reachesMajority
            hosts[index].away.note(isAway, at: now)
            hosts[index].crashed.note(isAway && host.state != .stopped, at: now)
            // A node may have ended and started again since the last step.
            if host.lackedMajorityAt > hosts[index].withoutMajority.heldAt {
                hosts[index].withoutMajority.note(true, at: host.lackedMajorityAt)
            }
            hosts[index].withoutMajority.note(!host.reachesMajority, at: now)
            hosts[index].failingDisk.note(host.writesFailSince != nil, at: now)
            hosts[index].wrongClock.note(host.clockAhead != 0, at: now)
            let votes = host.votes && (host.reachesMajority || !hasMajority)
            hosts[index].voting.note(votes, at: now)
            hosts[index].notVoting.note(!votes, at: now)
            hosts[index].idleVoter.note(!votes && voters.contains(index), at: now)
            let waiting = world.bots.filter { $0.host == index && $0.run == nil && $0.fault?.kind != .killed }
            let spares = host.reachesMajority ? Set(waiting.map(\.instance)).count : 0
            if spares != hosts[index].spares {
                (hosts[index].spares, hosts[index].sparesChangedAt) = (spares, now)
            }
        }
        troubledCluster.note(
            world.bots.contains {
                $0.cluster != nil && ($0.fault != nil || world.hosts[$0.host].state != .up)
            }, at: now)
        cutLink.note(!world.cutRegions.isEmpty, at: now)
        if cutLink.holds { cutRegions = world.cutRegions }
        crashLoop.note(world.bots.contains { [.crashLoops, .refused].contains($0.fault?.kind) }, at: now)
        spare.note(hosts.contains { $0.spares > 0 }, at: now)
        // A bot that has lost a shard pauses before it asks for one.
        let isAsked = world.bots.contains {
            $0.run == nil && $0.fault?.kind != .killed && $0.heldAt <= now
                && world.hosts[$0.host].reachesMajority
        }
        withoutSpare.note(!isAsked, at: now)
        withoutCoordinator.note(world.coordinator == nil || world.coordinator != coordinator, at: now)
        coordinator = world.coordinator
        newVoters.note(exchange(&self.voters, with: voters) != voters, at: now)
    }
}
