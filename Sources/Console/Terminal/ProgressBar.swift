package import GossipCore

/// How many shards are done, and how long the rest may take.
package struct ProgressBar: Equatable {
    package var done: Int
    package var total: Int
    package var secondsLeft: Double?

    package init(done: Int, total: Int, secondsLeft: Double? = nil) {
        self.done = done
        self.total = total
        self.secondsLeft = secondsLeft
    }

    private static let cells = 20

    /// `[#####---------------] 40/160, about 45 s left`
    package var text: TerminalText {
        let filled = Int(min(max(Double(done) / Double(max(total, 1)), 0), 1) * Double(Self.cells))
        return "[" + TerminalText(String(repeating: "#", count: filled), .good)
            + TerminalText(String(repeating: "-", count: Self.cells - filled), .faint)
            + TerminalText("] \(done)/\(total)" + (timeLeft.map { ", \($0)" } ?? ""))
    }

    var timeLeft: String? {
        guard let seconds = secondsLeft, seconds >= 1 else { return nil }
        // `Figures.age` would call 110 s one minute.
        return "about \(seconds < 120 ? "\(Int(seconds)) s" : Figures.age(seconds + 30)) left"
    }
}

/// The output of a command while it waits. A terminal gets a bar that is redrawn in place, and a file gets plain lines.
package struct ProgressDisplay {
    /// nil prints nothing.
    private let terminal: () -> Terminal?
    private let write: (String) -> Void
    private var isDrawn = false
    private var printed: (line: String, at: Instant)?

    /// Between two plain lines about a large pool, whose state changes every second.
    private static let linePeriod = Instant.Span.seconds(10)

    package init(
        terminal: @escaping () -> Terminal?, write: @escaping (String) -> Void = StandardOutput.write
    ) {
        (self.terminal, self.write) = (terminal, write)
    }

    /// Prints a sentence that stays.
    package mutating func say(_ sentence: String) {
        clear()
        if terminal() != nil { write(TerminalText.printable(sentence) + ".\n") }
    }

    package mutating func show(_ bar: ProgressBar, _ waiting: String, at now: Instant) {
        guard let terminal = terminal() else { return }
        let line = "[\(bar.done)/\(bar.total)] \(waiting)"
        guard let columns = terminal.columns else {
            if let printed,
                printed.line == line
                    || bar.total > TextTable.shortRowsMax && now - printed.at < Self.linePeriod
            {
                return
            }
            printed = (line, now)
            return say(line + (bar.timeLeft.map { " (\($0))" } ?? ""))
        }
        // The end of a long sentence says what to do, and must not be cut off.
        if waiting.columns > columns, printed?.line != line { say(waiting) }
        clear()
        write(Screen([TerminalText(waiting), bar.text]).text(on: terminal))
        (isDrawn, printed) = (true, (line, now))
    }

    /// Removes the bar and the line above it.
    package mutating func clear() {
        if exchange(&isDrawn, with: false) { write("\u{1B}[2A\r\u{1B}[J") }
    }
}
