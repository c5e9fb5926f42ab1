import GossipCore
import Membership

/// A slow disk, and faults of the network around this node.
enum HostProblems {
    static func find(_ evidence: Evidence) -> [Problem] {
        [disk(evidence), unreachable(evidence), narrowPath(evidence), outOfSync(evidence)].compactMap(\.self)
    }

    private static func disk(_ evidence: Evidence) -> Problem? {
        let own = evidence.picture.status.own.name
        switch evidence.findings.diskDelay {
        case nil: return nil
        case .slow(let milliseconds):
            return Problem(
                .slowDisk, own, .warning, "The disk of node \(node: own) is slow",
                why:
                    "A write with fsync takes about \(milliseconds) ms. Registrations and votes wait for it.",
                remedy:
                    "Reduce other load on that disk. Or stop the node, and move its state directory to a faster one."
            )
        case .hung:
            return Problem(
                .slowDisk, own, .warning, "The disk of node \(node: own) hangs",
                why:
                    "A write has not finished. Until it does, new clusters get 503 here, and the node cannot vote.",
                remedy:
                    "Check the volume of the state directory, and \(command: "dmesg"). The node continues when the disk does."
            )
        }
    }

    private static func unreachable(_ evidence: Evidence) -> Problem? {
        guard evidence.findings.network.isUnreachable else { return nil }
        let own = evidence.picture.status.own
        return Problem(
            .unreachable, own.name, .warning,
            "Others cannot reach node \(node: own.name) at \(own.gossip.description)",
            why: "They answer its probes, but their own probes do not arrive at that address.",
            remedy: """
                If the address is right, let UDP through to it. Otherwise set \(command: "advertise") to the address that \
                the others reach, and restart the node.
                """)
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
        return Problem(
            .outOfSync, own, .warning, "Node \(node: own) stays out of sync with \(evidence.name(of: peer))",
            why:
                "They reach each other, but their data stays different. One of them may lack clusters or numbers.",
            remedy: """
                Check that the path between them has an MTU of 1280 bytes or more. Run \(command: "member-agent doctor") on \
                both hosts, and fix its other findings.
                """)
    }
}
