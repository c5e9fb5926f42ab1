import GossipCore
import GossipRuntime
import Integrations
import Membership
import Operations
import Sharding
import Synchronization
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

    /// While the voters change, even those that stay do not vote for a moment. This waits for that to pass.
    func answer(to request: @escaping RosterRequest) async -> Answer? {
        let deadline = Clocks.monotonic() + .seconds(8)
        while true {
            let answer = await withCheckedContinuation { (reply: Reply) in
                if !gossip.mailbox.post(.request(request, reply)) { reply.resume(returning: nil) }
            }
            guard answer == .rotation(.isNoVoter) || answer == .admission(.isNoVoter),
                picture.status.voting.voters.contains(picture.status.own.id), Clocks.monotonic() < deadline
            else { return answer }
            do { try await Task.sleep(for: .milliseconds(100)) } catch { return answer }
        }
    }

    func shards(_ requests: [ShardRequest]) async -> [ShardAnswer] {
        await withCheckedContinuation { reply in
            if requests.isEmpty || !gossip.mailbox.post(.shards(requests, reply)) {
                reply.resume(returning: [])
            }
        }
    }

    func tell(_ input: RosterInput) { gossip.mailbox.tell(input) }

    func waitForImport() async -> Bool { await argusImport?.wait() ?? true }

    var isImporting: Bool { argusImport?.isRunning ?? false }

    func takeHeartbeat(_ beat: HeartbeatBody) -> Bool {
        guard let identity = ClusterIdentity(beat.identity), gossip.known.contains(identity) else {
            return false
        }
        return gossip.mailbox.post(
            .request({ .heartbeat($0.id, beat) }, nil), unlessMoreThan: Self.heartbeatsWaitingMax)
    }

    func look(at subject: HistorySubject?) -> Bool {
        if gossip.pictures.current.isComplete { return true }
        let look = gossip.looks.look(at: subject, now: Clocks.monotonic())
        if look.isDue { gossip.mailbox.post(.request({ .look($0.id, subject) }, nil)) }
        return look.isHere
    }

    func gatherMetrics(for subject: HistorySubject?) async {
        let answer = await answer { .look($0.id, subject) }
        if answer != nil { gossip.looks.gathered(subject) }
    }

    var lacksMembers: Bool { gossip.pictures.lacksMembers.load(ordering: .relaxed) }
    func paint(then done: @escaping @Sendable () -> Void) {
        if !gossip.mailbox.post(.paint(then: done)) { done() }
    }

    func testWebhooks() async -> [WebhookTest] {
        var tests: [WebhookTest] = []
        for courier in couriers { tests.append(await courier.test()) }
        return tests
    }

    func leave() async { beginLeave() }

    var assessment: Assessment { gossip.pictures.assessment }

    var chronicle: Chronicle { gossip.chronicle }

    func onNextPicture(_ wake: @escaping @Sendable () -> Void) { gossip.pictures.onNext(wake) }

    var vitals: NodeVitals { gossip.pulse.vitals }
}
