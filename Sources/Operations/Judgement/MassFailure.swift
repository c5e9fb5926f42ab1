import GossipCore
import Membership

/// Turns the problems of many dead or suspect nodes into one, since they usually have one cause.
enum MassFailure {
    private static let nodesMin = 4

    static func grouping(_ found: [(member: MemberRecord, problem: Problem)]) -> [Problem] {
        var rest = found
        var groups: [Problem] = []
        for state in [MemberState.dead, .suspect] {
            let problems = found.filter { $0.member.state == state && $0.problem.severity > .notice }.map(
                \.problem)
            guard problems.count >= nodesMin else { continue }
            rest.removeAll { $0.member.state == state && $0.problem.severity > .notice }
            groups.append(group(problems.sorted { $0.subject < $1.subject }, areDead: state == .dead))
        }
        return groups + rest.map(\.problem)
    }

    private static func group(_ problems: [Problem], areDead: Bool) -> Problem {
        let names = problems.map(\.subject)
        let forget: Phrase =
            areDead ? " If they are gone for good: \(command: Phrase.command("forget", names))" : ""
        return Problem(
            areDead ? .nodeDead : .nodeSuspect, "", problems.map(\.severity).max() ?? .warning,
            since: problems.compactMap(\.since).min(),
            "\(problems.count) nodes are \(areDead ? "dead" : "suspect")",
            why: "\(.list(names.map { "\(node: $0)" })) do not answer: they are down, or cut off.",
            remedy: "Look for what they share, such as a zone, a switch or a deploy.\(forget)"
        ).joining(problems)
    }
}

extension Problem {
    /// With all that follows from the problems that it replaces.
    func joining(_ parts: [Problem]) -> Problem {
        var whole = self
        whole.consequences = parts.flatMap(\.consequences)
        whole.lostHosts = parts.flatMap(\.lostHosts)
        whole.isBeingRepaired = severity == .down && !parts.contains { $0.action == .now }
        for part in parts { whole.explains.merge(part.explains) { $0.union($1) } }
        return whole
    }
}
