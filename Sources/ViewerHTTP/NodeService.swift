package import Membership
package import Operations
package import Sharding

/// The node as the HTTP module sees it. The agent implements it; tests use a fake.
///
/// An answer is nil if the node stops before it has one. The client then gets 503 and can retry.
package protocol NodeService: Sendable {
    /// Hands a request to the roster, and waits for its answer.
    func answer(to request: @escaping RosterRequest) async -> Answer?
    /// The same for the requests of a host, which travel on together.
    /// - Returns: an answer for each; none if the node stops.
    func shards(_ requests: [ShardRequest]) async -> [ShardAnswer]
    /// Hands the roster an input that has no answer. Called on an event loop, so it must not block.
    func tell(_ input: RosterInput)
    /// Waits a few seconds if the node is importing numbers, which a registration could take away.
    /// - Returns: false if the import is still running.
    func waitForImport() async -> Bool
    /// The same, without waiting.
    var isImporting: Bool { get }

    /// Accepts the heartbeat of a known cluster without waiting for the node. Called on an event loop, so it must not
    /// block.
    /// - Returns: false if the node must decide, or if too many heartbeats are waiting. Then call `heartbeat`.
    func takeHeartbeat(_ beat: HeartbeatBody) -> Bool
    /// Lets the node leave the mesh. The agent stops afterwards.
    func leave() async
    /// Sends a test message to each webhook of this node, and waits for the answers.
    func testWebhooks() async -> [WebhookTest]
    /// Records that somebody reads metrics, and the history of a subject if there is one. Called for each read on an event
    /// loop, so it must not block.
    /// - Returns: whether the node has the metrics. If not, call `gatherMetrics`.
    func look(at subject: HistorySubject?) -> Bool
    /// Waits for the metrics, at most a second.
    func gatherMetrics(for subject: HistorySubject?) async
    /// The newest picture and its judgement, without waiting for the gossip loop.
    var assessment: Assessment { get }
    /// Whether members have changed since that picture. A busy node paints seldom, unless a reader asks.
    var lacksMembers: Bool { get }
    /// Calls `done` on any thread, once there is a new picture.
    func paint(then done: @escaping @Sendable () -> Void)
    /// Where the changes between its assessments are recorded. A server reads it once.
    var chronicle: Chronicle { get }
    /// Calls `wake` once, on any thread, when there may be a newer picture. It replaces an earlier `wake`.
    func onNextPicture(_ wake: @escaping @Sendable () -> Void)
    /// Read on an event loop, so it must not block.
    var vitals: NodeVitals { get }
}

extension NodeService {
    package var picture: FleetPicture { assessment.picture }

    /// For a node whose changes only the server reads.
    package var chronicle: Chronicle { Chronicle(assessment) }

    package var vitals: NodeVitals { NodeVitals() }

    package func onNextPicture(_ wake: @escaping @Sendable () -> Void) { wake() }

    package func waitForImport() async -> Bool { true }

    package var isImporting: Bool { false }

    package var lacksMembers: Bool { false }

    package func paint(then done: @escaping @Sendable () -> Void) { done() }

    package func testWebhooks() async -> [WebhookTest] { [] }
}

extension NodeService {
    /// - Parameter type: the payload of the `Answer` to this request.
    package func ask<Value>(_ type: Value.Type, _ request: @escaping RosterRequest) async -> Value? {
        guard let answer = await answer(to: request) else { return nil }
        guard let value = answer.value as? Value else {
            preconditionFailure("the roster sent an answer of the wrong type")
        }
        return value
    }

    // The requests that have several callers.

    package func register(_ registration: Registration) async -> Answer.Register? {
        await ask(Answer.Register.self) {
            .register($0.id, registration, secret: LeaseSecret(random: $0.random(LeaseSecret.byteCount)))
        }
    }

    package func heartbeat(_ beat: HeartbeatBody) async -> Answer.Heartbeat? {
        await ask(Answer.Heartbeat.self) { .heartbeat($0.id, beat) }
    }

    /// An identify may take 45 s.
    package func shard(_ request: ShardRequest) async -> ShardAnswer? {
        await ask(ShardAnswer.self) {
            .shard($0.id, request, fresh: SessionID($0.wall, random: $0.random(SessionID.randomByteCount)))
        }
    }

    /// Hands over the node's vote: always if it stops for good, otherwise if the majority needs it.
    /// - Returns: false if stopping the node would cost the others their majority.
    package func prepareStop(isForGood: Bool) async -> Bool? {
        await ask(Bool.self) { .prepareStop($0.id, isForGood: isForGood) }
    }
}
