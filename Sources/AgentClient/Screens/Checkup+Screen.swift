package import Console
import Membership
import Operations

// The output of `doctor`: whether the bots run, the problems with what to do, and notes.
extension Checkup {
    /// The width at which text is wrapped in a wider window.
    private static let columnsMax = 100

    /// - Parameter columns: the width of the window; nil keeps each text on one line, which is easier to search.
    package func screen(columns: Int?) -> Screen {
        let width = columns.map { min($0, Self.columnsMax) }
        var lines = [TerminalText(headline + ".", bots.tone)]
        lines.append(
            isHealthy
                ? TerminalText(
                    bots == .unknown
                        ? "No problems found so far." : "No problems found.")
                : TerminalText("\(Figures.plural(problems.count, "problem", "problems")) found.", .bad))
        for (index, problem) in problems.enumerated() {
            let number = "\(index + 1). "
            let margin = String(repeating: " ", count: number.count)
            lines.append(TerminalText())
            lines += Self.wrapped(
                problem.what.text + since(problem) + ".", width, first: number, margin, .strong)
            lines += Self.wrapped(problem.why.text, width, first: margin, margin, .plain)
            for consequence in problem.consequences {
                lines += Self.wrapped(
                    consequence.text + ".", width, first: margin + "- ", margin + "  ", .plain)
            }
            lines += Self.wrapped(problem.remedy.text, width, first: margin, margin, .plain)
        }
        if !notes.isEmpty { lines.append(TerminalText()) }
        for note in notes { lines += Self.wrapped(note, width, first: "", "", .faint) }
        return Screen(lines)
    }

    /// The time of day, for the log of the incident, and how long ago that was.
    private func since(_ problem: ProblemAnswer) -> String {
        guard let since = problem.since else { return "" }
        return ", since \(since.dropFirst(11).prefix(8)) UTC (\(moment.age(of: since)))"
    }

    private static func wrapped(
        _ text: String, _ width: Int?, first: String, _ margin: String, _ tone: TerminalText.Tone
    ) -> [TerminalText] {
        guard !text.isEmpty else { return [] }
        var lines: [String] = [first]
        var isEmpty = true
        for word in text.split(separator: " ", omittingEmptySubsequences: false) {
            let last = lines[lines.count - 1]
            if let width, !isEmpty, TerminalText.printable(last + " " + word).columns > width {
                lines.append(margin + word)
            } else {
                lines[lines.count - 1] = isEmpty ? last + word : last + " " + word
            }
            isEmpty = false
        }
        return lines.map { TerminalText($0, tone) }
    }
}

extension Judgement.Bots {
    package var tone: TerminalText.Tone {
        switch self {
        case .up: .good
        case .down: .bad
        case .unknown, .none: .warning
        }
    }
}
