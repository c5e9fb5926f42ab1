import NIOCore

/// All limits of the HTTP module that no flag sets.
enum ViewerLimits {
    /// The size of a body. A real snapshot with 100 commands on 16 shards has 477 KB; this is eight times that.
    static let bodyBytesMax = 4 << 20
    /// The size of a header field. Tokens and cookies have less than 1 KB.
    static let headerFieldBytesMax = 16 << 10
    /// The size of all header fields of a request.
    static let headerListBytesMax = 64 << 10
    static let headerFieldsMax = 100
    /// Open connections, if the system allows as many files: enough for 5,000 clusters at one node, and readers.
    static let connectionsMax = 8_192
    /// Connections that the system keeps until they are accepted.
    static let backlog: Int32 = 256
    /// Open files that are reserved for the rest of the node: its store, its socket, its logs.
    static let filesReserved = 128
    /// Lifelines, and connections for calls to other nodes. The limit of open files is raised for them too.
    static let otherSockets = 8_192
    /// The length of the header `Rollcall-Instance`. The name of a pod has at most 63 bytes.
    static let instanceBytesMax = 128
    /// Connections that have not shown a right secret yet. The other places are for those that have.
    static let unauthenticatedMax = 1_024
    /// The memory for all bodies that are being read: 70 of the largest real snapshots.
    static let allBodiesBytesMax = 32 << 20
    /// Wrong tokens and secrets per minute and client address. Beyond it, answers on new connections from there are delayed.
    static let wrongSecretsMax = 120
    /// By this much.
    static let guessPause = TimeAmount.seconds(1)
    /// Simultaneous readers of `/v1/events`. Each can buffer 64 KiB in its connection, one batch, and `streamBufferBytes`:
    /// 140 MB if all are slow.
    static let streamsMax = 512
    /// Events per batch, which is sent four times a second: 80 KB.
    static let eventsBatch = 256
    /// The system's send buffer for a reader of events; Linux doubles it. The default could grow to 4 MB for each slow
    /// reader.
    static let streamBufferBytes = 64 << 10

    /// From the first byte of a request to the end of its head.
    static let headTimeout = TimeAmount.seconds(10)
    /// From the end of the head to the end of the body: 4 MiB at 140 KB/s.
    static let bodyTimeout = TimeAmount.seconds(30)
    /// From the end of a request until the client has read the whole answer.
    static let answerTimeout = TimeAmount.seconds(120)
    /// Between two requests of a connection: five heartbeat intervals.
    static let idleTimeout = TimeAmount.seconds(75)
    /// For a client that is still sending after the last answer.
    static let lingerTimeout = TimeAmount.seconds(2)
    /// For a reader of `/v1/events` that has stopped reading.
    static let slowReaderTimeout = TimeAmount.seconds(20)
    /// How often an idle stream gets a comment, to detect readers that are gone.
    static let streamHeartbeat = TimeAmount.seconds(10)
    /// The least time between two hints that the picture changed.
    static let hintMin = TimeAmount.seconds(1)
    /// The longest time between two hints, also without a change: they show the page that the node is alive.
    static let hintMax = TimeAmount.seconds(5)
    /// For busy connections when the node stops. Idle ones are closed at once.
    static let shutdownTimeout = TimeAmount.milliseconds(1_500)
}
