import GossipCore

/// Registrations that were not answered yet. An answer is a promise, so it leaves only when the registration
/// and the cluster's number are on this node's disk.
///
/// The wait has two parts. For some seconds a registration waits for its number; then the answer is
/// `pending`, as soon as the registration is on the disk. If the disk is too slow even for that, the answer
/// is `notDurable`. The write goes on even then: a repeated request finds it, and writes nothing twice.
struct PendingRegistrations: Sendable {
    /// Requests about one cluster that get the same answer.
    private struct Pending: Sendable {
        var requests: [RequestID]
        /// The newest. Other nodes know only its hash.
        var lease: String
        var entry: RegistrationEntry
        /// The write of the newest entry; nil once it is on the disk.
        var write: PersistToken?
        /// As the map has it.
        var number: NumberKey?
        var numberOnDisk: NumberKey?
        /// When the wait for the number is over; where `isLate`, that for the disk.
        var deadline: Instant
        var isLate = false
    }

    private let settings: Settings
    private var pending: [ClusterIdentity: Pending] = [:]
    private var tokens = TokenTable()
    private var deadlines = DeadlineQueue<ClusterIdentity>()

    init(settings: Settings) { self.settings = settings }

    var nextDeadline: Instant? { deadlines.next }

    /// Whether a bot waits for the registration with this key.
    func isPending(_ key: EntryKey) -> Bool {
        RegistrationEntry.identity(of: key).map { pending[$0] != nil } ?? false
    }

    /// Writes a registration, and answers the request later.
    /// - Parameters:
    ///   - lease: for the answer.
    ///   - hasMajority: whether the voters can decide a number now.
    mutating func add(
        _ id: RequestID, _ identity: ClusterIdentity, _ entry: RegistrationEntry, lease: String,
        hasMajority: Bool, at now: Instant, into effects: inout Effects
    ) {
        let former = pending[identity]
        if let former, former.entry.isSameRegistration(as: entry) {
            pending[identity]?.requests.append(id)
            if former.requests.isEmpty { awaitDisk(identity, since: now) }
            return
        }
        // Requests that wait already get the same answer, at the time at which they would have got theirs.
        let patience = hasMajority ? settings.settleTimeout : settings.settleTimeoutWithoutMajority
        let deadline = former?.deadline ?? now + patience
        if former == nil { deadlines.add(identity, at: deadline) }
        let token = tokens.issue(registrationOf: identity)
        pending[identity] = Pending(
            requests: (former?.requests ?? []) + [id], lease: lease, entry: entry, write: token,
            deadline: deadline, isLate: former?.isLate ?? false)
        // The former requests were refused already, so this one gets the whole time for the disk.
        if former?.requests.isEmpty == true { awaitDisk(identity, since: now) }
        let key = RegistrationEntry.key(of: identity)
        effects.append(.put(key, payload: entry.encoded(), token: token))
        effects.append(.reportRegistration(identity))
    }

    /// The map says that this is the number of a cluster.
    /// - Parameter entry: the number's; nil if the cluster has none.
    mutating func numbered(
        _ identity: ClusterIdentity, _ key: NumberKey?, _ entry: Entry?, into effects: inout Effects
    ) {
        guard pending[identity] != nil else { return }
        pending[identity]?.number = key
        if let key, let entry { store(key, identity, entry.payload, into: &effects) }
    }

    /// Writes a number, which may stand in the map already, and waits until it is on the disk.
    mutating func store(
        _ key: NumberKey, _ identity: ClusterIdentity, _ payload: [UInt8], into effects: inout Effects
    ) {
        guard let token = tokens.issue(key, identity) else { return }
        effects.append(.put(key.entryKey, payload: payload, token: token))
    }

    /// A write is on the disk.
    mutating func persisted(_ token: PersistToken, into effects: inout Effects) {
        switch tokens.redeem(token) {
        case .registration(let identity)?:
            if pending[identity]?.write == token { pending[identity]?.write = nil }
            answer(identity, into: &effects)
        case .number(let key, let identity)?:
            pending[identity]?.numberOnDisk = key
            answer(identity, into: &effects)
        case nil: break
        }
    }

    /// The map is full, and did not take a write.
    mutating func refused(_ token: PersistToken, into effects: inout Effects) {
        guard case .registration(let identity)? = tokens.redeem(token) else { return }
        for id in pending.removeValue(forKey: identity)?.requests ?? [] {
            effects.append(.answer(id, .register(.capReached)))
        }
    }

    mutating func wake(at now: Instant, into effects: inout Effects) {
        while let (due, identity) = deadlines.takeDue(at: now) {
            guard let former = pending[identity], former.deadline == due else { continue }
            if former.isLate {
                pending[identity]?.requests = []
                for id in former.requests { effects.append(.answer(id, .register(.notDurable))) }
            } else {
                pending[identity]?.isLate = true
                answer(identity, into: &effects)
                if pending[identity] != nil { awaitDisk(identity, since: due) }
            }
        }
    }

    /// Answers the requests about a cluster if what the answer promises is on the disk.
    private mutating func answer(_ identity: ClusterIdentity, into effects: inout Effects) {
        guard let waiting = pending[identity], waiting.write == nil else { return }
        let result: Answer.Register
        if let key = waiting.number, key == waiting.numberOnDisk {
            result = .numbered(key.number, lease: waiting.lease)
        } else if waiting.isLate {
            result = .pending(lease: waiting.lease)
        } else {
            return
        }
        pending[identity] = nil
        for id in waiting.requests { effects.append(.answer(id, .register(result))) }
    }

    private mutating func awaitDisk(_ identity: ClusterIdentity, since instant: Instant) {
        let deadline = instant + settings.diskTimeout
        pending[identity]?.deadline = deadline
        deadlines.add(identity, at: deadline)
    }
}

extension RegistrationEntry {
    /// Whether two registrations that are under way at once ask for the same.
    fileprivate func isSameRegistration(as other: RegistrationEntry) -> Bool {
        fleet == other.fleet && isDown == other.isDown && version.utf8.elementsEqual(other.version.utf8)
            && scrapeTarget.utf8.elementsEqual(other.scrapeTarget.utf8)
    }
}
