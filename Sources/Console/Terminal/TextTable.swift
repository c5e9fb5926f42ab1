/// A table of text. Each column is as wide as its widest cell; the last one is not padded.
package struct TextTable {
    /// A longer list is summarized.
    package static let shortRowsMax = 32

    /// A column's title and alignment.
    package struct Column: ExpressibleByStringLiteral {
        package var title: String
        var isFigure = false

        package init(stringLiteral title: String) { self.title = title }
        /// A column of numbers, aligned right.
        package static func figures(_ title: String) -> Column {
            var column = Column(stringLiteral: title)
            column.isFigure = true
            return column
        }
    }

    private let columns: [Column]
    private var rows: [[TerminalText]] = []

    package init(_ columns: [Column]) { self.columns = columns }

    package mutating func add(_ row: [TerminalText]) { rows.append(row) }

    /// The header and the first rows, and how many are left out.
    package func lines(rowsMax: Int) -> [TerminalText] {
        guard rows.count - 1 > rowsMax else { return lines }
        return lines.prefix(rowsMax + 1) + [TerminalText("and \(rows.count - rowsMax) more", .faint)]
    }

    /// The header and the rows.
    package var lines: [TerminalText] {
        let all = [columns.map { TerminalText($0.title, .faint) }] + rows
        let widths = columns.indices.map { column in
            all.map { $0.indices.contains(column) ? $0[column].width : 0 }.max() ?? 0
        }
        return all.map { row in
            var line = TerminalText()
            for (index, cell) in row.enumerated() {
                let space = TerminalText(
                    String(repeating: " ", count: max(0, widths[index] - cell.width)))
                let isLast = index == row.count - 1
                line = line + (columns[index].isFigure ? space + cell : isLast ? cell : cell + space)
                if !isLast { line = line + TerminalText("  ") }
            }
            return line
        }
    }
}
