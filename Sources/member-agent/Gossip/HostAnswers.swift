import Sharding

/// Gathers the answers to the requests of one host, and replies when all have come.
final class HostAnswers {
    typealias Reply = CheckedContinuation<[ShardAnswer], Never>

    private var answers: [ShardAnswer]
    private var missing: Int
    private var reply: Reply?

    init(count: Int, _ reply: Reply) {
        (answers, missing, self.reply) = (
            Array(repeating: .unavailable(retryAfter: 1), count: count), count, reply
        )
    }

    /// - Parameter answer: nil if the request is given up.
    func take(_ answer: ShardAnswer?, at place: Int) {
        if let answer { answers[place] = answer }
        missing -= 1
        if missing == 0 { reply.take()?.resume(returning: answers) }
    }
}
