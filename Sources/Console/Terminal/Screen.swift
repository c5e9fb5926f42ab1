/// The output of a command as lines of text.
package struct Screen: Equatable, Sendable {
    package var lines: [TerminalText]

    package init(_ lines: [TerminalText] = []) { self.lines = lines }

    /// All lines, for output that is printed once.
    package func text(on terminal: Terminal) -> String {
        lines.map { $0.shown(on: terminal) + "\n" }.joined()
    }

    /// The lines that fit the window, drawn over the previous frame. Lines are cut to the width and the last one has
    /// no line end, so that the window does not scroll.
    func frame(on terminal: Terminal) -> String {
        let rows = max(1, terminal.rows ?? 24)
        var shown = lines
        if shown.count > rows {
            let missing = shown.count - (rows - 1)
            shown = Array(shown.prefix(rows - 1))
            shown.append(
                TerminalText("\u{2026} and \(missing) more lines: enlarge the window to see them", .faint))
        }
        let clearLine = "\u{1B}[K"
        let text = shown.map { $0.shown(on: terminal) + clearLine }.joined(separator: "\r\n")
        return "\u{1B}[H" + text + "\u{1B}[J"
    }

    /// Switches to the terminal's alternate screen and hides the cursor. `close` restores both.
    package static let open = "\u{1B}[?1049h\u{1B}[?25l"
    package static let close = "\u{1B}[?25h\u{1B}[?1049l"
}
