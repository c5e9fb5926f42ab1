package import GossipCore

/// Every bound of calls (docs/bots/calls.md, Limits).
package enum CallLimits {
    /// The arguments of a call, and the value of each process, as compact JSON.
    package static let valueBytesMax = 1 << 20
    /// A line of a process, or a message of a node. JSON with blanks or escapes is longer than its compact form.
    package static let lineBytesMax = 2 << 20
    /// All values of one answer.
    static let answerBytesMax = 16 << 20
    static let nameBytesMax = 128
    /// The text of an error. A longer one is cut.
    static let messageBytesMax = 2_000
    static let shardsEachMax = 64
    /// The connections of processes at one node.
    static let processesMax = 1_024

    /// Open calls from one process, from all of a node, and to one process.
    static let callsEachMax = 128
    static let callsMax = 1_024
    static let invocationsMax = 512
    /// The other lanes take this many times more: every call to a process may make one of its own.
    static func factor(of lane: Call.Lane) -> Int { lane == .plain ? 1 : invocationsMax / callsEachMax }
    /// Arguments, values and unsent bytes of a node. Beyond it, calls are refused.
    static let memoryBytesMax = 64 << 20
    /// A connection with more unsent bytes gets no further call.
    static let backlogBytesBusy = 8 << 20
    /// With more it is closed.
    static let backlogBytesMax = 48 << 20
    /// So it is if it takes no byte for this long.
    static let stallSpan = Instant.Span.seconds(30)

    /// A waiting call asks again after an eighth of its age, within this range.
    static let retryPauses = Instant.Span.milliseconds(50)...Instant.Span.milliseconds(500)
    /// How old another node's map may be. The signs of a switch count for this long after their end.
    static let mapLag = Instant.Span.seconds(3)

    package static let timeoutUsual = Instant.Span.seconds(10)
    package static let timeoutMax = Instant.Span.seconds(100)
    /// For the connection to a node, with its greeting.
    package static let greetingSpan = Instant.Span.seconds(2)
}
