package import GossipCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// Tells systemd how `exec` is doing, where a service has `Type=notify` or `WatchdogSec` (sd_notify(3)).
package struct ServiceManager {
    /// The path of a socket, or a name after `@`; nil if nobody listens.
    let address: String?
    /// Between two signs of life; nil if none is expected of this process.
    private let period: Instant.Span?
    private var fedAt = Instant.zero

    package init(_ environment: [String: String]) {
        address = environment[Self.variable]
        let isMeant = environment["WATCHDOG_PID"].map { $0 == "\(getpid())" } ?? true
        period = environment["WATCHDOG_USEC"].flatMap { Int($0) }.flatMap {
            isMeant && $0 > 0 ? .milliseconds(min($0 / 4_000, 60_000)) : nil
        }
    }

    /// The program gets another socket in it: systemd takes messages from `exec` alone.
    package static let variable = "NOTIFY_SOCKET"

    /// A spare, which waits for a shard, is as ready as it can be.
    package func tell(_ status: String) { send("READY=1\nSTATUS=\(status)\n") }

    /// Asks for this much time before SIGKILL.
    func onStop(within span: Instant.Span) {
        send("STOPPING=1\nEXTEND_TIMEOUT_USEC=\(span.nanoseconds / 1_000)\n")
    }

    /// Call it from the loop that sends the beats. A program that hangs is a matter for `exec`, not for systemd.
    package mutating func feedWatchdog(at now: Instant) {
        guard let period, now - fedAt >= period else { return }
        fedAt = now
        send("WATCHDOG=1\n")
    }

    private func send(_ message: String) {
        guard let address, !address.isEmpty else { return }
        try? NotifySocket.send(message, to: address, waits: false)
    }
}
