import GossipCore
import Membership
import Operations
import Sharding

/// The processes that restart as a whole (`GatewayBot.Program`).
extension ProductWorld {
    /// A new process begins, with the code that is on the disks.
    mutating func launch(_ bot: Int) {
        guard var program = bots[bot].program else { return }
        // The low bits are left to the places.
        program.name = (UInt32(truncatingIfNeeded: random.next()) | 256) & ~255
        (program.startedAt, program.crashesAfter) = (now, newCodeCrashesAfter)
        for other in process(of: bot) { bots[other].program = program }
    }

    /// The process gives all its shards back, and begins anew.
    mutating func endProgram(of bot: Int) {
        if bots[bot].run?.leave == .restart { note("processes told to restart", "bot \(bot)") }
        for other in process(of: bot) {
            giveBack(other)
            (bots[other].due[.connect], bots[other].hasFailed) = (now + 2, false)
        }
        launch(bot)
    }

    /// `exec` has a further shard, and starts its program on all of them.
    mutating func startProgram(of bot: Int) {
        for other in process(of: bot) {
            bots[other].program?.startedAt = now
            bots[other].program?.crashesAfter = newCodeCrashesAfter
            if bots[other].run?.gateway == .connected { bots[other].set(.starting) }
        }
    }

    /// Whether its node answers `Rollcall-Uptime` with the order to restart.
    func isOutdatedSpare(_ bot: Int) -> Bool {
        guard let program = bots[bot].program, program.kind == .package,
            let picture = operations[bots[bot].host].assessment?.picture,
            let restart = picture.pools.first?.restart
        else { return false }
        return process(of: bot).allSatisfy { bots[$0].run == nil }
            && now - program.startedAt > Double(picture.generatedAt.age(of: restart.since)) / 1_000 + 1
    }
}
