import GossipCore
import Membership

/// Regions that are lost or cannot reach each other, and a main region that cannot be one (docs/operating/regions.md).
enum RegionProblems {
    /// Begins the subject of the problem of a lost region.
    static let subjectPrefix = "region "

    /// Turns the problems of the nodes of a lost region into one.
    /// - Returns: those problems, and the rest.
    static func grouping(_ found: [(member: MemberRecord, problem: Problem)], _ evidence: Evidence) -> (
        lost: [Problem], rest: [(member: MemberRecord, problem: Problem)]
    ) {
        guard !found.isEmpty else { return ([], []) }
        let living = Set(evidence.living.lazy.map(\.region))
        let dead = found.filter { $0.member.state == .dead && $0.problem.kind == .nodeDead }
        var (lost, rest): ([Problem], _) = ([], found)
        for region in Set(dead.map(\.member.region)).subtracting(living).sorted() {
            let problems = dead.filter { $0.member.region == region }.map(\.problem)
            let names = evidence.picture.members.map(\.record)
                .filter { $0.region == region && ($0.state == .dead || $0.state == .suspect) }.map(\.name)
            rest.removeAll { $0.member.region == region && $0.problem.kind != .nodeLeft }
            lost.append(loss(of: region, names.sorted(), problems))
        }
        return (lost, rest)
    }

    private static func loss(of region: String, _ names: [String], _ problems: [Problem]) -> Problem {
        if names.count == 1, var problem = problems.first {
            problem.why = "\(problem.why) It is the only node of the region \(region)."
            return problem
        }
        return Problem(
            .nodeDead, subjectPrefix + region, problems.map(\.severity).max() ?? .warning,
            since: problems.compactMap(\.since).min(), "Region \(region) is gone",
            why: "\(.list(names.map { "\(node: $0)" })) do not answer: they are down, or cut off.",
            remedy: """
                Check that site and its network. If it is gone for good: \(command: Phrase.command("forget", names))
                """
        ).joining(problems)
    }

    /// One problem for each pair of regions, whichever side reports it.
    static func links(_ evidence: Evidence) -> [Problem] {
        var reporters: [[String]: [String]] = [:]
        for (node, host) in evidence.picture.nodeNotices.hostReports(of: evidence.living) {
            guard let region = host.cutRegion, evidence.living.contains(where: { $0.region == region }) else {
                continue
            }
            reporters[[node.region, region].sorted(), default: []].append(node.name)
        }
        return reporters.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { regions, names in
            let pair = regions.joined(separator: " and ")
            return Problem(
                .link, pair, .warning, "The link between \(pair) is broken",
                why: """
                    \(.list(names.sorted().map { "\(node: $0)" })) \(names.count == 1 ? "gets" : "get") answers from the \
                    other side only through other nodes. Beats take that detour while a voter reaches both sides.
                    """,
                remedy: "Let UDP through between the two regions, in both directions.")
        }
    }

    static func mainRegion(_ evidence: Evidence) -> [Problem] {
        guard let main = evidence.picture.nodeNotices.mainRegion else { return [] }
        let told = zip(
            evidence.living, evidence.picture.nodeNotices.values(of: evidence.living, \.mainRegion))
        let named = Dictionary(
            told.compactMap { node, region in region.map { ($0, [node.name]) } }, uniquingKeysWith: +)
        let settings = Phrase.list(
            named.sorted { $0.key < $1.key }.map {
                "\($0.key) on \(.list($0.value.sorted().map { "\(node: $0)" }))"
            })
        let regions = evidence.regions
        let hosts = evidence.picture.members.count {
            $0.record.region == main && $0.record.state != .forgotten
        }
        let why: Phrase
        if named.count > 1 {
            why = "It is \(settings)."
        } else if hosts == 0, regions.count > 1 {
            why =
                "It is \(named.isEmpty ? "\(main)" : settings), but the regions are \(.list(regions.map { "\($0)" }))."
        } else if hosts == 1, regions.count == 2, evidence.picture.status.voting.voters.count > 1 {
            why = "\(main) has one node, and needs two for a majority."
        } else {
            return []
        }
        return [
            Problem(
                .settings, "main region", .warning, "--main-region cannot be followed", why: why,
                remedy:
                    "Name the same region on all nodes, one with two hosts or more, and restart them one by one."
            )
        ]
    }
}

extension Evidence {
    /// Whether this node's region is one of two that cannot reach each other.
    var isBehindBrokenLink: Bool {
        let own = picture.status.own.region
        return picture.nodeNotices.hostReports(of: living).contains { node, host in
            host.cutRegion.map { node.region == own || $0 == own } ?? false
        }
    }

    /// The regions of the nodes that have not left, in order.
    var regions: [String] {
        Set(picture.members.lazy.filter { $0.record.state <= .dead }.map(\.record.region)).sorted()
    }
}
