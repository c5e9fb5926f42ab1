import GossipCore
import Membership

/// Problems that only this node shows, and clocks that are wrong.
enum OwnProblems {
    static func find(_ evidence: Evidence) -> [Problem] {
        refusals(evidence) + secrets(evidence) + host(evidence) + clocks(evidence) + hiddenPeers(evidence)
            + [narrowPath(evidence), outOfSync(evidence)].compactMap(\.self)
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
        if let address = evidence.findings.clone {
            // Until the two meet, this node knows only the address that the other one advertises.
            let isOwnAddress = address == evidence.picture.status.own.gossip
            let place: Phrase =
                isOwnAddress ? "with the same advertised address" : "at \(address.description)"
            problems.append(
                Problem(
                    .clone, own, .warning, "A copy of node \(node: own) was started \(place)",
                    why: "Both have the same state directory. Only the first of the two may run.",
                    remedy: """
                        Keep the node that ran first as it is. Stop the other one, rename its state directory, and give it a \
                        name and an advertised address of its own. Then it can join as a new node.
                        """))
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
        for name in evidence.drainedNodes {
            let place: Phrase = name == own ? "" : " on its host"
            problems.append(
                Problem(
                    .drained, name, .notice, "Node \(node: name) is drained", why: "It gives out no shards.",
                    remedy:
                        "When you are done, restart it, or run \(command: "member-agent drain --undo")\(place)"
                ))
        }
        return problems
    }

    private static func hiddenPeers(_ evidence: Evidence) -> [Problem] {
        let hidden = evidence.findings.network.hiddenPeers
        guard !hidden.isEmpty else { return [] }
        return evidence.picture.members.map(\.record).compactMap { peer in
            guard let address = hidden[peer.id]?.description else { return nil }
            let isShared = peer.gossip == evidence.picture.status.own.gossip
            let own: Phrase =
                isShared ? " This node advertises the same address, and needs that setting too." : ""
            return Problem(
                .hiddenNode, peer.name, .warning,
                "Node \(node: peer.name) answers at \(address), but not at the address that it advertises",
                why:
                    "It advertises \(peer.gossip.description). It is probably behind NAT, as on Docker's default bridge.",
                remedy: """
                    Restart it with \(command: "--advertise " + address), or with that address in \
                    \(command: "ROLLCALL_ADVERTISE").\(own)
                    """)
        }
    }

    private static func narrowPath(_ evidence: Evidence) -> Problem? {
        guard let peer = evidence.findings.network.narrowPeer else { return nil }
        let own = evidence.picture.status.own.name
        return Problem(
            .pathMTU, own, .warning,
            "The network between \(node: own) and \(evidence.name(of: peer)) drops large datagrams",
            why:
                "Gossip now uses smaller ones. Large votes and reports cannot be split, and may still be lost.",
            remedy: "Raise the MTU of that path to 1280 bytes or more. Check tunnels and VPNs first.")
    }

    private static func outOfSync(_ evidence: Evidence) -> Problem? {
        guard let peer = evidence.findings.network.stalledPeer else { return nil }
        let own = evidence.picture.status.own.name
        // A failed disk is the cause, and a problem of its own.
        let both = evidence.living.filter { $0.id == peer || $0.id == evidence.picture.status.own.id }
        if evidence.picture.nodeNotices.values(of: both, { $0.host.diskError != nil }).contains(true) {
            return nil
        }
        return Problem(
            .outOfSync, own, .warning, "Node \(node: own) stays out of sync with \(evidence.name(of: peer))",
            why:
                "They reach each other, but their data stays different. One of them may lack clusters or numbers.",
            remedy: """
                Check that the path between them has an MTU of 1280 bytes or more. Run \(command: "member-agent doctor") on \
                both hosts, and fix its other findings.
                """)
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
