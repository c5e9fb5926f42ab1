import GossipCore
import Membership
import Operations
import Sharding

/// An operator who runs one command at a node, and then trusts its result.
struct OperatorCommand {
    private enum Phase {
        case due
        /// The node fetches the pools, and tries again for a moment if it would refuse.
        case looking
        case running
        case switchingOff(at: Double)
        case over
    }

    let host: Int
    let goal: Rollout.Goal
    let startsAt: Double
    private(set) var wasDrained = false
    /// The size of the pool when the command began.
    private(set) var shards: Int?
    /// The names of the processes when the command took its first step, by shard.
    private(set) var processes: [Int: UInt32] = [:]
    private var phase = Phase.due
    private var message = ""

    init(_ goal: Rollout.Goal, at host: Int, startsAt: Double) {
        (self.goal, self.host, self.startsAt) = (goal, host, startsAt)
    }

    var isOver: Bool { if case .over = phase { true } else { false } }

    /// Call it after each step.
    /// - Returns: what is untrue about its result.
    mutating func step(_ world: inout ProductWorld) -> String? {
        guard world.now >= startsAt else { return nil }
        guard world.hosts[host].state == .up else { return end() }
        switch phase {
        case .due:
            world.mesh.request(at: host) { .look($0, nil) }
            phase = .looking
        case .looking: begin(&world)
        case .running:
            guard let rollout = world.operations[host].rollout, rollout.goal == goal else { return end() }
            if rollout.state == .running, rollout.message != exchange(&message, with: rollout.message) {
                world.sink?("\(world.now) \(goal.kind) at host \(host): \(message)")
            }
            for bot in world.bots where !rollout.hasChanged {
                if let run = bot.run { processes[run.shard.number] = bot.program?.name }
            }
            guard rollout.state != .running else { return nil }
            world.note(
                "\(goal.kind) \(rollout.hasChanged || rollout.state == .done ? "\(rollout.state)" : "refused")",
                "at host \(host): \(rollout.message)")
            if let untruth = HarmChecker.untruth(of: self, rollout, world) {
                return "the \(goal.kind) at host \(host) ends with \"\(rollout.message)\", but \(untruth)"
            }
            guard rollout.state == .done, goal.application == nil else { return end() }
            phase = .switchingOff(at: world.now + (goal == .leave ? 0 : Double(world.random.below(20))))
        case .switchingOff(let time):
            guard world.now >= time else { return nil }
            let isInUse = world.bots.contains { $0.host == host && $0.run != nil }
            if goal == .leave || (goal == .evacuate || !isInUse) && world.random.below(4) > 0 {
                world.note("hosts switched off", "host \(host)")
                if goal == .leave || world.random.below(2) == 0 {
                    world.stopNode(host)
                } else {
                    world.crashHost(host)
                }
            }
            return end()
        case .over: break
        }
        return nil
    }

    private mutating func begin(_ world: inout ProductWorld) {
        guard world.operations[host].rollout?.state != .running, let assessment = world.mesh.assessment(host)
        else {
            return phase = .over
        }
        var options = Rollout.Options()
        options.timeout = .seconds(goal.movesShards ? 70 : 30)
        do {
            world.operations[host].begin(
                try Rollout(goal, options, assessment, at: world.mesh.monotonic(at: host)))
            world.note("actions", "at host \(host): \(goal)")
            (wasDrained, shards) = (assessment.picture.status.isDrained, world.record?.size?.shards)
            phase = .running
        } catch {
            guard world.now - startsAt >= 2 else { return }
            world.note("\(goal.kind) refused", "at host \(host): \(error.reason)")
            phase = .over
        }
    }

    private mutating func end() -> String? {
        phase = .over
        return nil
    }
}
