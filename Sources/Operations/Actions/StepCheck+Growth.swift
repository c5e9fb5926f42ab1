import GossipCore
import Membership
import Sharding

extension StepCheck {
    static func words(for shortage: (processes: Int, memory: Int)) -> String {
        "the hosts lack memory for \(Phrase.count(shortage.processes, "new process", "new processes").plain) of about \(shortage.memory) MiB"
    }

    /// Why the hosts under `exec --processes` cannot take a pool to more shards in this mode.
    func growth(of pool: ShardPool, to shards: Int, _ mode: ResizeMode) -> String? {
        guard let former = pool.size?.shards, shards > former else { return nil }
        let (isJoint, room) = (mode == .live && shards % former != 0, pool.health.standbys.hosts)
        if isJoint, room?.withoutSteps != 0 || picture.meshLevel < Feature.clusters.level {
            // A program tells what it can only once it runs.
            if let shard = pool.firstDarkShard ?? pool.holders.first(where: { !$0.wasHeard })?.shard {
                return "all shards switch together, and \(pool.name(of: [shard])) is not connected"
            }
            return ResizeReply(.onlyGrows, from: former, to: shards).reason
        }
        // A multiple that cannot be live goes stepwise.
        if let shortage = pool.load.shortage(growingFrom: former, to: shards, isLive: isJoint) {
            return "\(Self.words(for: shortage)). Add memory or a host"
        }
        guard let most = room?.shardsMax(isJoint: isJoint), most < shards else { return nil }
        let need =
            isJoint
            ? "all \(shards) new shards must load beside the \(former) that run, and the hosts have room for \(most) more"
            : "the hosts have room for \(most) of the \(shards) shards"
        let wait = pool.health.standbys.isRoomComing ? ", or wait for the processes that are ending" : ""
        return """
            \(need). Make room for \(Phrase.count(shards - most, "more shard", "more shards").plain): add a host, or raise \
            --processes or --max-processes\(wait)
            """
    }
}
