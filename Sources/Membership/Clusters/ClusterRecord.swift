import GossipCore

/// A cluster as a node holds it.
struct ClusterRecord: Sendable {
    let identity: ClusterIdentity
    var entry: RegistrationEntry
    /// The stamp of the entry. Its writer is the home.
    var claim: Stamp
    /// In the fleet of the entry; nil while pending.
    var number: ClusterNumber?
    /// nil at other nodes than the home.
    var keeping: Keeping?
    /// Whether the last `Change` about the cluster said that it is down.
    var isAnnouncedDown = false
    /// Whether this node heard a bot with the newest lease.
    var isNewestLeaseHeard = false

    init(identity: ClusterIdentity, entry: RegistrationEntry, claim: Stamp) {
        self.identity = identity
        self.entry = entry
        self.claim = claim
    }

    var home: NodeID { claim.writer }
    var numberRequest: NumberRequest { NumberRequest(fleet: entry.fleet, identity: identity) }
    var numberKey: NumberKey? { number.map { NumberKey(fleet: entry.fleet, number: $0) } }
}

/// The heartbeats of a cluster, which only its home knows.
struct Keeping: Sendable {
    /// The last heartbeat or registration here. For a cluster of a former run it is the start of this run, so
    /// the cluster has one full time to live.
    var lastBeat: Instant
    /// The same, for people.
    var lastSeen: WallTime
    /// The deadline that counts in the queue. Others of this cluster are stale.
    var armed: Instant?
    /// The last heartbeat of Argus in a cluster that `exec` reports.
    var argus: (at: Instant, uptime: Double)?
}
