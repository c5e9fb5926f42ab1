/// Tells systemd how `exec` is doing, where a service has `Type=notify` (sd_notify(3)).
package struct ServiceManager {
    /// The path of a socket, or a name after `@`; nil if nobody listens.
    let address: String?

    package init(_ environment: [String: String]) { address = environment[Self.variable] }

    /// The program gets another socket in it: systemd takes messages from `exec` alone.
    package static let variable = "NOTIFY_SOCKET"

    /// A spare, which waits for a shard, is as ready as it can be.
    package func tell(_ status: String) {
        guard let address, !address.isEmpty else { return }
        try? NotifySocket.send("READY=1\nSTATUS=\(status)\n", to: address)
    }
}
