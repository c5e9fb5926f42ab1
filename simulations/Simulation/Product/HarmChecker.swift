import GossipCore
import Membership
import Operations
import Sharding

/// The checker of INV-18: actions cost no majority, leave no guild dark beyond the bound, and end with a true result. Times
/// are seconds.
struct HarmChecker {
    /// A change of voters takes a moment.
    private static let majorityGap = 8.0

    private let bound: Double
    private var majorityAt: Double
    /// The guilds that were dark or doomed before the actions, until they have a bot again.
    private var wereDark: Set<Int>
    /// The guilds that broken code has had.
    private var broken: Set<Int> = []
    private var servedAt: [Double]

    init(_ world: ProductWorld, shardsMax: Int) {
        // A process under `exec` identifies all its shards again when it gains one.
        bound = 15 + 2 * 6 * Double(shardsMax)
        majorityAt = world.now
        servedAt = Array(repeating: world.now, count: LivenessChecker.guilds)
        wereDark = Set(servedAt.indices.filter { Self.isDark($0, world) || Self.isDoomed($0, world) })
    }

    /// Whether nothing is left that could turn into harm.
    func isCalm(_ world: ProductWorld) -> Bool {
        world.hasMajority && servedAt.allSatisfy { $0 == world.now }
            && !world.bots.contains { $0.run != nil && world.hosts[$0.host].state != .up }
    }

    /// Call it after each step.
    /// - Returns: the violation, if there is one.
    mutating func observe(_ world: ProductWorld) -> String? {
        if world.hasMajority { majorityAt = world.now }
        if world.now - majorityAt > Self.majorityGap { return "an action has cost the majority" }
        for bot in world.bots where bot.program?.crashesAfter != nil {
            guard let shard = bot.run?.shard else { continue }
            broken.formUnion(stride(from: shard.number, to: servedAt.count, by: shard.count))
        }
        for guild in servedAt.indices {
            let isDark = Self.isDark(guild, world)
            if !isDark, !Self.isDoomed(guild, world) { wereDark.remove(guild) }
            if !isDark || wereDark.contains(guild) || broken.contains(guild) { servedAt[guild] = world.now }
            if world.now - servedAt[guild] > bound {
                return "an action has left guild \(guild) dark for over \(bound) s"
            }
        }
        return nil
    }

    private static func isDark(_ guild: Int, _ world: ProductWorld) -> Bool {
        world.checker.darkSince(ShardChecker.Shard(number: guild, count: LivenessChecker.guilds)) != nil
    }

    /// Whether its bot is cut off, and runs only until its lease ends.
    private static func isDoomed(_ guild: Int, _ world: ProductWorld) -> Bool {
        world.bots.contains { bot in
            let host = world.hosts[bot.host]
            return host.partitionedSince != nil && host.side != 0
                && bot.serves.map { guild % $0.count == $0.number } == true
        }
    }

    /// Whether the world lacks something that an action needs: working code, identifies, a steady size, a spare or a vote.
    private static func hasCause(_ command: OperatorCommand, _ world: ProductWorld) -> Bool {
        let open = world.hosts.indices.filter {
            world.hosts[$0].reachesMajority && world.mesh.picture($0)?.status.isDrained == false
                && ($0 != command.host || command.goal.application != nil)
        }
        let shards = world.record?.size?.shards ?? 0
        let homeless = shards - world.bots.count { $0.run != nil && open.contains($0.host) }
        let left =
            (world.mesh.options.settings.applications[0].identifies ?? 1_000) - world.checker.identifies.count
        return world.newCodeCrashesAfter != nil || left < Int(IdentifyPacer.reserve) + 16 + 2 * shards
            || world.record?.formerShards != nil || shards != command.shards
            || world.spares.count { open.contains($0.host) } < max(homeless, 1)
            || command.goal.application == nil
                && open.count { world.hosts[$0].votes } * 2 <= world.voters.count
    }

    /// What is untrue about the result of an action that has just ended.
    static func untruth(of command: OperatorCommand, _ rollout: Rollout, _ world: ProductWorld) -> String? {
        let isDrained = world.mesh.picture(command.host)?.status.isDrained == true
        guard rollout.state == .done else {
            guard rollout.hasChanged else {
                return isDrained == command.wasDrained
                    ? nil : "it says that nothing was changed, but has changed the drain"
            }
            return hasCause(command, world) ? nil : "it fails without a cause"
        }
        let holders = world.bots.filter { $0.run != nil }
        switch command.goal {
        case .rebalance: return nil
        case .drain: return isDrained ? nil : "the node is not drained"
        // The bots of a node that is cut off stop anyway, and it cannot know of them.
        case .leave where !world.hosts[command.host].reachesMajority: return nil
        case .evacuate, .leave:
            return holders.contains { $0.host == command.host && $0.serves != nil }
                ? "a shard still runs at its host" : nil
        case .resize(_, let shards, _):
            return world.record?.size?.shards ?? shards == shards ? nil : "the pool has another size"
        // The news of a crash takes a moment.
        case .restart where world.now - world.lastFaultAt <= 2: return nil
        case .restart(_, let shard):
            let chosen = holders.filter {
                $0.serves != nil && (shard == nil || $0.run?.shard.number == shard)
            }
            if chosen.count < (shard == nil ? world.record?.size?.shards ?? 0 : 1) {
                return "a restarted shard is dark"
            }
            // For one shard, a spare with the former code may take over.
            let isOld = chosen.contains { bot in
                guard let program = bot.program else { return bot.run?.grantedAt ?? 0 < command.startsAt }
                return shard == nil
                    ? program.startedAt < command.startsAt : command.processes[shard ?? 0] == program.name
            }
            return isOld ? "a process has not restarted" : nil
        }
    }
}
