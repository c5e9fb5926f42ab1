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

    /// Open plain calls from one process, from all of a node, and to one process. Further ones wait in a queue.
    static let callsEachMax = 128
    static let callsMax = 1_024
    static let invocationsMax = 512
    /// The same for the arguments of one process's open calls.
    static let openBytesEachMax = 4 << 20
    /// The lane of calls that wait for a switch takes this many times more.
    static let switchFactor = 4
    /// The open and queued calls of a lane: from one process, and from a node or to one process. Further ones are refused.
    static let pendingEachMax = 8_192
    static let pendingMax = 32_768
    /// The arguments in a node's queue. The other half of its memory is left for the open calls.
    static let queueBytesMax = memoryBytesMax / 2
    /// The bytes that wait for one process or node.
    static let targetBytesMax = 16 << 20
    /// Arguments, values and unsent bytes of a node. Beyond it, calls are refused.
    static let memoryBytesMax = 64 << 20
    /// Plain calls wait while a connection of theirs has more unsent bytes.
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
    /// For a query for output. It outlasts a greeting, so that a closed port is reported as such.
    static let logsTimeout = Instant.Span.seconds(4)
    /// For the connection to a node, with its greeting.
    package static let greetingSpan = Instant.Span.seconds(2)
}
