package import Console
import Operations

/// The parts of `shards` that are about clusters: their table, `--why` and `--guild`.
package enum ProgramScreens {
    /// Faults come first, then the clusters that are starting, and those that have failed before.
    static func table(of pool: PoolAnswer, _ moment: Moment, rowsMax: Int = .max) -> [TerminalText] {
        guard !pool.clusters.isEmpty else { return [] }
        let ranks = Dictionary(pool.shards.map { ($0.shard, $0.rank) }, uniquingKeysWith: min)
        let clusters = pool.clusters.map { it in
            let worst = it.shards.map { ranks[$0] ?? 0 }.min() ?? .max
            return (key: (it.status == "up" ? 1 : 0, worst, it.failures.isEmpty ? 1 : 0), cluster: it)
        }.sorted { $0.key < $1.key }.map(\.cluster)
        var table = TextTable([
            "CLUSTER", "STATE", "SHARDS", "NODE", "VERSION", .figures("FOR"), "LAST FAILURE",
        ])
        let states = Dictionary(
            pool.shards.compactMap { it in
                it.state == .held ? it.connection.map { (it.shard, $0.state) } : nil
            }
        ) { first, _ in first }
        for cluster in clusters {
            let state = cluster.phase ?? state(of: cluster, shards: cluster.shards.map { states[$0] })
            table.add([
                TerminalText(cluster.name, .strong), TerminalText(state, tone(state)),
                TerminalText(ShardsScreen.ranges(of: cluster.shards)), TerminalText(cluster.node),
                TerminalText(cluster.version ?? "-"), TerminalText(moment.age(of: cluster.versionSince)),
                TerminalText(cluster.failures.first.map { summary($0, moment) } ?? "-"),
            ])
        }
        let latest = clusters.filter { !$0.failures.isEmpty }.max { $0.failures[0].at < $1.failures[0].at }
        return table.lines(rowsMax: rowsMax) + (latest.map { [advice($0)] } ?? [])
    }

    /// A cluster counts as down until all its shards are connected, but an ordinary start is no fault.
    private static func state(of cluster: ProgramAnswer, shards: [String?]) -> String {
        let isStarting =
            shards.contains("starting") && shards.allSatisfy { $0 == "starting" || $0 == "connected" }
        return cluster.status == "down" && isStarting ? "starting" : cluster.status
    }

    /// - Parameter columns: the width of the window, at which a screen would cut long lines.
    package static func failure(_ answer: FailureAnswer, columns: Int?) -> Screen {
        let (cluster, moment) = (answer.cluster, Moment(generatedAt: answer.generatedAt))
        let state = cluster.status == "unknown" ? "not heard" : cluster.phase ?? cluster.status
        var lines = [TerminalText("\(cluster.name) is \(state) at \(cluster.node).", tone(cluster.status))]
        guard !cluster.failures.isEmpty else {
            let scope = cluster.shards.isEmpty ? " Only `start` and `exec --processes` report failures." : ""
            return Screen(lines + [TerminalText("No failure of it is known." + scope)])
        }
        var table = TextTable(["FAILED (UTC)", .figures("AGO"), "PROCESS", "NODE", "VERSION", "REASON"])
        for it in cluster.failures {
            let cells = [
                "\(it.at.prefix(10)) \(it.at.dropFirst(11).prefix(8))", moment.age(of: it.at),
                it.standby ? "standby" : "active", it.node, it.version ?? "-", it.reason,
            ]
            table.add(cells.map { TerminalText($0) })
        }
        lines += [TerminalText()] + table.lines + [TerminalText()]
        return Screen(lines + lastLines(answer, columns: columns))
    }

    /// The output of the latest failure, and the remedy if its cause is a well-known one.
    package static func lastLines(_ answer: FailureAnswer, columns: Int?) -> [TerminalText] {
        guard let output = answer.output, !output.isEmpty else {
            return [TerminalText(answer.outputMissing ?? "It left no output.", .warning)]
        }
        var lines = [TerminalText("Last lines of the latest failure:", .strong)]
        for line in output.split(
            omittingEmptySubsequences: false, whereSeparator: { $0 == "\n" || $0 == "\r\n" })
        {
            let text = VisibleText.escape(line.map { $0 == "\t" ? "    " : String($0) }.joined())
            lines += wrapped(text, at: columns ?? .max).map { TerminalText($0) }
        }
        let isPortInUse = ["address already in use", "address in use", "eaddrinuse"].contains {
            output.lowercased().contains($0)
        }
        guard isPortInUse, answer.cluster.failures.first?.standby == true else { return lines }
        let remedies = [
            "A standby runs beside the old process, which still has its port. Do one of these:",
            "- Open the port in a while_active function (whileActive in discord.js).",
            "- Add ROLLCALL_PROCESS_INDEX to the port, so that each process has its own.",
            "- Deploy with --no-standby, which takes each cluster offline for its restart.",
        ]
        return lines + [TerminalText()]
            + remedies.flatMap { wrapped($0, at: columns ?? .max) }.map { TerminalText($0, .warning) }
    }

    package static func guild(_ answer: GuildAnswer) -> Screen {
        let moment = Moment(generatedAt: answer.generatedAt)
        var lines: [TerminalText] = []
        for place in answer.applications {
            let state =
                place.cluster?.phase == "stopped"
                ? "offline, since the bot is stopped"
                : place.status == "unknown" ? "not known to be up" : place.status
            let parts = [
                "shard \(place.shardId)" + (answer.applications.count > 1 ? " of \(place.name)" : ""),
                place.cluster.map { "cluster \($0.name)" }, place.node.map { "node \($0)" } ?? "no process",
            ]
            lines.append(
                TerminalText("Guild \(answer.guildId) is \(state)", tone(place.status))
                    + TerminalText(": \(parts.compactMap(\.self).joined(separator: ", "))."))
            if let cluster = place.cluster, let failure = cluster.failures.first {
                lines += [TerminalText("Last failure: \(summary(failure, moment))."), advice(cluster)]
            }
        }
        return Screen(lines)
    }

    private static func wrapped(_ text: String, at columns: Int) -> [String] {
        var (rows, width) = ([""], 0)
        for character in text.map(String.init) {
            if width + character.columns > columns { (rows, width) = (rows + [""], 0) }
            rows[rows.count - 1] += character
            width += character.columns
        }
        return rows
    }

    private static func summary(_ failure: ProgramAnswer.Ending, _ moment: Moment) -> String {
        "\(failure.standby ? "standby, " : "")\(failure.reason), \(moment.age(of: failure.at)) ago at \(failure.node)"
    }

    private static func advice(_ cluster: ProgramAnswer) -> TerminalText {
        TerminalText(
            "Last lines: " + Phrase.shell(["member-agent", "shards", "--why", cluster.name]), .faint)
    }

    private static func tone(_ status: String) -> TerminalText.Tone {
        status == "up" ? .good : status == "down" ? .bad : .warning
    }
}
