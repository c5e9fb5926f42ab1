import GossipCore
import Membership

/// What nodes report about their hosts: disk, address, certificate, webhooks and calls. Every node shows these.
enum HostProblems {
    static func find(_ evidence: Evidence) -> [Problem] {
        let nodes = evidence.picture.members.map(\.record).filter { !$0.state.isGone }
        var problems: [Problem] = []
        var failures: [String: [(node: String, reason: String)]] = [:]
        var callers: [NodeID: [String]] = [:]
        for (node, host) in evidence.picture.nodeNotices.hostReports(of: nodes) {
            problems += [
                diskError(node.name, host), diskDelay(node.name, host), unreachable(node, host),
                certificate(node.name, host, evidence),
            ].compactMap(\.self)
            for failure in host.webhookFailures {
                failures[failure.setting, default: []].append((node.name, failure.reason))
            }
            for target in host.uncalled { callers[target, default: []].append(node.name) }
        }
        for node in nodes where node.state == .alive {
            if let names = callers[node.id] { problems.append(calls(to: node, from: names, evidence)) }
        }
        return problems + failures.sorted { $0.key < $1.key }.map(webhook)
    }

    private static func calls(to node: MemberRecord, from callers: [String], _ evidence: Evidence) -> Problem
    {
        let isOld = evidence.picture.nodeNotices.level(of: node.id).map { $0 < Feature.calls.level } ?? false
        let callers = Phrase.list(callers.sorted().map { "\(node: $0)" })
        return Problem(
            .calls, node.name, .warning, "Calls do not reach the bots of node \(node: node.name)",
            why: isOld
                ? "That node is too old for calls."
                : "\(callers) cannot connect to \(node.gossip.description) by TCP.",
            remedy: isOld
                ? "Upgrade it to 0.5.0 or later."
                : "Let TCP through to that port, as UDP is. If it is open, that node's log says why it does not listen."
        )
    }

    private static func diskError(_ name: String, _ host: HostReport) -> Problem? {
        host.diskError.map { error in
            Problem(
                .disk, name, .warning, "The disk of node \(node: name) takes no writes", why: "\(error).",
                remedy:
                    "Free some space on it, or repair it. Until then new clusters get 503 there, and the node cannot vote."
            )
        }
    }

    private static func diskDelay(_ name: String, _ host: HostReport) -> Problem? {
        switch host.diskDelay {
        case nil: nil
        case .slow(let milliseconds):
            Problem(
                .slowDisk, name, .warning, "The disk of node \(node: name) is slow",
                why:
                    "A write with fsync takes about \(milliseconds) ms. Registrations and votes wait for it.",
                remedy:
                    "Reduce other load on that disk. Or stop the node, and move its state directory to a faster one."
            )
        case .hung:
            Problem(
                .slowDisk, name, .warning, "The disk of node \(node: name) hangs",
                why:
                    "A write has not finished. Until it does, new clusters get 503 there, and the node cannot vote.",
                remedy:
                    "Check the volume of the state directory, and \(command: "dmesg"). The node continues when the disk does."
            )
        }
    }

    private static func unreachable(_ node: MemberRecord, _ host: HostReport) -> Problem? {
        guard host.isUnreachable else { return nil }
        return Problem(
            .unreachable, node.name, .warning,
            "Others cannot reach node \(node: node.name) at \(node.gossip.description)",
            why: "They answer its probes, but their own probes do not arrive at that address.",
            remedy: """
                If the address is right, let UDP through to it. Otherwise set \(command: "advertise") to the address that \
                the others reach, and restart the node.
                """)
    }

    private static func certificate(_ name: String, _ host: HostReport, _ evidence: Evidence) -> Problem? {
        guard let validity = host.certificate else { return nil }
        let (now, end) = (evidence.picture.historyTime(evidence.now), validity.upperBound)
        // Programs that renew certificates do so when a third of the time is left, or a month.
        guard end.age(of: now) <= min(end.age(of: validity.lowerBound) / 5, 14 * 86_400_000) else {
            return nil
        }
        let hours = Int(end.age(of: now) / 3_600_000) + 1
        let left: Phrase = hours > 48 ? "\(hours / 24 + 1) days" : .count(hours, "hour", "hours")
        let state: Phrase = end <= now ? "has expired" : "expires within \(left)"
        return Problem(
            .certificate, name, end <= now ? .down : .warning,
            "The certificate for HTTPS of node \(node: name) \(state)",
            why: "Bots and browsers refuse a node with an expired certificate.",
            remedy: "Renew it. If you have, that node's log says why it does not take the new one.")
    }

    private static func webhook(_ setting: String, _ failures: [(node: String, reason: String)]) -> Problem {
        let nodes = Phrase.list(failures.map(\.node).sorted().map { "\(node: $0)" })
        return Problem(
            .webhook, setting, .warning,
            "\(failures.count == 1 ? "Node" : "Nodes") \(nodes) cannot deliver alarms to \(command: setting)",
            why: "\(failures[0].reason).",
            remedy:
                "Check that the webhook exists and that the host can reach it. After you change its URL, restart the node."
        )
    }
}
