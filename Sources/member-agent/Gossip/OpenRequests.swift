import GossipCore
import Membership
import Sharding

/// The requests that the roster has not answered yet, with their clients.
struct OpenRequests {
    /// The client that waits for an answer.
    enum Client {
        case register(Mailbox.Reply<Answer.Register>)
        case heartbeat(ClusterIdentity?, Mailbox.Reply<Answer.Heartbeat>?)
        case forget(Mailbox.Reply<Answer.Forget>)
        case stop(Mailbox.Reply<Bool>)
        case shard(Mailbox.Reply<ShardAnswer>)
        case look(Mailbox.Reply<Answer.Look>?)
        case rotation(Mailbox.Reply<Answer.Rotation>)
        case admission(Mailbox.Reply<Answer.Admission>)

        /// Ends the request without an answer, because the node stops.
        func cancel() {
            switch self {
            case .register(let reply): reply.resume(returning: nil)
            case .heartbeat(_, let reply): reply?.resume(returning: nil)
            case .forget(let reply): reply.resume(returning: nil)
            case .stop(let reply): reply.resume(returning: nil)
            case .shard(let reply): reply.resume(returning: nil)
            case .look(let reply): reply?.resume(returning: nil)
            case .rotation(let reply): reply.resume(returning: nil)
            case .admission(let reply): reply.resume(returning: nil)
            }
        }
    }

    private var clients: [UInt64: Client] = [:]
    private var last: UInt64 = 0

    mutating func open(for client: Client) -> RequestID {
        last += 1
        clients[last] = client
        return RequestID(last)
    }

    /// Removes a request and returns its client.
    /// - Returns: nil if the request was already answered.
    mutating func close(_ request: RequestID) -> Client? { clients.removeValue(forKey: request.number) }

    mutating func cancelAll() {
        for client in clients.values { client.cancel() }
        clients.removeAll()
    }
}

extension Mailbox.Letter {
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
            .weakSecrets, .diskError, .drain, .undrain, .leadRestart, .clusterIdle, .history,
            .keyring,
            .webhookFailures, .diskDelay, .advertise:
            break
        }
    }
}
