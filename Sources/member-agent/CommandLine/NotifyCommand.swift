import AgentSettings
import ArgumentParser
import GossipRuntime
import ShardRunner

struct NotifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "notify",
        abstract: "Report the connection to Discord, in a program that `exec` runs.",
        discussion: """
            Sends its arguments to NOTIFY_SOCKET as one datagram, for programs without Unix datagram sockets.

            READY=1 means connected. X_DISCONNECTED=CODE means disconnected, with the close code or 0. WATCHDOG=1 is a \
            sign of life. X_SHARD=N limits the message to one shard.
            """)

    @Argument(help: .init("The lines to send, such as READY=1.", valueName: "name=value"))
    var lines: [String]

    func run() throws {
        for line in lines {
            let parts = line.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2, !parts[0].isEmpty else {
                throw Failure.usage("Write NAME=VALUE, such as READY=1, not '\(line)'.")
            }
            if parts[0] == "X_SHARD" || parts[0] == "X_DISCONNECTED", Int(parts[1]) == nil {
                throw Failure.usage("\(parts[0]) must be a number, not '\(parts[1])'.")
            }
        }
        let message = lines.joined(separator: "\n")
        guard message.utf8.count <= NotifySocket.messageBytesMax else {
            throw Failure.usage("The message must not be longer than \(NotifySocket.messageBytesMax) bytes.")
        }
        guard let address = RunSettings.Host.environment[ServiceManager.variable], !address.isEmpty else {
            throw Failure.usage(
                "NOTIFY_SOCKET is not set. Use this in a program that `member-agent exec` has started.")
        }
        do {
            try NotifySocket.send(message, to: address)
        } catch {
            throw Failure.failed("Cannot send to NOTIFY_SOCKET: \(error).")
        }
    }
}
