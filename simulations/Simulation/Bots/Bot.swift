import Membership

/// A simulated bot. It registers with its home, sends heartbeats, and registers again if its home does not know it.
struct Bot {
    let identity: String
    let fleet: String
    /// The host that it registers with and sends heartbeats to.
    var home: Int
    var isRunning = false
    var isRegistered = false
    /// Whether a heartbeat was accepted since it registered.
    var hasReported = false
    var lease: String?
    /// What its snapshots say about its shards.
    var shards: [DiscordShard] = []
    /// The last number that it was given.
    var number: ClusterNumber?
    /// Rises each time the bot's next action is scheduled, so that an outdated one is ignored.
    var attempt: Int32 = 0
    /// Rises with each request, so that late answers can be told apart.
    var requests: UInt32 = 0
}
