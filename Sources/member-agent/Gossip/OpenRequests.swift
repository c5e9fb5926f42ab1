import GossipCore
import Membership
import Sharding

/// The requests that the roster has not answered yet, with their clients.
struct OpenRequests {
    /// The client that waits for an answer.
    enum Client {
        case register(Reply<Answer.Register>)
        case heartbeat(ClusterIdentity?, Reply<Answer.Heartbeat>?)
        case forget(Reply<Answer.Forget>)
        case stop(Reply<Bool>)
        case shard(Reply<ShardAnswer>)
        case look(Reply<Answer.Look>?)
        case rotation(Reply<Answer.Rotation>)
        case admission(Reply<Answer.Admission>)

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
