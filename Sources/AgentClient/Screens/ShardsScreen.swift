package import Console

/// The output of `shards`: for each pool a summary, then its shards or its hosts, and its clusters.
package struct ShardsScreen {
    /// Which shards are shown.
    package struct Selection {
        package var application: String?
        /// nil for all; the free ones then share one line.
        package var states: Set<PoolShardAnswer.State>?
        /// Whether a large pool gets all its rows, too.
        package var isComplete = false

        package init(
            application: String? = nil, states: Set<PoolShardAnswer.State>? = nil, isComplete: Bool = false
        ) {
            self.application = application
            self.states = states
            self.isComplete = isComplete
        }
    }

    /// A larger pool does not get a row for each shard.
    package static let rowsMax = TextTable.shortRowsMax

    private typealias State = PoolShardAnswer.State

    private let pools: [PoolAnswer]
    private let moment: Moment
    private let selection: Selection

    package init(_ answer: ShardsAnswer, _ selection: Selection) {
        let moment = Moment(generatedAt: answer.generatedAt)
        pools = answer.applications.filter {
            selection.application == nil || $0.name == selection.application
        }.map { Self.markingRestarts(in: $0, moment) }
        (self.moment, self.selection) = (moment, selection)
    }

    /// A program that crashes before its first report holds its shards again and again. That must not look healthy.
    private static func markingRestarts(in pool: PoolAnswer, _ moment: Moment) -> PoolAnswer {
        let clusters = Dictionary(pool.clusters.map { ($0.identity, $0) }) { first, _ in first }
        var pool = pool
        for (index, shard) in pool.shards.enumerated()
        where ["held", "starting"].contains(shard.connection?.state) {
            guard let cluster = clusters[shard.identity ?? ""] else { continue }
            if let failure = cluster.failures.first, !failure.standby, failure.rejected != true,
                moment.seconds(since: failure.at) ?? 0 < 60
            {
                pool.shards[index].connection?.state = "restarting"
            } else if cluster.status == "down" {
                pool.shards[index].connection?.state = "starting"
            }
        }
        return pool
    }

    /// - Parameter worstFirst: whether lost shards come first, for a window that may be too small for all.
    package func screen(worstFirst: Bool) -> Screen {
        guard !pools.isEmpty else {
            let unknown = selection.application.map { "This node has no application called \($0)." }
            return Screen([
                TerminalText(unknown ?? "This node gives out no shards. Set --shard-secret to change that.")
            ])
        }
        var lines: [TerminalText] = []
        for pool in pools {
            if !lines.isEmpty { lines.append(TerminalText()) }
            if pools.count > 1 { lines.append(TerminalText(pool.name, .strong)) }
            if let headline = pool.stopHeadline {
                lines.append(TerminalText(headline.text + ".", .warning))
                let isKnown = pool.isStale != true && pool.hasMajority != false
                let tables =
                    isKnown
                    ? blocks(of: pool, worstFirst: worstFirst) : [ProgramScreens.table(of: pool, moment)]
                for table in tables where !table.isEmpty { lines += [TerminalText()] + table }
                continue
            }
            if pool.isStale == true, pool.hasMajority == true {
                lines.append(
                    TerminalText(
                        "Not known: this node does not hear which shards run. Try again, or ask another node.",
                        .warning))
                continue
            }
            if pool.hasMajority == false, !pool.clusters.isEmpty, selection.states == nil {
                lines +=
                    [
                        TerminalText(
                            "No majority of the voters: this node knows only its own clusters.", .bad),
                        TerminalText(),
                    ] + ProgramScreens.table(of: pool, moment)
                continue
            }
            lines += Self.head(pool, moment, namesFree: selection.states == nil)
            for block in blocks(of: pool, worstFirst: worstFirst) where !block.isEmpty {
                lines += [TerminalText()] + block
            }
        }
        return Screen(lines)
    }

    private func blocks(of pool: PoolAnswer, worstFirst: Bool) -> [[TerminalText]] {
        guard selection.states == nil else { return [table(of: pool, worstFirst: worstFirst)] }
        guard !selection.isComplete, max(pool.totalShards ?? 0, pool.shards.count) > Self.rowsMax,
            pool.shards.contains(where: { $0.state != .free }) || !pool.clusters.isEmpty
        else { return [table(of: pool, worstFirst: worstFirst), ProgramScreens.table(of: pool, moment)] }
        let overview = PoolOverview(pool)
        return [
            overview.faults, overview.hosts,
            ProgramScreens.table(of: pool, moment, rowsMax: PoolOverview.rowsMax),
            [TerminalText("Every shard and cluster: member-agent shards --all", .faint)],
        ]
    }

    // The summary of a pool.

    private static func head(_ pool: PoolAnswer, _ moment: Moment, namesFree: Bool) -> [TerminalText] {
        var lines = [headline(pool)]
        if let it = pool.progress {
            let bar = ProgressBar(done: it.done, total: it.total, secondsLeft: it.secondsLeft)
            let kind = it.kind == "restart" && !pool.clusters.isEmpty ? "deploy" : it.kind
            lines.append(TerminalText(kind.prefix(1).uppercased() + kind.dropFirst() + " ") + bar.text)
        }
        if let identify = pool.identify {
            let tone: TerminalText.Tone =
                identify.left == 0 ? .bad : identify.left < identify.total / 10 ? .warning : .plain
            lines.append(
                TerminalText("\(identify.left) of \(identify.total) identifies left", tone)
                    + TerminalText(identify.assumed == true ? " (assumed)" : "")
                    + TerminalText(", reset in \(moment.time(until: identify.resetAt))."))
        }
        if let resize = pool.resize, let total = pool.totalShards {
            lines.append(
                TerminalText(
                    "Resizing from \(resize.formerShards) to \(total) shards: \(resize.movedShards) of \(total) moved."
                )
                    + TerminalText(
                        resize.missingBots > 0 && resize.unableBots == 0
                            ? " Start \(Figures.plural(resize.missingBots, "more bot", "more bots"))."
                            : resize.unableBots > 0
                                ? " \(Figures.plural(resize.unableBots, "bot", "bots")) cannot change while running: repeat `resize` without --live."
                                : "",
                        .warning))
        }
        if let standbys = pool.standbys {
            let count = Figures.plural(standbys.shards, "shard has", "shards have")
            lines.append(TerminalText("\(count) a standby, \(standbys.readyShards) ready."))
        }
        if let guilds = pool.loadingGuilds {
            lines.append(TerminalText("\(Figures.plural(guilds, "guild is", "guilds are")) still loading."))
        }
        if pool.resize == nil, pool.shouldGrow == true, let total = pool.totalShards,
            let wished = pool.wishedShards
        {
            lines.append(
                TerminalText("The pool should grow from \(total) to \(wished) shards: ", .warning)
                    + TerminalText(reasons(pool, total)))
        }
        let free = Self.free(in: pool)
        if namesFree, !free.isEmpty {
            lines.append(TerminalText("Free: " + ranges(of: free, shown: 16) + "."))
        }
        return lines
    }

    private static func reasons(_ pool: PoolAnswer, _ total: Int) -> String {
        var reasons: [String] = []
        if let recommended = pool.recommendedShards, recommended > total {
            reasons.append("Discord recommends \(recommended)")
        }
        if let largest = pool.largestGuildCount, largest > 2_000 {
            reasons.append("the fullest shard has \(largest) of 2500 guilds")
        }
        return reasons.isEmpty ? "the bots answer too late." : reasons.joined(separator: ", ") + "."
    }

    private static func headline(_ pool: PoolAnswer) -> TerminalText {
        guard let total = pool.totalShards else {
            return TerminalText("Pool size unknown: set --max-shards or BOT_TOKEN.", .bad)
        }
        func count(_ state: String) -> (Int, String) {
            (pool.shards.count { $0.connection?.state == state }, state)
        }
        let coming = free(in: pool).count { $0 >= pool.resize?.formerShards ?? .max }
        let wrong: [(count: Int, word: String)] = [
            (pool.shards.count { $0.state == .lost }, "lost"), count("disconnected"), count("silent"),
            count("restarting"),
            (free(in: pool).count - coming, "free"),
            (pool.shards.count { $0.state == .grace }, "in grace"), count("starting"),
            (coming, "not added yet"),
        ].filter { $0.0 > 0 }
        let all = Figures.plural(total, "shard", "shards")
        let state = count("connected").0 == total ? "connected" : "held"
        var line = TerminalText(
            total == 1 ? "The only shard is \(state)." : "All \(all) are \(state).", .good)
        if !wrong.isEmpty {
            let parts = wrong.enumerated().map { index, it in
                "\(it.count) \(index == 0 ? "of \(all) " : "")\(it.count == 1 ? "is" : "are") \(it.word)"
            }
            line = TerminalText(
                parts.joined(separator: ", ") + ".",
                ["lost", "disconnected"].contains(wrong[0].word) ? .bad : .warning)
        }
        let noMajority = TerminalText(" No majority of the voters: bots get no shards.", .bad)
        return pool.hasMajority == false ? line + noMajority : line
    }

    /// Bounds the loop over a size that another node sent; far above `PoolSize.shardsMax`.
    private static let shardsMax = 1 << 20

    /// The shards without a session, in order.
    private static func free(in pool: PoolAnswer) -> [Int] {
        let taken = Set(pool.shards.lazy.filter { $0.state != .free }.map(\.shard))
        return (0..<max(0, min(pool.totalShards ?? 0, shardsMax))).filter { !taken.contains($0) }
    }

    /// Shard numbers as ranges: `3, 7 to 9, 12`.
    static func ranges(of shards: [Int], shown: Int = .max) -> String {
        var ranges: [ClosedRange<Int>] = []
        for shard in shards {
            if let last = ranges.last, last.upperBound == shard - 1 {
                ranges[ranges.count - 1] = last.lowerBound...shard
            } else {
                ranges.append(shard...shard)
            }
        }
        let hidden = ranges.dropFirst(shown).reduce(0) { $0 + $1.count }
        return ranges.prefix(shown).map {
            $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound) to \($0.upperBound)"
        }.joined(separator: ", ") + (hidden > 0 ? " and \(hidden) more" : "")
    }

    // The table of shards.

    private func table(of pool: PoolAnswer, worstFirst: Bool) -> [TerminalText] {
        var shown = pool.shards.filter { $0.state != .free }
        if let states = selection.states {
            if states.contains(.free) { shown += Self.free(in: pool).map { .free($0) } }
            shown = shown.filter { states.contains($0.state) }
        }
        let rank = { (it: PoolShardAnswer) in worstFirst ? State.allCases.firstIndex(of: it.state) ?? 0 : 0 }
        shown.sort { (rank($0), $0.shard) < (rank($1), $1.shard) }
        guard !shown.isEmpty else { return [] }
        var columns: [TextTable.Column] = [
            .figures("SHARD"), "STATE", "HELD BY", "NODE", .figures("LEFT"), .figures("GUILDS"),
            .figures("LATENCY"),
        ]
        let extras = shown.map { ExtraCells(json: $0.extra).cells }
        let titles = ExtraCells.titles.filter { title in extras.contains { $0[title] != nil } }
        columns += titles.map { $0 == "EXTRA" ? "EXTRA" : .figures($0) }
        var table = TextTable(columns)
        for (shard, extra) in zip(shown, extras) {
            table.add(Self.cells(shard) + titles.map { TerminalText(extra[$0] ?? "-") })
        }
        return table.lines
    }

    private static func cells(_ it: PoolShardAnswer) -> [TerminalText] {
        let cluster = it.identity.map { identity in
            it.fleet.map { "\($0) " + (it.number.map { "#\($0)" } ?? identity) } ?? identity
        }
        return [
            TerminalText(String(it.shard), .strong), it.stateCell, TerminalText(cluster ?? "-"),
            TerminalText(it.holder ?? "-"), TerminalText(it.secondsLeft.map { Figures.age($0) } ?? "-"),
            TerminalText(it.guilds.map { Figures.count($0) } ?? "-"),
            TerminalText(it.latencySeconds.map { Figures.duration($0) } ?? "-"),
        ]
    }
}
