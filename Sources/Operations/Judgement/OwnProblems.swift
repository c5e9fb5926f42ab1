import GossipCore
import Membership

/// What is wrong with this node and its host, and clocks that are wrong.
enum OwnProblems {
    static func find(_ evidence: Evidence) -> [Problem] {
        refusals(evidence) + secrets(evidence) + host(evidence) + webhooks(evidence) + clocks(evidence)
            + HostProblems.find(evidence)
    }

    private static func refusals(_ evidence: Evidence) -> [Problem] {
        evidence.findings.refusals.map { refusal in
            Problem(
                .refusedRequests, refusal.address, .warning,
                "\(refusal.address) sends no valid Rollcall token",
                why:
                    "\(.count(refusal.count, "request was", "requests were")) refused in the last 5 minutes. A bot with an old token loses its shards.",
                remedy:
                    "Give the bot there the secret of the nodes, which is not Discord's token. While you change it, list both on the nodes: NEW,OLD."
            )
        }
    }

    private static func secrets(_ evidence: Evidence) -> [Problem] {
        evidence.findings.weakSecrets.map { secret in
            switch secret {
            case .short(let name):
                Problem(
                    .weakSecret, name, .notice, "The \(name) has fewer than 16 characters",
                    why: "Anybody who reaches the port can guess it.",
                    remedy: "Set a longer one, such as this prints: \(command: "openssl rand -hex 24")")
            case .readable(let path):
                Problem(
                    .weakSecret, path, .notice, "Every user of this host can read \(path)",
                    why: "It contains a secret of the node.", remedy: "Run \(command: "chmod o= \(path)")")
            }
        }
    }

    private static func host(_ evidence: Evidence) -> [Problem] {
        let own = evidence.picture.status.own.name
        var problems: [Problem] = []
        if let error = evidence.findings.diskError {
            problems.append(
                Problem(
                    .disk, own, .warning, "The disk of node \(node: own) takes no writes", why: "\(error).",
                    remedy:
                        "Free some space on it, or repair it. Until then new clusters get 503 here, and the node cannot vote."
                ))
        }
        if let address = evidence.findings.clone {
            problems.append(
                Problem(
                    .clone, own, .warning,
                    "A copy of node \(node: own) was started at \(address.description)",
                    why: "It has a copy of this node's state directory. Only the first of the two may run.",
                    remedy: "Give the other one an empty state directory."))
        }
        if let address = evidence.findings.stranger {
            problems.append(
                Problem(
                    .otherGroupKey, address.description, .warning,
                    "\(address.description) has another group key",
                    why: "This node cannot read what it sends.",
                    remedy:
                        "Compare the group key files of both hosts. Or the address belongs to another mesh."))
        }
        if evidence.findings.isDrained {
            problems.append(
                Problem(
                    .drained, own, .notice, "Node \(node: own) is drained", why: "It gives out no shards.",
                    remedy: "When you are done, restart it, or run \(command: "member-agent drain --undo")"))
        }
        return problems
    }

    private static func webhooks(_ evidence: Evidence) -> [Problem] {
        evidence.findings.webhookFailures.map { failure in
            Problem(
                .webhook, failure.setting, .warning, since: failure.since,
                "Node \(node: evidence.picture.status.own.name) cannot deliver alarms to \(command: failure.setting)",
                why: "\(failure.reason).",
                remedy:
                    "Check that the webhook exists and that this host can reach it. After you change its URL, restart the node."
            )
        }
    }

    private static func clocks(_ evidence: Evidence) -> [Problem] {
        evidence.findings.clocks.map { clock in
            let minutes = Int(clock.minutesAhead.magnitude)
            return Problem(
                .clock, evidence.name(of: clock.node).plain, .warning,
                "The clock of node \(evidence.name(of: clock.node)) is \(minutes) min \(clock.minutesAhead > 0 ? "ahead" : "behind")",
                why: "The other nodes agree on another time. Times in the view and in logs are wrong.",
                remedy: "Run a time service (NTP) on its host.")
        }
    }
}
