import GossipCore
import GossipRuntime
import Membership
import Sharding

/// Where the answer goes; nil if the node stops before there is one.
typealias Reply<Value> = CheckedContinuation<Value?, Never>

/// What other threads tell the `RosterMachine`.
enum Letter: DriverLetter {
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
    case diskDelay(DiskDelay?)
    case certificate(Range<WallTime>)
    case advertise(Address)
    case webhookFailures([HostReport.WebhookFailure], hasOther: Bool)
    case uncalled([NodeID])
    case drain
    case undrain
    case leadRestart(ApplicationID, RestartState)
    case ticket(ActionTicket?)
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

extension Letter {
    /// Ends the request of an unread letter without an answer, because the node stops.
    func cancel() {
        switch self {
        case .register(_, let reply): reply.resume(returning: nil)
        case .heartbeat(_, let reply): reply?.resume(returning: nil)
        case .forget(_, let reply), .forgetCluster(_, let reply): reply.resume(returning: nil)
        case .prepareStop(_, let reply): reply.resume(returning: nil)
        case .shard(_, let reply): reply.resume(returning: nil)
        case .look(_, let reply): reply?.resume(returning: nil)
        case .rotateKey(_, let reply): reply.resume(returning: nil)
        case .admit(_, let reply), .beAdmitted(_, let reply): reply.resume(returning: nil)
        case .scraped, .prometheus, .persisted, .seeds, .leave, .discord, .tokenRefused, .refusals,
            .weakSecrets, .diskError, .drain, .undrain, .leadRestart, .ticket, .clusterIdle, .history,
            .keyring,
            .webhookFailures, .uncalled, .diskDelay, .certificate, .advertise:
            break
        }
    }
}
