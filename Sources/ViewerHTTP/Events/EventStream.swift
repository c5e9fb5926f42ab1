import Operations
import GossipCore
import Membership
import NIOCore

/// Sends events to a reader of `GET /v1/events`. It stores only a position in the chronicle, so a slow reader costs no more
/// than the buffers of its connection. A reader that has stopped reading is disconnected.
///
/// It runs on the event loop of the connection.
final class EventStream {
    /// The parameters of the request.
    struct Order: Sendable {
        var kinds: Set<PageEvent.Kind>
        /// Whether to send hints that the picture changed, for the web page.
        var hints: Bool
        /// The id of the last event that the reader has; nil to start with the next one.
        var lastEventID: String?

        /// - Parameter kinds: separated by commas; nil for all kinds, without hints.
        /// - Returns: nil if a kind is unknown.
        init?(kinds: String?, lastEventID: String?) {
            self.lastEventID = lastEventID
            self.kinds = []
            hints = false
            guard let kinds else {
                self.kinds = Set(PageEvent.Kind.allCases)
                return
            }
            for name in kinds.split(separator: ",") {
                if name == "picture" {
                    hints = true
                } else if let kind = PageEvent.Kind(rawValue: String(name)) {
                    self.kinds.insert(kind)
                } else {
                    return nil
                }
            }
        }
    }

    static let headers: [(name: String, value: String)] =
        [("Content-Type", "text/event-stream")] + SecurityHeaders.live
        + [
            // Tells proxies not to buffer the events.
            ("X-Accel-Buffering", "no")
        ]

    private let order: Order
    private let chronicle: Chronicle
    /// Records that somebody reads metrics.
    private let look: () -> Void
    /// Writes a part of the body.
    private let write: (ByteBuffer) -> Void
    private let context: ChannelHandlerContext
    private var cursor: UInt64 = 0
    private var hinted: (version: UInt64, at: NIODeadline)?
    private var wroteAt: NIODeadline
    private var wasWritableAt: NIODeadline
    private var timer: Scheduled<Void>?

    init(
        _ order: Order, _ chronicle: Chronicle, _ context: ChannelHandlerContext, look: @escaping () -> Void,
        write: @escaping (ByteBuffer) -> Void
    ) {
        self.order = order
        self.chronicle = chronicle
        self.context = context
        self.look = look
        self.write = write
        wroteAt = context.eventLoop.now
        wasWritableAt = wroteAt
    }

    /// Starts the stream. It sends something at once, so that the reader knows that the stream is open.
    func start() {
        var text = EventText()
        text.comment("rollcall")
        cursor = chronicle.newestEvent
        if let id = order.lastEventID {
            if let sequence = sequence(of: id), chronicle.events(after: sequence, limit: 0) != nil {
                cursor = sequence
            } else {
                reset(&text)
            }
        }
        send(text)
        update()
    }

    func stop() {
        timer?.cancel()
        timer = nil
    }

    /// The sequence number in an event id; nil for an id of another run.
    private func sequence(of id: String) -> UInt64? {
        let parts = id.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, parts[0] == chronicle.run else { return nil }
        return UInt64(parts[1])
    }

    private func update() {
        let now = context.eventLoop.now
        // Only the page asks for hints, and it shows metrics. Events need none.
        if order.hints { look() }
        if context.channel.isWritable {
            wasWritableAt = now
            var text = EventText()
            writeEvents(&text)
            writeHint(&text, now)
            if text.isEmpty, now - wroteAt >= ViewerLimits.streamHeartbeat { text.comment("") }
            if !text.isEmpty { send(text) }
        } else if now - wasWritableAt >= ViewerLimits.slowReaderTimeout {
            return context.close(promise: nil)
        }
        timer = context.eventLoop.assumeIsolated().scheduleTask(in: Chronicle.period) { self.update() }
    }

    private func writeEvents(_ text: inout EventText) {
        guard !order.kinds.isEmpty else {
            cursor = chronicle.newestEvent
            return
        }
        guard let events = chronicle.events(after: cursor, limit: ViewerLimits.eventsBatch) else {
            return reset(&text)
        }
        for event in events where order.kinds.contains(event.kind) {
            text.event(event.kind.rawValue, id: id(event.sequence)) { $0.event(event) }
        }
        cursor = events.last?.sequence ?? cursor
    }

    /// Tells the reader that it missed events and must load the documents again.
    private func reset(_ text: inout EventText) {
        cursor = chronicle.newestEvent
        text.event("reset", id: id(cursor)) { json in
            json.object { $0.field("detail", "events were missed: load the documents again") }
        }
    }

    private func writeHint(_ text: inout EventText, _ now: NIODeadline) {
        guard order.hints else { return }
        let picture = chronicle.observation.picture
        if let hinted {
            let pause = now - hinted.at
            let isDue =
                pause >= ViewerLimits.hintMax
                || (picture.version != hinted.version && pause >= ViewerLimits.hintMin)
            guard isDue else { return }
        }
        hinted = (picture.version, now)
        text.event("picture", id: nil) { json in
            json.object { json in
                json.field("generated_at", picture.generatedAt)
                json.field("cursor", chronicle.cursor(picture.version))
                json.field("newest_event", id(chronicle.newestEvent))
            }
        }
    }

    private func id(_ sequence: UInt64) -> String { chronicle.run + "-" + String(sequence) }

    private func send(_ text: EventText) {
        wroteAt = context.eventLoop.now
        write(ByteBuffer(bytes: text.bytes))
    }
}

extension Chronicle {
    /// The text for a version of the picture, for `since`.
    func cursor(_ version: UInt64) -> String { run + "-" + String(version) }

    /// The version in a cursor; nil for a cursor of another run.
    func version(of cursor: String) -> UInt64? {
        let parts = cursor.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, parts[0] == run else { return nil }
        return UInt64(parts[1])
    }
}
