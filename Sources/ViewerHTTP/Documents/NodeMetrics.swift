import GossipCore
import Membership
import Operations

/// `GET /metrics`: the metrics of this node in Prometheus's text format, version 0.0.4.
enum NodeMetrics {
    /// The label of series that are equal at every node. A rule can take one of them: `max by (...)`.
    static let mesh = ("scope", "mesh")

    static func render(
        _ assessment: Assessment, _ counters: RequestCounters, _ refusals: Refusals, _ vitals: NodeVitals,
        version: String
    ) -> [UInt8] {
        var text = PrometheusText()
        let picture = assessment.picture
        let status = picture.status
        text.family("rollcall_build_info", .gauge, "The version of this node.")
        text.sample("rollcall_build_info", [("version", version)], 1)
        text.family("rollcall_members", .gauge, "Nodes by state, as this node sees them.")
        for state in MemberState.shown {
            text.sample("rollcall_members", [("state", state.label), mesh], picture.count(of: state))
        }
        problems(assessment.judgement.problems + assessment.judgement.implied, at: status.own.name, &text)
        clusters(picture, &text)
        text.family(
            "rollcall_has_majority", .gauge, "Whether this node can reach a majority of the voters.")
        text.sample("rollcall_has_majority", [], status.hasMajority ? 1 : 0)
        voters(status.voting, &text)
        margin(assessment.judgement.margin, &text)
        shards(picture.pools, hasMajority: picture.status.hasMajority, &text)
        load(picture, &text)
        text.family(
            "rollcall_synchronised", .gauge, "Whether this node has synchronised its map with another node.")
        text.sample("rollcall_synchronised", [], status.isSynchronised ? 1 : 0)
        text.family("rollcall_map_entries", .gauge, "Entries of the replicated map.")
        text.sample("rollcall_map_entries", [mesh], status.entries)
        text.family("rollcall_start_time_seconds", .gauge, "When this node started, since 1970.")
        text.sample("rollcall_start_time_seconds", [], status.startedAt.milliseconds / 1_000)
        traffic(status.traffic, &text)
        text.family("rollcall_http_requests_total", .counter, "HTTP requests by route and status.")
        for (route, status, count) in counters.all {
            text.sample(
                "rollcall_http_requests_total", [("route", route), ("status", String(status))], count)
        }
        text.family(
            "rollcall_refused_requests_total", .counter,
            "HTTP requests that were refused because their secret was wrong or missing.")
        for secret in Refusals.Secret.allCases {
            text.sample(
                "rollcall_refused_requests_total", [("kind", secret.rawValue)], refusals.total(secret))
        }
        vitals.render(into: &text)
        process(&text)
        return text.bytes
    }

    /// Alert rules take a problem of a host to be about the scraped instance, so those of other hosts are a metric of their own.
    private static func problems(_ problems: [Problem], at node: String, _ text: inout PrometheusText) {
        // Two dead nodes can have one name, but a series must not come twice.
        var shown: Set<Problem.Key> = []
        let problems = problems.filter { $0.severity > .notice && shown.insert($0.key).inserted }
        for (name, help, isOfPeer) in [
            ("rollcall_problem", "1 for each thing that is wrong.", false),
            ("rollcall_peer_problem", "1 for each thing that another node reports about its host.", true),
        ] {
            text.family(name, .gauge, help)
            for problem in problems
            where isOfPeer == (problem.kind.isOfHost && !problem.what.parts.contains(.node(node))) {
                let labels = [
                    ("kind", problem.kind.rawValue), ("subject", problem.subject),
                    ("severity", problem.severity.rawValue),
                ]
                text.sample(name, labels + (problem.kind.isLocal || problem.kind.isOfHost ? [] : [mesh]), 1)
            }
        }
    }

    private static func clusters(_ picture: FleetPicture, _ text: inout PrometheusText) {
        text.family("rollcall_clusters", .gauge, "Clusters by fleet and state; pending ones have no number.")
        for fleet in picture.fleets {
            for state in ["up", "down", "unknown", "pending", "retired"] {
                let count = fleet.clusters.count {
                    ($0.isRetired ? "retired" : $0.number == nil ? "pending" : $0.status) == state
                }
                text.sample("rollcall_clusters", [("fleet", fleet.name), ("state", state), mesh], count)
            }
        }
        text.family(
            "rollcall_cluster_down", .gauge,
            "1 for each cluster that is down, or not heard since its node died.")
        for cluster in picture.fleets.flatMap(\.clusters)
        where cluster.down != nil && !cluster.isRetired && !picture.isStopped(cluster) {
            let labels = [
                ("fleet", cluster.fleet), ("cluster", cluster.identity),
                ("number", cluster.number.map { String($0.value) } ?? ""), mesh,
            ]
            text.sample("rollcall_cluster_down", labels, 1)
        }
    }

    private static func voters(_ voting: VotingStatus, _ text: inout PrometheusText) {
        text.family("rollcall_epoch", .gauge, "The version of the voter set; 0 while there is none.")
        text.sample("rollcall_epoch", [mesh], voting.epoch?.number ?? 0)
        text.family("rollcall_voters", .gauge, "Nodes in the voter set.")
        text.sample("rollcall_voters", [mesh], voting.voters.count)
        text.family("rollcall_is_voter", .gauge, "Whether this node is a voter.")
        text.sample("rollcall_is_voter", [], voting.isVoter ? 1 : 0)
        text.family(
            "rollcall_quarrel", .gauge, "Whether a node of another mesh with the same group key was found.")
        text.sample("rollcall_quarrel", [], voting.quarrel == nil ? 0 : 1)
    }

    private static func margin(_ margin: Margin, _ text: inout PrometheusText) {
        for (name, help, value) in [
            ("rollcall_voters_voting", "Voters that run and can vote.", margin.votingCount),
            (
                "rollcall_hosts_that_may_fail", "Hosts that may fail at once before the majority is lost.",
                margin.hostsThatMayFail
            ),
            ("rollcall_alerting_nodes", "Running nodes whose webhooks work.", margin.alertingNodes.count),
        ] {
            text.family(name, .gauge, help)
            text.sample(name, [mesh], value)
        }
        text.family("rollcall_region_may_fail", .gauge, "Whether the majority outlives the loss of a region.")
        for region in margin.regions {
            text.sample("rollcall_region_may_fail", [("region", region.name), mesh], region.mayFail ? 1 : 0)
        }
        text.family("rollcall_spares", .gauge, "Bots that wait for a shard.")
        for pool in margin.pools {
            text.sample("rollcall_spares", [("application", pool.application), mesh], pool.spares)
        }
    }

    private static func traffic(_ traffic: Traffic, _ text: inout PrometheusText) {
        text.family("rollcall_gossip_bytes_total", .counter, "Bytes of datagrams.")
        text.sample("rollcall_gossip_bytes_total", [("direction", "sent")], traffic.sentBytes)
        text.sample("rollcall_gossip_bytes_total", [("direction", "received")], traffic.receivedBytes)
        text.family("rollcall_gossip_datagrams_total", .counter, "Datagrams.")
        text.sample("rollcall_gossip_datagrams_total", [("direction", "sent")], traffic.sentDatagrams)
        text.sample(
            "rollcall_gossip_datagrams_total", [("direction", "received")], traffic.receivedDatagrams)
        text.family("rollcall_gossip_dropped_total", .counter, "Datagrams dropped, by reason.")
        for reason in DropReason.allCases {
            text.sample("rollcall_gossip_dropped_total", [("reason", reason.label)], traffic[reason])
        }
    }

    private static func process(_ text: inout PrometheusText) {
        let usage = ProcessUsage.now()
        text.family("process_cpu_seconds_total", .counter, "CPU time of this process.")
        text.sample("process_cpu_seconds_total", [], usage.cpuSeconds)
        if let resident = usage.residentBytes {
            text.family("process_resident_memory_bytes", .gauge, "Resident memory of this process.")
            text.sample("process_resident_memory_bytes", [], resident)
        }
    }
}
