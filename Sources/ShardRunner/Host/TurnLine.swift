import GossipCore
import Membership
import Sharding

/// Keeps a host's shards in line for their turns to identify (docs/internals/identifies.md). Their questions travel with the beats, and
/// once more when a turn is due. So a waiting shard costs a few bytes a second, and no connection.
struct TurnLine: Sendable {
    private struct Entry {
        var call: NodeCall
        /// nil while its question is under way.
        var dueAt: Instant? = .zero
    }

    /// The coordinator keeps a place for 2 s.
    private static let period = Instant.Span.seconds(1)

    /// By ticket.
    private var entries: [UInt64: Entry] = [:]
    private var lastTicket: UInt64 = 0

    /// Sends the questions that are due.
    /// - Returns: the answers to requests that leave the line without a turn.
    mutating func advance(_ processes: [ClusterProcess], at now: Instant, _ outbox: inout HostOutbox)
        -> [NodeReply]
    {
        for var call in outbox.turns ?? [] {
            lastTicket += 1
            call.ticket = lastTicket
            entries[lastTicket] = Entry(call: call)
        }
        outbox.turns?.removeAll()
        var replies: [NodeReply] = []
        for ticket in entries.keys.filter({ entries[$0]?.dueAt.map { $0 <= now } == true }).sorted() {
            guard var call = entries.removeValue(forKey: ticket)?.call,
                let place = processes.indices.first(where: { processes[$0].program.id == call.id.process }),
                processes[place].takesRoom, !processes[place].program.runner.isStopping
            else { continue }
            if outbox.turns == nil {
                replies.append(
                    NodeReply(to: call, .refused(ShardRefusal(status: 503, text: "", retryAfter: .zero))))
            } else if case .identify = call.request, processes[place].program.metrics != nil {
                // The program has started ahead of its turn, and asks for those of its shards itself.
                replies.append(NodeReply(to: call, .done))
            } else if processes[place].program.metrics == nil, processes[place].program.runner.waitsToLoad {
                // Its turn would block the buckets until it has loaded.
                entries[ticket] = Entry(call: call, dueAt: now.nextMultiple(of: Self.period))
            } else {
                call.madeAt = now
                entries[ticket] = Entry(call: call, dueAt: nil)
                outbox.ask(call)
            }
        }
        return replies
    }

    /// - Returns: whether the answer is final, and goes to the runner.
    mutating func take(_ reply: NodeReply, at now: Instant, _ outbox: inout HostOutbox) -> Bool {
        let (call, next) = (reply.call, now.nextMultiple(of: Self.period))
        switch reply.answer {
        case .inLine(let turn): entries[call.ticket]?.dueAt = min(turn, next)
        case .refused(let refusal) where refusal.isOfNode: entries[call.ticket]?.dueAt = next
        // The coordinator may count the turn as over.
        case .done where now - call.madeAt > IdentifyPacer.delivery: entries[call.ticket]?.dueAt = now
        default:
            if reply.answer == .done, case .identify(let session, _) = call.hostRequest {
                outbox.pending.message.turnsBegun.append(session)
            }
            return entries.removeValue(forKey: call.ticket) != nil
        }
        return false
    }

    mutating func forgetAll() { entries = [:] }

    mutating func forget(_ process: Host.ProcessID) {
        entries = entries.filter { $1.call.id.process != process }
    }
}
