import NIOCore

/// An answer that is ready, that will come later, or that is a stream.
enum Answering {
    case now(Reply)
    case later(EventLoopFuture<Reply>)
    /// A stream of events, with these headers, until one side closes.
    case stream(EventStream.Order, [(name: String, value: String)])
    /// The connection carries the lines of calls from here on.
    case upgrade(any CallService)
}
