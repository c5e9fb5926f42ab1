import AgentClient
import ArgumentParser
import Console
import GossipRuntime

struct RotateKeyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "rotate-key",
        abstract: "Change the group key of the whole mesh while it runs.",
        discussion: """
            A node makes a new key, and the others get it from each other. No file has to be copied. A node that is \
            off gets it when it returns, unless it was forgotten.

            If a host is lost, run this on another one with --without. Every other node that `members` lists gets the \
            new key, so look at that list first, and add --without for each node that you do not recognise.
            """)

    @Option(
        help: .init("Shut this node out: it does not get the new key. May be repeated.", valueName: "name"))
    var without: [String] = []

    @OptionGroup var client: ClientOptions

    private struct Reply: Decodable { var groupKey: String }

    func run() async throws {
        let client = try client.hostClient()
        let query = without.map { "without=\(PercentEncoding.segment($0))" }.joined(separator: "&")
        let response = try await client.change("/v1/rotate-key?\(query)", allowing: [503])
        guard response.status == 200 else {
            throw Failure.failed(
                "The voters did not answer in time. `member-agent doctor` says why. Then run this again.")
        }
        let key = try NodeClient.decode(Reply.self, from: response).groupKey
        print("The mesh changes to the group key \(key).")
        StandardOutput.flush()
        let behind = try await waitForOthers(key, client)
        guard behind.isEmpty else {
            throw Failure.failed(
                "These nodes have not changed yet: \(behind.joined(separator: ", ")). They go on by themselves. "
                    + "`member-agent doctor` shows when they are done.")
        }
        print("All nodes use it. For a new host, `sudo member-agent init` prints a new code.")
        for name in without {
            print(
                "\(name) can read and send nothing any more. When `members` shows it as dead, remove it with "
                    + "`member-agent forget \(name)`.")
        }
    }

    /// Waits until all living nodes have this key and no other one, at most two and a half minutes.
    /// - Returns: the names of those that have not.
    private func waitForOthers(_ key: String, _ client: NodeClient) async throws -> [String] {
        var behind: [String] = []
        for _ in 0..<300 {
            let response = try await client.get("/v1/members")
            behind = try NodeClient.decode([MemberAnswer].self, from: response).filter { member in
                ["alive", "suspect"].contains(member.state) && member.groupKeys != [key]
                    && !without.contains(member.name) && !without.contains(member.nodeId)
            }.map(\.name)
            if behind.isEmpty { break }
            try await Task.sleep(for: .milliseconds(500))
        }
        return behind
    }
}
