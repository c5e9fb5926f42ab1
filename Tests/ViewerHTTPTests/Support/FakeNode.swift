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

    func shards(_ requests: [ShardRequest]) async -> [ShardAnswer] {
        var answers: [ShardAnswer] = []
        for request in requests { answers.append(await shard(request) ?? .unavailable(retryAfter: 1)) }
        return answers
    }

    func answer(to request: @escaping RosterRequest) async -> Answer? {
        let input = request(
            RequestContext(id: RequestID(1), wall: picture.generatedAt) { Array(repeating: 1, count: $0) })
        if case .shard = input { await shardWait.withLock { $0 }() }
        tell(input)
        let answers = answers.withLock { $0 }
        return switch input {
        case .register: answers.register.map(Answer.register)
        case .heartbeat: answers.heartbeat.map(Answer.heartbeat)
        case .forget, .forgetCluster: answers.forget.map(Answer.forget)
        case .rotateKey: answers.rotation.map(Answer.rotation)
        case .admit, .beAdmitted: answers.admission.map(Answer.admission)
        case .shard: answers.shard.map(Answer.shard)
        case .prepareStop: .mayStop(true)
        default: nil
        }
    }

    func tell(_ input: RosterInput) {
        heardSoFar.withLock { heard in
            switch input {
            case .register(_, let registration, _): heard.registrations.append(registration)
            case .heartbeat(_, let beat): heard.beats.append(beat)
            case .forget(_, let name): heard.forgotten.append(name)
            case .forgetCluster(_, let identity): heard.forgotten.append("cluster " + identity)
            case .rotateKey(_, _, let names): heard.rotations.append(names)
            case .admit(_, let names): heard.admitted.append(names)
            case .beAdmitted(_, let proof): heard.proofs.append(proof)
            case .shard(_, let request, _): heard.shards.append(request)
            case .refusals(let refusals): heard.refusals = refusals
            case .drain: heard.drains += 1
            default: break
            }
        }
    }

    func takeHeartbeat(_ beat: HeartbeatBody) -> Bool {
        guard answers.withLock({ $0.takesBeats }) else { return false }
        heardSoFar.withLock { $0.beats.append(beat) }
        return true
    }

    /// Runs before a bot gets its answer.
    func beforeShard(_ wait: @escaping @Sendable () async -> Void) { shardWait.withLock { $0 = wait } }

    func look(at subject: HistorySubject?) -> Bool {
        heardSoFar.withLock { $0.looks.append(subject) }
        return answers.withLock { $0.hasMetrics }
    }

    func gatherMetrics(for subject: HistorySubject?) async {
        heardSoFar.withLock { $0.gathered.append(subject) }
        answers.withLock { $0.hasMetrics = true }
    }

    func leave() async { heardSoFar.withLock { $0.leaves += 1 } }
}
