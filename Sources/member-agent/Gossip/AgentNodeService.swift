import GossipCore
import GossipRuntime
import Membership
import Operations
import Sharding
import ViewerHTTP

/// Connects the HTTP routes with the gossip loop: requests go through the mailbox, reads take the newest picture.
struct AgentNodeService: NodeService {
    let gossip: GossipLoop
    /// Starts the graceful shutdown of the process.
    let beginLeave: @Sendable () -> Void
    var argusImport: ArgusImport?
    var couriers: [NoticeCourier] = []

    /// A heartbeat is answered at once only while no more letters than this wait in the mailbox. Beyond that, clients
    /// wait for the loop, so the queue cannot grow without bound. The loop handles some 200,000 letters a second.
    static let heartbeatsWaitingMax = 4_096

    func register(_ registration: Registration) async -> Answer.Register? {
        await ask { .register(registration, $0) }
    }

    func waitForImport() async -> Bool { await argusImport?.wait() ?? true }

    func takeHeartbeat(_ beat: HeartbeatBody) -> Bool {
        guard let identity = ClusterIdentity(beat.identity), gossip.known.contains(identity) else {
            return false
        }
        return gossip.mailbox.post(.heartbeat(beat, nil), unlessMoreThan: Self.heartbeatsWaitingMax)
    }

    func heartbeat(_ beat: HeartbeatBody) async -> Answer.Heartbeat? {
        await ask { .heartbeat(beat, $0) }
    }

    func forget(name: String) async -> Answer.Forget? {
        await ask { .forget(name: name, $0) }
    }

    func forget(cluster identity: String) async -> Answer.Forget? {
        await ask { .forgetCluster(identity: identity, $0) }
    }

    func shard(_ request: ShardRequest) async -> ShardAnswer? {
        await ask { .shard(request, $0) }
    }

    func look(at subject: HistorySubject?) -> Bool {
        if gossip.pictures.current.isComplete { return true }
        let look = gossip.looks.look(at: subject, now: Clocks.monotonic())
        if look.isDue { gossip.mailbox.post(.look(at: subject, nil)) }
        return look.isHere
    }

    func gatherMetrics(for subject: HistorySubject?) async {
        let answer = await ask { .look(at: subject, $0) }
        if answer != nil { gossip.looks.gathered(subject) }
    }

    func rotateKey(without names: [String]) async -> Answer.Rotation? {
        await askAsVoter(refusal: .isNoVoter) { .rotateKey(without: names, $0) }
    }

    func admit(_ names: [String]) async -> Answer.Admission? {
        await askAsVoter(refusal: .isNoVoter) { .admit(names, $0) }
    }

    func beAdmitted(_ proof: [UInt8]) async -> Answer.Admission? {
        await ask { .beAdmitted(proof: proof, $0) }
    }

    func prepareStop(isForGood: Bool) async -> Bool? { await ask { .prepareStop(isForGood: isForGood, $0) } }

    func drain() async { gossip.mailbox.post(.drain) }

    func testWebhooks() async -> [WebhookTest] {
        var tests: [WebhookTest] = []
        for courier in couriers { tests.append(await courier.test()) }
        return tests
    }

    func leave() async { beginLeave() }

    func takeRefusals(_ refusals: [Findings.Refusal]) { gossip.mailbox.post(.refusals(refusals)) }

    var assessment: Assessment { gossip.pictures.assessment }

    var chronicle: Chronicle { gossip.chronicle }

    func onNextPicture(_ wake: @escaping @Sendable () -> Void) { gossip.pictures.onNext(wake) }

    var vitals: NodeVitals { gossip.pulse.vitals }

    /// While the voters change, even those that stay do not vote for a moment. This waits for that to pass.
    private func askAsVoter<Value: Equatable>(
        refusal: Value, _ letter: (Reply<Value>) -> Letter
    ) async -> Value? {
        let deadline = Clocks.monotonic() + .seconds(8)
        while true {
            let (answer, status) = (await ask(letter), picture.status)
            guard answer == refusal, status.voting.voters.contains(status.own.id),
                Clocks.monotonic() < deadline
            else { return answer }
            do { try await Task.sleep(for: .milliseconds(100)) } catch { return answer }
        }
    }

    private func ask<Value>(_ letter: (Reply<Value>) -> Letter) async -> Value? {
        await withCheckedContinuation { reply in
            if !gossip.mailbox.post(letter(reply)) { reply.resume(returning: nil) }
        }
    }
}
