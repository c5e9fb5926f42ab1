import GossipCore
import Membership
import Operations
import Sharding

/// A figure of the load, under the same name in `/v1/shards` and in `/metrics` (docs/operating/load.md).
private struct Figure<Subject>: Sendable {
    let name: String
    let help: String
    let value: @Sendable (Subject) -> Double?
}

private let hostFigures: [Figure<PoolLoad.Host>] = [
    Figure(name: "memory_bytes", help: "Memory of the host, or the limit of its cgroup.") {
        Double($0.figures.load.memory << 20)
    },
    Figure(name: "free_memory_bytes", help: "Memory that is available.") {
        Double($0.figures.load.freeMemory << 20)
    },
    Figure(name: "usable_memory_bytes", help: "Memory that would be available without the bot.") {
        Double($0.figures.load.usableMemory << 20)
    },
    Figure(name: "processors", help: "Processors of the host, or the quota of its cgroup.") {
        Double($0.figures.load.processor) / 100
    },
    Figure(name: "usable_processors", help: "Processors that other programs leave to the bot.") {
        Double($0.figures.load.usableProcessor) / 100
    },
]

private let clusterFigures: [Figure<ClusterLoad>] = [
    Figure(name: "memory_bytes", help: "Resident memory of the cluster's processes.") {
        $0.memory > 0 ? Double($0.memory << 20) : nil
    },
    Figure(name: "processors", help: "Processor seconds that the cluster takes each second.") {
        $0.memory > 0 ? Double($0.processor) / 100 : nil
    },
    Figure(name: "loop_delay_seconds", help: "How long an event waits for the event loop.") {
        $0.delayMilliseconds.map { Double($0) / 1_000 }
    },
    Figure(name: "events_per_second", help: "Events from the gateway.") {
        $0.eventsPerMinute.map { Double($0 * 100 / 60) / 100 }
    },
]

extension ShardPool {
    /// By identity.
    var clusterLoads: [String: ClusterLoad] {
        holders.reduce(into: [:]) {
            if $1.state == .held, let identity = $1.cluster?.identity {
                $0[identity] = $0[identity] ?? $1.report.load
            }
        }
    }
}

extension JSONWriter {
    /// The member `hosts`, if any has figures.
    mutating func hosts(of pool: ShardPool, in picture: FleetPicture) {
        guard !pool.nodeLoads.isEmpty else { return }
        key("hosts")
        array { json in
            for host in pool.load.hosts {
                json.object { json in
                    json.field("node", picture.name(of: host.figures.node))
                    json.field("clusters", host.clusters.count)
                    if host.figures.load.failingHosts > 0 { json.field("cannot_start", true) }
                    json.fields(hostFigures, of: host)
                }
            }
        }
    }

    mutating func fields(of load: ClusterLoad) { fields(clusterFigures, of: load) }

    private mutating func fields<Subject>(_ figures: [Figure<Subject>], of subject: Subject) {
        for figure in figures {
            guard let value = figure.value(subject) else { continue }
            key(text: figure.name)
            if let whole = Int(exactly: value) { number(whole) } else { number(value) }
        }
    }
}

extension NodeMetrics {
    static func load(_ picture: FleetPicture, _ text: inout PrometheusText) {
        let pools = picture.pools.filter { $0.source != .stale }
        gauge("rollcall_wished_hosts", "Hosts that the bot should have.", pools, &text) {
            ScaleTarget.hosts(of: $0, in: picture)
        }
        let hosts = pools.filter { !$0.nodeLoads.isEmpty }.flatMap { pool in
            // Two nodes may have one name, and Prometheus refuses a repeated series.
            Dictionary(pool.load.hosts.map { (picture.name(of: $0.figures.node), $0) }) { first, _ in first }
                .map { (pool.name, $0, $1) }
        }
        families(hostFigures, "rollcall_host_", label: "host", hosts, &text)
        families(
            clusterFigures, "rollcall_cluster_", label: "identity",
            pools.flatMap { pool in pool.clusterLoads.map { (pool.name, $0, $1) } }, &text)
    }

    private static func families<Subject>(
        _ figures: [Figure<Subject>], _ prefix: String, label: String, _ rows: [(String, String, Subject)],
        _ text: inout PrometheusText
    ) {
        let rows = rows.sorted { ($0.0, $0.1) < ($1.0, $1.1) }
        for figure in figures {
            text.family(prefix + figure.name, .gauge, figure.help)
            for (application, name, subject) in rows {
                if let value = figure.value(subject) {
                    text.sample(
                        prefix + figure.name, [("application", application), (label, name), mesh], value)
                }
            }
        }
    }
}
