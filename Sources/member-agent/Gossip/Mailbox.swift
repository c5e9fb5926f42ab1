import GossipCore
import Membership
import Sharding
import Synchronization

/// The queue of letters from other threads to the gossip loop. One wake-up handles all waiting letters, so a burst of
/// heartbeats costs one turn of the loop.
final class Mailbox: Sendable {
    /// Where the answer goes; nil if the node stops before there is one.
    typealias Reply<Value> = CheckedContinuation<Value?, Never>

    enum Letter: Sendable {
        case register(Registration, Reply<Answer.Register>)
        /// Without a reply, the bot has its answer already.
        case heartbeat(HeartbeatBody, Reply<Answer.Heartbeat>?)
        case forget(name: String, Reply<Answer.Forget>)
        case forgetCluster(identity: String, Reply<Answer.Forget>)
        case shard(ShardRequest, Reply<ShardAnswer>)
        /// Somebody reads metrics. Without a reply, nobody waits for them.
        case look(at: HistorySubject?, Reply<Answer.Look>?)
        case discord(ApplicationID, GatewayInfo?)
        case tokenRefused(ApplicationID)
        case scraped([(identity: String, report: ClusterReport)])
        case prometheus(PrometheusStatus)
        case refusals([Findings.Refusal])
        case weakSecrets([Findings.WeakSecret])
        case diskError(String?)
        case diskDelay(Findings.DiskDelay?)
        case advertise(Address, http: Address)
        case webhookFailures([Findings.WebhookFailure])
        case drain
        case undrain
        case leadRestart(ApplicationID, RestartState)
        case clusterIdle(identity: String, Bool)
        case history(to: NodeID, [UInt8])
        case prepareStop(isForGood: Bool, Reply<Bool>)
        case keyring(Keyring)
        /// Changes the group key of the mesh. `without` has the names of nodes that do not get the new one.
        case rotateKey(without: [String], Reply<Answer.Rotation>)
        case admit([String], Reply<Answer.Admission>)
        case beAdmitted(proof: [UInt8], Reply<Answer.Admission>)
        case persisted([PersistToken])
        case seeds([Address], isFirstSeed: Bool)
        case leave
    }

    private struct State {
        var letters: [Letter] = []
        var isWoken = false
        var isClosed = false
        var wake: (@Sendable () -> Void)?
    }

    private let state = Mutex(State())

    /// Starts the delivery. Letters that were posted before are waiting.
    /// - Parameter wake: makes the loop call `take` soon.
    func open(wake: @escaping @Sendable () -> Void) {
        let mustWake = state.withLock { state in
            state.wake = wake
            state.isWoken = !state.letters.isEmpty
            return state.isWoken
        }
        if mustWake { wake() }
    }

    /// Adds a letter, unless the mailbox is closed or too many are waiting.
    /// - Parameter limit: how many letters may be waiting.
    /// - Returns: whether the letter was added.
    @discardableResult
    func post(_ letter: Letter, unlessMoreThan limit: Int = .max) -> Bool {
        let (isTaken, wake) = state.withLock { state -> (Bool, (@Sendable () -> Void)?) in
            guard !state.isClosed, state.letters.count <= limit else { return (false, nil) }
            state.letters.append(letter)
            guard !state.isWoken, let wake = state.wake else { return (true, nil) }
            state.isWoken = true
            return (true, wake)
        }
        wake?()
        return isTaken
    }

    /// Takes all waiting letters.
    /// - Parameter emptied: gets the letters. Its old storage is reused for the next ones.
    func take(emptied: inout [Letter]) {
        emptied.removeAll(keepingCapacity: true)
        state.withLock { state in
            swap(&state.letters, &emptied)
            state.isWoken = false
        }
    }

    /// Refuses new letters. Waiting ones can still be taken.
    func close() { state.withLock { $0.isClosed = true } }
}
