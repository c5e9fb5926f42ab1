import AgentClient
import ArgumentParser
import Console
import FoundationEssentials

struct ForgetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget",
        abstract: "Remove a dead node from the member list.",
        discussion: """
            This works only for a node that is dead or has left. If the node starts again, it is listed again. \
            The numbers of its clusters stay reserved.
            """)

    @Argument(help: .init("Names of the nodes, as `members` shows them.", valueName: "name"))
    var names: [String] = []

    @OptionGroup var options: ForgetOptions
    @OptionGroup var action: ActionOptions
    @OptionGroup var client: ClientOptions

    func validate() throws {
        if names.isEmpty, options.downFor == nil {
            throw ValidationError("Name the nodes, or give --down-for.")
        }
    }

    func run() async throws {
        let client = try client.client()
        if !action.force, var objection = try await client.check("forget", []), !objection.isSuccess {
            if !action.dryRun { objection.state = "failed" }
            return try action.report(objection)
        }
        let members = try NodeClient.decode([MemberAnswer].self, from: try await client.get("/v1/members"))
        let gone = members.filter { ["dead", "left"].contains($0.state) }
        let old = gone.filter { options.isOldEnough(since: $0.since, Moment(Date())) }
        try await options.forgetEach(names.isEmpty ? Set(old.map(\.name)).sorted() : names, action) { name in
            let isNamed = { (member: MemberAnswer) in member.name == name || member.nodeId == name }
            guard gone.contains(where: isNamed) else {
                return action.dryRun
                    ? Self.refusal(name, isAlive: members.contains(where: isNamed))
                    : try await forget(name, client)
            }
            guard old.contains(where: isNamed) else {
                return "\(name) has not been down for \(options.downFor ?? "")."
            }
            // By id, because a younger node may have the same name.
            for member in old.filter(isNamed) where !action.dryRun {
                if let refusal = try await forget(member.nodeId, client) { return refusal }
            }
            return nil
        }
    }

    private func forget(_ name: String, _ client: NodeClient) async throws -> String? {
        let path = "/v1/members/\(PercentEncoding.segment(name))/forget"
        let status = try await client.post(path, allowing: [400, 404, 409]).status
        return status < 300 ? nil : Self.refusal(name, isAlive: status == 409)
    }

    private static func refusal(_ name: String, isAlive: Bool) -> String {
        if isAlive { return "\(name) is still alive. Only a node that is dead or has left can be forgotten." }
        return name.contains("#")
            ? "No node is called \(name). For a cluster, use `member-agent forget-cluster`."
            : "No node is called \(name). `member-agent members` lists the names."
    }
}
