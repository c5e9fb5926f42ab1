import Console

/// The tables of `shards` for a pool with too many shards for a row each: its faults, and its hosts.
struct PoolOverview {
    private let pool: PoolAnswer
    private let shards: [PoolShardAnswer]

    /// The rows of each table.
    static let rowsMax = 16

    init(_ pool: PoolAnswer) { (self.pool, shards) = (pool, pool.shards.filter { $0.state != .free }) }

    /// Shards in the same state at the same node share a row. The progress bar counts those that are starting.
    var faults: [TerminalText] {
        let faulty = shards.filter { !$0.isUp && $0.connection?.state != "starting" }
        let groups = Dictionary(grouping: faulty) { [$0.stateCell.plain, $0.holder] }.values
            .sorted { ($0[0].rank, $0[0].shard) < ($1[0].rank, $1[0].shard) }
        var table = TextTable(["FAULT", "NODE", "SHARDS"])
        for group in groups {
            table.add([
                group[0].stateCell, TerminalText(group[0].holder ?? "-"),
                TerminalText(ShardsScreen.ranges(of: group.map(\.shard), shown: 6)),
            ])
        }
        return groups.isEmpty ? [] : table.lines(rowsMax: Self.rowsMax)
    }

    var hosts: [TerminalText] {
        let clusters = Dictionary(grouping: pool.clusters, by: \.node)
        let hosts = Dictionary(grouping: shards) { $0.holder ?? "-" }
            .map { (rank: $1.map(\.rank).min() ?? 0, name: $0, shards: $1) }
            .sorted { ($0.rank, $0.name) < ($1.rank, $1.name) }
        var table = TextTable([
            "NODE", .figures("SHARDS UP"), .figures("CLUSTERS"), .figures("GUILDS"), .figures("SLOWEST"),
            "VERSION",
        ])
        for (_, name, shards) in hosts {
            let (up, guilds) = (shards.count(where: \.isUp), shards.compactMap(\.guilds))
            let versions = Set(clusters[name]?.compactMap(\.version) ?? []).sorted()
            table.add([
                TerminalText(name, .strong),
                TerminalText("\(up) of \(shards.count)", up == shards.count ? .good : .warning),
                TerminalText(clusters[name].map { String($0.count) } ?? "-"),
                TerminalText(guilds.isEmpty ? "-" : Figures.count(guilds.reduce(0, +))),
                TerminalText(shards.compactMap(\.latencySeconds).max().map(Figures.duration) ?? "-"),
                TerminalText(versions.isEmpty ? "-" : versions.joined(separator: ", ")),
            ])
        }
        return hosts.isEmpty ? [] : table.lines(rowsMax: Self.rowsMax)
    }
}

extension PoolShardAnswer {
    package var isUp: Bool { state == .held && ["connected", "held", nil].contains(connection?.state) }

    /// The worst is lowest.
    var rank: Int { state == .lost ? 0 : isUp ? 3 : connection?.state == "starting" ? 2 : 1 }

    var stateCell: TerminalText {
        switch state {
        case .grace: TerminalText("in grace", .warning)
        case .lost: TerminalText("lost", .bad)
        case .free: TerminalText("free", .warning)
        case .held:
            TerminalText(
                (connection?.state ?? "held") + (connection?.closeCode.map { " (\($0))" } ?? ""),
                isUp ? .good : connection?.state == "disconnected" ? .bad : .warning)
        }
    }
}
