/// Measurements of the node's process. They bypass the gossip loop, so they stay current when it is stuck.
package struct NodeVitals: Sendable {
    /// How long the gossip loop is overdue.
    package var loopLagSeconds = 0.0
    package var droppedLogLines = 0
    /// Finished writes to the state directory, each with its fsync.
    package var diskWrites = 0
    /// The time that they took together.
    package var diskWriteSeconds = 0.0
    /// The age of the write in progress; 0 if there is none.
    package var diskPendingSeconds = 0.0

    package init() {}

    /// After this long, other nodes have declared this one dead.
    var isStuck: Bool { loopLagSeconds >= 5 }

    func render(into text: inout PrometheusText) {
        text.family("rollcall_loop_lag_seconds", .gauge, "How long the gossip loop is overdue.")
        text.sample("rollcall_loop_lag_seconds", [], loopLagSeconds)
        text.family("rollcall_log_dropped_lines_total", .counter, "Log lines that could not be written.")
        text.sample("rollcall_log_dropped_lines_total", [], droppedLogLines)
        text.family("rollcall_disk_writes_total", .counter, "Writes with fsync to the state directory.")
        text.sample("rollcall_disk_writes_total", [], diskWrites)
        text.family("rollcall_disk_write_seconds_total", .counter, "Time spent in finished writes.")
        text.sample("rollcall_disk_write_seconds_total", [], diskWriteSeconds)
        text.family("rollcall_disk_pending_seconds", .gauge, "Age of the write in progress, or 0.")
        text.sample("rollcall_disk_pending_seconds", [], diskPendingSeconds)
    }
}
