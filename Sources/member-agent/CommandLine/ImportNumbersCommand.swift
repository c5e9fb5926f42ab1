import AgentClient
import ArgumentParser
import Console
import FoundationEssentials
import GossipRuntime
import Integrations
import Membership
import NIOHTTP1

struct ImportNumbersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import-numbers",
        abstract: "Take over the numbers of an Argus control plane.",
        discussion: """
            Run it once, on one host of a new mesh, before the first bot registers there. Then point the bots at the new \
            nodes: each keeps its number. If it is interrupted, run it again.

            A cluster is down until its bot sends a heartbeat.
            """)

    @Argument(
        help: .init(
            "The state file of the control plane, usually argus-fleet-state.json, or a saved answer of its /api/fleet/view.",
            valueName: "file"))
    var path: String

    @OptionGroup var client: ClientOptions

    private struct Reply: Decodable { var number: Int? }

    /// As many as a node accepts in a minute, without `--register-limit`.
    private static let progressStep = 60
    /// How often a number is asked for that the voters have not decided, and once more for every 20 unused ones.
    private static let triesMax = 5

    func run() async throws {
        let numbers = try ArgusNumbers(path: path)
        let client = try client.client()
        var (done, shown) = (0, 0)
        for slot in numbers.slots {
            if done - shown >= Self.progressStep {
                print("\(done) of \(numbers.count) numbers are taken over.")
                StandardOutput.flush()
                shown = done
            }
            let number = try await reserve(slot, client)
            if slot.identity == nil { try await forget(slot.holder, client) }
            guard number == slot.number else { throw slot.conflict }
            done += slot.count
        }
        let taken = numbers.slots.count { $0.identity != nil }
        print("\(Figures.plural(taken, "cluster keeps its number", "clusters keep their numbers")).")
        for identity in numbers.homeless {
            print("\(identity) gets a new number: in its fleet, another cluster has the old one.")
        }
        if taken < done { print("Numbers of clusters that are gone stay unused.") }
    }

    /// - Returns: the number, when it is decided.
    private func reserve(_ slot: ArgusNumbers.Slot, _ client: NodeClient) async throws -> Int {
        let registration = [
            "identity": slot.holder, "fleet": slot.fleet, "version": slot.version,
            "scrape_target": slot.scrapeTarget,
        ]
        let body = try Array(JSONEncoder().encode(registration))
        var tries = 0
        while true {
            let response = try await client.post(
                "/fleet/register?reserve=yes" + (slot.unused.map { "&unused=\($0.text)" } ?? ""), body: body,
                allowing: [403, 409, 429])
            if response.status == 409 { throw slot.conflict }
            if response.status == 403 {
                throw Failure.failed("The node refuses \(slot.holder): \(response.text)")
            }
            if response.status == 200 {
                if let number = try NodeClient.decode(Reply.self, from: response).number { return number }
                tries += 1
                if tries == Self.triesMax + slot.count / 20 {
                    throw Failure.failed(
                        "The voters decide no numbers now. `member-agent doctor` says why. Then run this again."
                    )
                }
            }
            let pause = response.headers.first(name: "retry-after").flatMap { Int($0) } ?? 1
            try await Task.sleep(for: .seconds(min(max(pause, 1), 60)))
        }
    }

    /// Removes a cluster as soon as it counts as down. Its number stays taken.
    private func forget(_ identity: String, _ client: NodeClient) async throws {
        let path = "/v1/clusters/\(PercentEncoding.segment(identity))/forget"
        while try await client.post(path, allowing: [404, 409]).status == 409 {
            try await Task.sleep(for: .seconds(1))
        }
    }
}
