import GossipCore
import Membership
import Operations
import Sharding
import Synchronization
import ViewerHTTP

/// A node with prepared answers. It records the requests.
final class FakeNode: NodeService {
    struct Heard: Sendable {
        var registrations: [Registration] = []
        var beats: [HeartbeatBody] = []
        var forgotten: [String] = []
        var leaves = 0
        var shards: [ShardRequest] = []
        var drains = 0
        /// The nodes to shut out, for each rotation.
        var rotations: [[String]] = []
        var admitted: [[String]] = []
        var proofs: [[UInt8]] = []
        /// The subject whose metrics were read; nil for metrics without a history.
        var looks: [HistorySubject?] = []
        var gathered: [HistorySubject?] = []
        var refusals: [Findings.Refusal] = []
    }

    struct Answers: Sendable {
        /// nil if the node stops.
        var register: Answer.Register? = .numbered(ClusterNumber(3), lease: String(repeating: "L", count: 43))
        var heartbeat: Answer.Heartbeat? = .accepted
        /// Whether heartbeats are accepted at once.
        var takesBeats = false
        var forget: Answer.Forget? = .forgotten
        var shard: ShardAnswer? = .done
        var rotation: Answer.Rotation? = .begun(KeyHint(rawValue: 0x1A2B_3C4D))
        var admission: Answer.Admission? = .isNoVoter
        var hasMetrics = true
    }

    private let heardSoFar = Mutex(Heard())
    private let answers = Mutex(Answers())
    private let shown: Mutex<FleetPicture>
    let judgement = Mutex(Judgement())
    private let shardWait = Mutex<@Sendable () async -> Void>({})

    init(_ picture: FleetPicture = .sample(), _ change: (inout Answers) -> Void = { _ in }) {
        shown = Mutex(picture)
        answers.withLock { change(&$0) }
    }

    var heard: Heard { heardSoFar.withLock { $0 } }
    var assessment: Assessment { Assessment(shown.withLock { $0 }, judgement.withLock { $0 }) }

    /// A newer picture, changed by `change`.
    func show(_ change: @Sendable (inout FleetPicture) -> Void) {
        shown.withLock { picture in
            picture.version += 1
            picture.generatedAt.milliseconds += 1_000
            picture.now = picture.now + .seconds(1)
            change(&picture)
        }
    }

    func register(_ registration: Registration) async -> Answer.Register? {
        heardSoFar.withLock { $0.registrations.append(registration) }
        return answers.withLock { $0.register }
    }

    func takeHeartbeat(_ beat: HeartbeatBody) -> Bool {
        guard answers.withLock({ $0.takesBeats }) else { return false }
        heardSoFar.withLock { $0.beats.append(beat) }
        return true
    }

    func heartbeat(_ beat: HeartbeatBody) async -> Answer.Heartbeat? {
        heardSoFar.withLock { $0.beats.append(beat) }
        return answers.withLock { $0.heartbeat }
    }

    func forget(name: String) async -> Answer.Forget? {
        heardSoFar.withLock { $0.forgotten.append(name) }
        return answers.withLock { $0.forget }
    }

    func forget(cluster identity: String) async -> Answer.Forget? {
        heardSoFar.withLock { $0.forgotten.append("cluster " + identity) }
        return answers.withLock { $0.forget }
    }

    func rotateKey(without names: [String]) async -> Answer.Rotation? {
        heardSoFar.withLock { $0.rotations.append(names) }
        return answers.withLock { $0.rotation }
    }

    func admit(_ names: [String]) async -> Answer.Admission? {
        heardSoFar.withLock { $0.admitted.append(names) }
        return answers.withLock { $0.admission }
    }

    func beAdmitted(_ proof: [UInt8]) async -> Answer.Admission? {
        heardSoFar.withLock { $0.proofs.append(proof) }
        return answers.withLock { $0.admission }
    }

    /// Runs before a bot gets its answer.
    func beforeShard(_ wait: @escaping @Sendable () async -> Void) { shardWait.withLock { $0 = wait } }

    func shard(_ request: ShardRequest) async -> ShardAnswer? {
        let wait = shardWait.withLock { $0 }
        await wait()
        heardSoFar.withLock { $0.shards.append(request) }
        return answers.withLock { $0.shard }
    }

    func look(at subject: HistorySubject?) -> Bool {
        heardSoFar.withLock { $0.looks.append(subject) }
        return answers.withLock { $0.hasMetrics }
    }

    func gatherMetrics(for subject: HistorySubject?) async {
        heardSoFar.withLock { $0.gathered.append(subject) }
        answers.withLock { $0.hasMetrics = true }
    }

    func takeRefusals(_ refusals: [Findings.Refusal]) { heardSoFar.withLock { $0.refusals = refusals } }

    func drain() async { heardSoFar.withLock { $0.drains += 1 } }

    func leave() async { heardSoFar.withLock { $0.leaves += 1 } }
}
