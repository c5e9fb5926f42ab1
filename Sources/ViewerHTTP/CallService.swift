package import NIOCore
package import Sharding

/// The calls of bots as the HTTP module sees them (docs/bots/calls.md). Any thread may use it, and nothing blocks.
package protocol CallService: Sendable {
    /// - Returns: the name of the connection.
    func join(_ application: ApplicationID, _ outlet: CallOutlet) -> UInt64
    /// - Parameter done: succeeds when these bytes and all before them are dealt with.
    func take(_ bytes: [UInt8], from process: UInt64, then done: EventLoopPromise<Void>?)
    func leave(_ process: UInt64)
    /// - Parameter body: that of a call; nil for the totals.
    func answer(_ body: [UInt8]?, for application: ApplicationID) -> EventLoopFuture<
        (status: Int, json: [UInt8])
    >
    /// Asks each `exec` of the application for output. Only an operator may cause it.
    func logs(_ query: [UInt8], of application: ApplicationID) -> EventLoopFuture<
        (status: Int, json: [UInt8])
    >
}

/// The way back to a process.
package struct CallOutlet: Sendable {
    package var write: @Sendable ([UInt8], EventLoopPromise<Void>?) -> Void
    package var close: @Sendable () -> Void
}
