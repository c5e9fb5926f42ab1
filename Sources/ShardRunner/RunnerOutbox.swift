import GossipCore

/// Collects the actions of one step. It logs a problem with the node when it begins and when it is over, not at each retry.
struct RunnerOutbox: Sendable {
    private static let lost =
        "A shard is lost. If this repeats, another program may have the same --instance."

    var actions: [Runner.Action] = []
    /// Whether it is for a cluster of a host. Then a shard that is taken back is usually part of a resize.
    var isOfCluster = false
    /// False while the host gives the turns to identify.
    var asksForTurns = true
    private var requestCount: UInt64 = 0
    private var trouble: String?

    mutating func ask(_ request: NodeRequest) -> RequestID {
        requestCount += 1
        actions.append(.ask(RequestID(requestCount), request))
        return RequestID(requestCount)
    }

    mutating func log(_ severity: Runner.Severity, _ text: String) { actions.append(.log(severity, text)) }

    mutating func logRestart(after code: Int32, inSeconds seconds: Int) {
        log(
            .warning,
            "The program ended with \(code). It starts again\(seconds == 0 ? "" : " in \(seconds) s").")
    }

    mutating func note(_ refusal: ShardRefusal) {
        if isOfCluster, refusal.status == 401 || refusal.status == 404 {
            guard exchange(&trouble, with: Self.lost) != Self.lost else { return }
            return log(.notice, "The pool has taken the cluster back: it has moved, or is part of a resize.")
        }
        let text =
            switch refusal.status {
            case 401: "No shard is free. This program waits as a spare."
            case 503 where refusal.isHostDrained:
                "The node on this host is drained. This program gets no shard meanwhile."
            case 403: "The node refuses the secret. Set SECRET_KEY to the shard secret of the nodes."
            case 404: Self.lost
            case 503: "The node gives out no shards now. If this lasts, run `member-agent doctor`."
            case nil: refusal.text
            case let status?: "The node answered with status \(status): \(refusal.text)"
            }
        if !text.isEmpty, exchange(&trouble, with: text) != text { log(.warning, text) }
    }

    mutating func endTrouble() {
        // After a loss the program has to end, also if its other shards are well.
        if let former = trouble.take(), former != Self.lost {
            log(.info, "All is well: the program has its shard.")
        }
    }
}
