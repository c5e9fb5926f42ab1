import DequeModule
import GossipCore
import Sharding

/// Something that a part of a roster wants done. Parts append effects to one queue, and `Roster.route`
/// carries them out in order.
enum Effect: Sendable {
    // For the node.

    /// Write an entry into the map. With a token, `PendingRegistrations` hears when the entry is on the disk,
    /// or that a full map did not take it.
    case put(EntryKey, payload: [UInt8], token: PersistToken?)
    case send(to: NodeID, [UInt8])
    /// Send a message under an older group key, to a node that may have no other one.
    case sendUnder(KeyHint, to: Address, [UInt8])
    case decide(RegisterKey, RegisterChange, within: Instant.Span)

    // For the driver.

    case answer(RequestID, Answer)
    case tell(Change)

    // For `PendingRegistrations`.

    /// Write this registration, and answer the request when it and the cluster's number are on the disk.
    case register(RequestID, ClusterIdentity, RegistrationEntry, lease: String)
    /// The map says that this is the number of a cluster; nil if it has none.
    case numbered(ClusterIdentity, NumberKey?)
    /// Write a number that a voter attested.
    case store(AttestedNumber)

    // For `NumberAuthority`.

    /// A cluster of this home has no number in its fleet.
    case wantNumber(NumberRequest)
    case dropNumber(NumberRequest)

    // For `Reports`.

    /// A bot sent a heartbeat to this home. An urgent report does not wait for its turn.
    case report(ClusterIdentity, SnapshotDigest?, isUrgent: Bool)
    /// A cluster registered at this home, and its bot has sent no heartbeat yet.
    case reportRegistration(ClusterIdentity)
    /// Another node is the home of this cluster now.
    case stopReports(ClusterIdentity)
    /// The cluster is forgotten.
    case dropReports(ClusterIdentity)

    // For others.

    /// Something that the view shows of this cluster changed.
    case repaint(ClusterIdentity)
    /// A cluster has a new report, which says whether its shards are connected.
    case reported(ClusterIdentity)
    /// A node said something else about a pool, or went, or came back.
    case readWish(ApplicationID)
}

/// Effects that wait, in order.
struct Effects: Sequence, Sendable {
    private var waiting = Deque<Effect>()

    mutating func append(_ effect: Effect) { waiting.append(effect) }

    mutating func popFirst() -> Effect? { waiting.popFirst() }

    func makeIterator() -> some IteratorProtocol<Effect> { waiting.makeIterator() }
}
