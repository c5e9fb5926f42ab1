import AgentClient
import ArgumentParser
import Console
import GossipRuntime
import NIOCore

struct TestWebhooksCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "test-webhooks",
        abstract: "Send a test message to the webhooks of a node.",
        discussion: """
            The running node sends it, with the settings and the network that an alarm would use. In Discord it mentions the \
            same users and roles. Any node with a webhook may have to send alarms, so run this on each host. The exit code \
            is 0 only if the node has a webhook, and each one accepted the message.
            """)

    @OptionGroup var client: ClientOptions

    private struct Results: Decodable {
        struct Webhook: Decodable {
            var setting: String
            var delivered: Bool
            var detail: String
        }

        var node: String
        var webhooks: [Webhook]
    }

    func run() async throws {
        var client = try client.client()
        // The node waits up to 10 s for each of its two webhooks.
        client.patience = .seconds(30)
        let response = try await client.post("/v1/webhooks/test", allowing: [404])
        guard response.status != 404 else {
            throw Failure.failed(
                "The node at \(client.endpoint) cannot send test messages. Upgrade and restart it.")
        }
        let results = try NodeClient.decode(Results.self, from: response)
        let node = TerminalText.printable(results.node)
        guard !results.webhooks.isEmpty else {
            throw Failure.failed(
                "Node \(node) has no webhook. Set WEBHOOK_URL or ROLLCALL_WEBHOOK_URL, and restart it.")
        }
        for webhook in results.webhooks {
            let verdict = webhook.delivered ? "delivered" : "not delivered"
            StandardOutput.write(
                TerminalText.printable("\(webhook.setting): \(verdict). \(webhook.detail).") + "\n")
        }
        guard results.webhooks.allSatisfy(\.delivered) else {
            throw Failure.failed("Not every webhook of node \(node) accepted the test message.")
        }
    }
}
