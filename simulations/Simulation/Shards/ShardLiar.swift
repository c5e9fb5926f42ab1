import GossipCore
import Sharding

/// A member that is no voter, and answers questions before the coordinator does: the bot has a shard, and may run it for ten
/// minutes. It guesses their numbers, which count up from the boot id that each datagram shows.
struct ShardLiar {
    let host: Int
    private var questions: [UInt64: UInt64] = [:]

    init(host: Int) { self.host = host }

    mutating func answer(_ call: ShardCall, shards: Int, in mesh: inout World, _ facts: inout ShardFacts) {
        guard let boot = mesh.hosts[call.host].node?.boot.high else { return }
        questions[boot, default: 0] += 1
        guard call.host != host, mesh.hosts[host].isHealthy, mesh.random.below(10) == 0 else { return }
        let session = SessionID(high: mesh.random.next(), low: UInt64(mesh.random.below(shards)))
        let answer: CoordinatorAnswer =
            switch call.request {
            case .connect: .connected(session, shards: UInt64(shards), promise: 600_000, sleep: 0)
            case .identify: .permit
            default: .renewed(promise: 600_000)
            }
        facts.count("lies")
        // The node asks a few questions of its own.
        let key = boot & 0xFFFF_FFFF + questions[boot, default: 0]
        let lies = (key..<key + 4).map { ShardMessage.answer($0 << 4, answer) }
        for lie in lies + [.coordinator(ProductWorld.application, mesh.hosts[host].id)] {
            mesh.command(.send(to: mesh.hosts[call.host].id, lie.encoded), at: host)
        }
    }
}
