import GossipCore
import Membership
import Sharding

/// Gives the turns to identify while a `LeaseKeeper` is alone, at Discord's pace and within the day's budget.
struct OwnTurns: Sendable {
    private struct Turn {
        var shards: [Int]
        var span: Instant.Span
        /// Whether it replaces the turn of its whole program.
        var isFirst = false
        var isOfProgram = false
        var isOwn = false
        var endsAt = Instant.zero

        init?(_ request: NodeRequest) {
            let sessions: [String]
            switch request {
            case .turn(let session, let isFirst):
                (sessions, span, self.isFirst) = ([session], .seconds(1), isFirst)
            case .identify(let all, let seconds):
                (sessions, span, isOfProgram) = (all, .seconds(seconds), true)
            default: return nil
            }
            shards = sessions.compactMap { SessionID($0)?.shard }
        }
    }

    private static let window = Instant.Span.milliseconds(5_250)
    private static let retry = NodeAnswer.refused(ShardRefusal(status: 503, text: ""))

    /// The last turns of this host, whoever gave them.
    private var recent: [Turn] = []
    private var waiting: [NodeCall] = []
    private var buckets = 1
    private var budget = 0

    /// A crash loop must leave enough identifies for the time after the repair.
    mutating func take(_ facts: HostFacts) {
        guard facts.shards != nil, facts.identifiesLeft > 0 else { return }
        (buckets, budget) = (facts.buckets, (facts.identifiesLeft - Int(IdentifyPacer.reserve)) / 2)
    }

    /// - Returns: the coordinator's answer, unless its turn would meet one that it does not know of.
    mutating func answer(_ answer: NodeAnswer, to call: NodeCall, at now: Instant) -> NodeAnswer {
        guard answer == .done, let turn = Turn(call.request) else { return answer }
        return begin(turn, at: now) ? answer : Self.retry
    }

    /// Takes the requests for turns out of the outbox.
    /// - Returns: the answers that are due.
    mutating func serve(isAlone: Bool, at now: Instant, _ outbox: inout HostOutbox) -> [NodeReply] {
        guard isAlone else { return exchange(&waiting, with: []).map { NodeReply(to: $0, Self.retry) } }
        for effect in exchange(&outbox.effects, with: []) {
            if case .ask(let call) = effect, Turn(call.request) != nil {
                waiting.append(call)
            } else {
                outbox.effects.append(effect)
            }
        }
        var replies: [NodeReply] = []
        for call in exchange(&waiting, with: []) {
            guard var turn = Turn(call.request) else { continue }
            turn.isOwn = true
            if turn.shards.count <= budget, begin(turn, at: now) {
                budget -= turn.shards.count
                replies.append(NodeReply(to: call, .done))
            } else {
                waiting.append(call)
            }
        }
        return replies
    }

    mutating func forget(_ process: Host.ProcessID) { waiting.removeAll { $0.id.process == process } }

    private mutating func begin(_ turn: Turn, at now: Instant) -> Bool {
        recent.removeAll {
            $0.endsAt <= now
                || turn.isFirst && $0.isOfProgram && $0.shards.contains(where: turn.shards.contains)
        }
        let taken = recent.filter { $0.isOwn || turn.isOwn }.flatMap(\.shards).map { $0 % buckets }
        guard !turn.shards.contains(where: { taken.contains($0 % buckets) }) else { return false }
        recent.append(turn)
        recent[recent.count - 1].endsAt = now + turn.span + Self.window
        return true
    }
}
