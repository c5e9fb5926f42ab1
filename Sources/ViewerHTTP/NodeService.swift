package import Membership
package import Operations
package import Sharding

/// The node as the HTTP module sees it. The agent implements it; tests use a fake.
///
/// An answer is nil if the node stops before it has one. The client then gets 503 and can retry.
package protocol NodeService: Sendable {
    func register(_ registration: Registration) async -> Answer.Register?
    /// Waits a few seconds if the node is importing numbers, which a registration could take away.
    /// - Returns: false if the import is still running.
    func waitForImport() async -> Bool
    /// Accepts the heartbeat of a known cluster without waiting for the node. Called on an event loop, so it must not
    /// block.
    /// - Returns: false if the node must decide, or if too many heartbeats are waiting. Then call `heartbeat`.
    func takeHeartbeat(_ beat: HeartbeatBody) -> Bool
    func heartbeat(_ beat: HeartbeatBody) async -> Answer.Heartbeat?
    func forget(name: String) async -> Answer.Forget?
    func forget(cluster identity: String) async -> Answer.Forget?
    /// Hands over the node's vote: always if it stops for good, otherwise if the majority needs it.
    /// - Returns: false if stopping the node would cost the others their majority.
    func prepareStop(isForGood: Bool) async -> Bool?
    /// Lets the node leave the mesh. The agent stops afterwards.
    func leave() async
    /// Answers a request of a bot. An identify may take 45 s.
    func shard(_ request: ShardRequest) async -> ShardAnswer?
    /// Changes the group key of the mesh.
    /// - Parameter names: of nodes that do not get the new one.
    func rotateKey(without names: [String]) async -> Answer.Rotation?
    /// Lets only the present voters and these nodes become voters.
    func admit(_ names: [String]) async -> Answer.Admission?
    /// Lets this node become a voter, because a join code invited it.
    func beAdmitted(_ proof: [UInt8]) async -> Answer.Admission?
    /// Stops giving out shards on this node; another voter coordinates its pools. Its bots keep running.
    func drain() async
    /// Sends a test message to each webhook of this node, and waits for the answers.
    func testWebhooks() async -> [WebhookTest]
    /// Records that somebody reads metrics, and the history of a subject if there is one. Called for each read on an event
    /// loop, so it must not block.
    /// - Returns: whether the node has the metrics. If not, call `gatherMetrics`.
    func look(at subject: HistorySubject?) -> Bool
    /// Waits for the metrics, at most a second.
    func gatherMetrics(for subject: HistorySubject?) async
    /// Tells the node which clients sent no valid token in the last minutes. Called on an event loop, so it must not block.
    func takeRefusals(_ refusals: [Findings.Refusal])
    /// The newest picture and its judgement, without waiting for the gossip loop.
    var assessment: Assessment { get }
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

    package func testWebhooks() async -> [WebhookTest] { [] }
}

extension NodeService {
    /// A service without voters may stop at any time.
    package func prepareStop(isForGood: Bool) async -> Bool? { true }
}
