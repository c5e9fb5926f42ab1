import AgentClient
import ArgumentParser
import Console

struct ForgetClusterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "forget-cluster",
        abstract: "Remove a cluster that is gone for good.",
        discussion: """
            This works only for a cluster that is down or retired. All nodes forget it. Its number stays reserved: if a bot \
            registers again under this identity, it gets that number back.
            """)

    @Argument(
        help: .init(
            "Identities of the clusters, or names such as 'asia #1', as `view` shows them.",
            valueName: "identity"))
    var identities: [String] = []

    @OptionGroup var options: ForgetOptions
    @OptionGroup var client: ClientOptions

    func validate() throws {
        if identities.isEmpty, options.downFor == nil {
            throw ValidationError("Name the clusters, or give --down-for.")
        }
    }

    func run() async throws {
        let client = try client.client()
        let answer = try NodeClient.decode(
            FleetsAnswer.self, from: try await client.get("/v1/fleets?look=no"))
        let moment = Moment(generatedAt: answer.generatedAt)
        // By bytes, because `String` takes different spellings of an accent as equal.
        var clusters: [[UInt8]: ClusterAnswer] = [:]
        for fleet in answer.fleets {
            for cluster in fleet.clusters {
                for space in ["", " "] {
                    if let number = cluster.number {
                        clusters[Array("\(fleet.name)\(space)#\(number)".utf8)] = cluster
                    }
                }
            }
        }
        let all = answer.fleets.flatMap(\.clusters)
        for cluster in all { clusters[Array(cluster.identity.utf8)] = cluster }
        let old = all.filter { $0.downReason != nil && options.isOldEnough(since: $0.since, moment) }
        try await options.forgetEach(identities.isEmpty ? old.map(\.identity) : names(clusters)) { name in
            let cluster = clusters[Array(name.utf8)]
            if let cluster, cluster.downReason != nil, !options.isOldEnough(since: cluster.since, moment) {
                return "\(name) has not been down for \(options.downFor ?? "")."
            }
            let path = "/v1/clusters/\(PercentEncoding.segment(cluster?.identity ?? name))/forget"
            return switch try await client.post(path, allowing: [400, 404, 409]).status {
            case 200..<300: nil
            case 409:
                "\(name) is not down. Only a cluster that is down can be forgotten, by default 45 s after it stopped."
            case _ where answer.fleets.contains { $0.name == name }:
                "\(name) is a fleet. Put a cluster's name in quotes, as in '\(name) #1': a shell drops all after #."
            default: "No cluster has the identity \(name). `member-agent view` lists them."
            }
        }
    }

    /// The arguments, with `asia` and `#1` as one name.
    private func names(_ clusters: [[UInt8]: ClusterAnswer]) -> [String] {
        identities.reduce(into: []) { names, word in
            if word.hasPrefix("#"), clusters[Array(word.utf8)] == nil, let fleet = names.last,
                !fleet.contains("#")
            {
                names[names.count - 1] = "\(fleet) \(word)"
            } else {
                names.append(word)
            }
        }
    }
}
