package import GossipCore
package import Sharding

/// An input to `Roster.handle`.
package enum RosterInput {
    case gossip(Input)
    /// `secret` becomes the client's lease. It is random and new for each request: from the system's
    /// generator in the agent, from the seed in the simulator.
    case register(RequestID, Registration, secret: LeaseSecret)
    case heartbeat(RequestID, HeartbeatBody)
    /// What `exec` says of its clusters. Its requests come as `shards`.
    case host(ApplicationID, HostMessage)
    /// An operator asks for the last lines of a failed program.
    case output(RequestID, ClusterFailure)
    /// `name` is a member's name, or its id in hexadecimal.
    case forget(RequestID, name: String)
    case forgetCluster(RequestID, identity: String)
    case leave
    /// Hands over this node's vote before a planned stop, as far as that is needed.
    case prepareStop(RequestID, isForGood: Bool)
    /// `fresh` is new for each request, as `secret` is; only a connect uses it.
    case shard(RequestID, ShardRequest, fresh: SessionID)
    /// The requests of a host, which travel on together.
    case shards([ShardInput.Request])
    /// Discord's answer after `Change.discordIsDue`; nil if there was none.
    case discord(ApplicationID, GatewayInfo?)
    /// Values that this node read from Prometheus. An empty report withdraws the former ones.
    case scraped([(identity: String, report: ClusterReport)])
    case prometheus(PrometheusStatus)
    /// Discord refused the bot token.
    case tokenRefused(ApplicationID)
    /// Somebody looks at metrics, and perhaps at the history of a subject.
    case look(RequestID, HistorySubject?)
    /// Requests that the HTTP server refused lately because of their token.
    case refusals([Findings.Refusal])
    case weakSecrets([Findings.WeakSecret])
    /// Why the disk takes no writes; nil when it does again.
    case diskError(String?)
    /// The disk is slow or hangs; nil when it is fast again.
    case diskDelay(DiskDelay?)
    /// When clients accept the certificate for HTTPS.
    case certificate(Range<WallTime>)
    /// The addresses of this node have changed.
    case advertise(Address, http: Address?)
    /// The webhooks of this node whose last request failed.
    case webhookFailures([HostReport.WebhookFailure], hasOther: Bool = false)
    /// `HostReport.uncalled`.
    case uncalled([NodeID])
    /// Give out no more shards, and let another voter coordinate. This node's bots run on.
    case drain
    case undrain
    /// This node has begun or ended a rolling restart of an application.
    case leadRestart(ApplicationID, RestartState)
    /// This node has begun or ended a generation of the pool.
    case leadDeploy(ApplicationID, Deploy.News)
    /// `member-agent stop` or `resume`.
    case stop(ApplicationID, isStopped: Bool)
    /// This node waits for its turn to act, or has it; nil when its action is over.
    case ticket(ActionTicket?)
    case actionEnded(ActionResult)
    /// Whether the bot of a cluster is without a shard, because it gave its shards back or waits as a spare.
    case clusterIdle(identity: String, Bool)
    /// A message of this node's `Historian` for that of another.
    case history(to: NodeID, [UInt8])
    /// Replaces the group keys of the node. They are stored.
    case keyring(Keyring)
    /// Changes the group key of the whole mesh to a new random one.
    /// - Parameter without: the names of nodes that do not get it.
    case rotateKey(RequestID, GroupKey, without: [String])
    /// From now on only the present voters and these nodes can become voters.
    case admit(RequestID, names: [String])
    /// This node can, too: an `Invitation` made this proof.
    case beAdmitted(RequestID, proof: [UInt8])
}
