package import Console

/// The output of `view`: a summary line, then a table with a row for each cluster.
package struct ClusterScreen {
    /// Which clusters are shown.
    package struct Selection {
        package var fleet: String?
        var onlyTroubled = false

        package init(fleet: String? = nil, onlyTroubled: Bool = false) {
            self.fleet = fleet
            self.onlyTroubled = onlyTroubled
        }
    }

    /// The state of a cluster, as on the page. The raw value is its rank when the worst come first.
    private enum State: Int {
        /// `unheard`: its node is suspect or gone, or was restarted.
        case down, unheard, starting, stopped, pending, up, retired
    }

    private struct Row {
        var cluster: ClusterAnswer
        var fleet: String
        var state: State
    }

    private let rows: [Row]
    private let fleets: Int
    private let moment: Moment
    private let selection: Selection

    package init(_ answer: FleetsAnswer, _ members: [MemberAnswer], _ selection: Selection) {
        let suspects = Set(members.filter { $0.state == "suspect" }.map(\.name))
        let chosen = answer.fleets.filter { selection.fleet == nil || $0.name == selection.fleet }
        fleets = chosen.count
        rows = chosen.flatMap { fleet in
            fleet.clusters.map { Row(cluster: $0, fleet: fleet.name, state: Self.state(of: $0, suspects)) }
        }
        moment = Moment(generatedAt: answer.generatedAt)
        self.selection = selection
    }

    private static func state(of cluster: ClusterAnswer, _ suspects: Set<String>) -> State {
        if cluster.retired == true { return .retired }
        if cluster.phase == "starting" || cluster.phase == "moving" { return .starting }
        if cluster.phase == "stopped" { return .stopped }
        if cluster.phase == "unknown" { return .unheard }
        if cluster.status == "down" { return .down }
        if cluster.status == "unknown" { return .unheard }
        if cluster.number == nil { return .pending }
        return suspects.contains(cluster.home ?? "") ? .unheard : .up
    }

    package func screen(worstFirst: Bool) -> Screen {
        guard !rows.isEmpty else {
            let noneInFleet = selection.fleet.map { "No cluster in fleet \($0)." }
            return Screen([TerminalText(noneInFleet ?? "No cluster has registered yet.")])
        }
        var shown = rows
        if selection.onlyTroubled { shown.removeAll { $0.state == .up || $0.state == .retired } }
        if worstFirst {
            // With the offset, because `sort` is not guaranteed to be stable.
            let ranked = shown.enumerated().sorted {
                ($0.element.state.rawValue, $0.offset) < ($1.element.state.rawValue, $1.offset)
            }
            shown = ranked.map(\.element)
        }
        guard !shown.isEmpty else { return Screen([headline]) }
        var table = TextTable([
            "CLUSTER", "STATE", .figures("FOR"), "IDENTITY", "NODE", .figures("LATENCY"), .figures("SHARDS"),
            .figures("GUILDS"), .figures("ERRORS"), .figures("SEEN"),
        ])
        for row in shown { table.add(cells(row)) }
        return Screen([headline, TerminalText()] + table.lines)
    }

    private var headline: TerminalText {
        let count = { state in rows.count { $0.state == state } }
        let (down, unheard, pending) = (count(.down), count(.unheard), count(.pending))
        let (retired, active) = (count(.retired), rows.count - count(.retired))
        guard active > 0 else { return TerminalText("All clusters are retired.") }
        let all = Figures.plural(active, "cluster", "clusters")
        let place = " in " + Figures.plural(fleets, "fleet", "fleets")
        let waiting =
            (pending > 0 ? TerminalText(" \(pending) without a number.", .warning) : TerminalText())
            + TerminalText(retired > 0 ? " \(retired) retired." : "", .faint)
        if down > 0 {
            return TerminalText("\(down) of \(all)\(place) \(down == 1 ? "is" : "are") down.", .bad) + waiting
        }
        if unheard > 0 {
            let are = unheard == 1 ? "is" : "are"
            return TerminalText("\(unheard) of \(all)\(place) \(are) not heard.", .warning) + waiting
        }
        if case let starting = count(.starting), starting > 0 {
            return TerminalText(
                "\(starting) of \(all)\(place) \(starting == 1 ? "is" : "are") starting.", .warning) + waiting
        }
        if case let stopped = count(.stopped), stopped > 0 {
            return TerminalText(
                "\(stopped) of \(all)\(place) \(stopped == 1 ? "is" : "are") stopped until `member-agent resume`.",
                .warning) + waiting
        }
        return TerminalText(active == 1 ? "The only cluster is up." : "All \(all)\(place) are up.", .good)
            + waiting
    }

    private func cells(_ row: Row) -> [TerminalText] {
        let cluster = row.cluster
        let cause = cluster.downReason.map { ": \(ClusterAnswer.cause(of: $0))" } ?? ""
        let (word, tone): (String, TerminalText.Tone) =
            switch row.state {
            case .down: ("down" + cause, .bad)
            case .starting, .stopped: (cluster.phase ?? "", .warning)
            case .unheard where cluster.phase != nil: ("unknown", .warning)
            case .unheard:
                (
                    cluster.status == "unknown" && cause.isEmpty ? "not known yet" : "not heard" + cause,
                    .warning
                )
            case .pending: ("up, no number: \(cluster.pendingReason ?? "deciding")", .warning)
            case .up: ("up", .good)
            case .retired: ("retired", .faint)
            }
        /// A reported value; in parentheses if it is old.
        func reported(_ text: String?) -> TerminalText {
            guard let text else { return TerminalText("-") }
            return cluster.downReason != nil ? TerminalText("(\(text))", .faint) : TerminalText(text)
        }
        let shards = cluster.shards ?? []
        let shardsUp = shards.count { $0.status == "up" }
        return [
            TerminalText("\(row.fleet) " + (cluster.number.map { "#\($0)" } ?? "(none)"), .strong),
            TerminalText(word, tone), TerminalText(moment.age(of: cluster.since)),
            TerminalText(cluster.identity), TerminalText(cluster.home ?? "-"),
            reported(
                cluster.known("latency_seconds", cluster.metrics.latencySeconds).map { Figures.duration($0) }),
            reported(
                cluster.known(
                    "shards_up", shardsUp == shards.count ? "\(shardsUp)" : "\(shardsUp)/\(shards.count)")),
            reported(cluster.known("guilds", cluster.metrics.guilds).map { Figures.count($0) }),
            reported(cluster.known("error_rate", cluster.metrics.errorRate).map { Figures.percent($0) }),
            TerminalText(moment.age(of: cluster.lastSeen)),
        ]
    }
}
