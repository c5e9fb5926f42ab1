import AgentClient
import ArgumentParser
import Console
import FoundationEssentials
import GossipRuntime

struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "List the nodes of the mesh, as a running node sees them.")

    @OptionGroup var client: ClientOptions
    @OptionGroup var options: ShowOptions

    func run() async throws {
        let client = try client.client()
        try await options.show { () async throws(Failure) in
            try await client.get("/v1/members")
        } screen: { _ async throws(Failure) in
            let members = try await client.get("/v1/members")
            let status = try await client.get("/v1/status")
            let shards = try await client.get("/v1/shards")
            return Self.screen(
                try NodeClient.decode([MemberAnswer].self, from: members),
                try NodeClient.decode(StatusAnswer.self, from: status), Moment(Date()),
                pools: try NodeClient.decode(ShardsAnswer.self, from: shards).applications)
        }
    }

    /// The output: a summary, a row for each node with dead and suspect ones first, then the voters.
    static func screen(
        _ members: [MemberAnswer], _ status: StatusAnswer, _ moment: Console.Moment, pools: [PoolAnswer] = []
    ) -> Screen {
        let shards = shardsByNode(pools)
        var table = TextTable([
            "NAME", "STATE", .figures("FOR"), "REGION", "VERSION", "ADDRESS", .figures("RTT"),
            "VOTER", .figures("INCARNATION"), .figures("CLUSTERS"), "SHARDS",
        ])
        let order = ["dead": 0, "suspect": 1, "alive": 2]
        let sorted = members.sorted {
            (order[$0.state] ?? 3, $0.name) < (order[$1.state] ?? 3, $1.name)
        }
        for member in sorted {
            let tone = tone(of: member.state)
            table.add([
                TerminalText(member.name, member.nodeId == status.nodeId ? .strong : .plain),
                member.drained == true
                    ? TerminalText("\(member.state), drained", .warning) : TerminalText(member.state, tone),
                TerminalText(moment.age(of: member.since)),
                TerminalText(member.region), TerminalText(member.version ?? "-"),
                TerminalText(member.address),
                TerminalText(member.rttSeconds.map { Figures.duration($0) } ?? "-"),
                TerminalText(member.voter == true ? "yes" : "no"), TerminalText(String(member.incarnation)),
                TerminalText(member.clusters.map(String.init) ?? "-"),
                TerminalText(shards[member.name]?.joined(separator: "; ") ?? "-"),
            ])
        }
        let counts = Dictionary(grouping: members, by: \.state).mapValues(\.count)
        var lines = [headline(counts), TerminalText()] + table.lines + [TerminalText(), voters(status)]
        let versions = RunningVersions(members)
        if versions.areSeveral { lines.append(TerminalText(versions.sentence, .warning)) }
        return Screen(lines + upgrade(status.upgrade, members).map { TerminalText($0, .warning) })
    }

    /// For each node a text for each application, such as `music 0-3, 8`.
    private static func shardsByNode(_ pools: [PoolAnswer]) -> [String: [String]] {
        var texts: [String: [String]] = [:]
        for pool in pools {
            for (node, held) in Dictionary(
                grouping: pool.shards.filter { [.held, .lost].contains($0.state) }, by: \.holder)
            {
                let runs: [(first: Int, last: Int)] = held.map(\.shard).reduce(into: []) { runs, shard in
                    if runs.last?.last == shard - 1 {
                        runs[runs.count - 1].last = shard
                    } else {
                        runs.append((shard, shard))
                    }
                }
                let list = runs.prefix(8).map {
                    $0.first == $0.last ? "\($0.first)" : "\($0.first)-\($0.last)"
                }.joined(separator: ", ")
                texts[node ?? "", default: []].append(
                    (pool.name == "default" ? "" : pool.name + " ") + list
                        + (runs.count > 8 ? " and more, \(held.count) in all" : ""))
            }
        }
        return texts
    }

    private static func upgrade(_ upgrade: UpgradeAnswer?, _ members: [MemberAnswer]) -> [String] {
        guard let upgrade else { return [] }
        let outdated = members.filter { $0.state == "alive" && $0.featureLevel ?? .max < upgrade.meshLevel }
        return upgrade.waiting.filter { !$0.nodes.isEmpty }.map {
            "The feature \"\($0.feature)\" waits for \($0.nodes.joined(separator: ", "))."
        }
            + outdated.map {
                "\($0.name) is below the mesh's feature level \(upgrade.meshLevel): upgrade it."
            }
    }

    private static func tone(of state: String) -> TerminalText.Tone {
        switch state {
        case "alive": .good
        case "suspect": .warning
        case "dead": .bad
        default: .faint
        }
    }

    /// - Parameter members: their number by state.
    static func headline(_ members: [String: Int]) -> TerminalText {
        let (alive, suspect, dead) = (
            members["alive"] ?? 0, members["suspect"] ?? 0, members["dead"] ?? 0
        )
        let all = Figures.plural(alive + suspect + dead, "node", "nodes")
        if dead > 0 { return TerminalText("\(dead) of \(all) \(dead == 1 ? "is" : "are") dead.", .bad) }
        if suspect > 0 {
            return TerminalText("\(suspect) of \(all) \(suspect == 1 ? "is" : "are") suspect.", .warning)
        }
        return TerminalText(alive == 1 ? "This is the only node." : "All \(all) are alive.", .good)
    }

    static func voters(_ status: StatusAnswer) -> TerminalText {
        guard let epoch = status.epoch else {
            return TerminalText("No voters yet: new clusters get no number.", .bad)
        }
        let bots =
            status.withoutMajority == "run"
            ? "two bots may run one shard"
            : status.withoutMajority == "witness" ? "no cluster can move" : "bots lose their shards"
        let voters = Figures.plural(status.voters?.count ?? 0, "voter", "voters")
        return TerminalText("Epoch \(epoch), \(voters), ")
            + (status.hasMajority == false
                ? TerminalText("no majority: \(bots), and new clusters get no number.", .bad)
                : TerminalText("majority available.", .good))
    }
}
